// The page of one site: its alarms, endpoints, policies and paths, and how well it could be reached.
import { h } from "./view.js";
import { app } from "./state.js";
import { all_alarms, site_alarms } from "./alarms.js";
import { needs_version_2 } from "./forms.js";
import { all_paths, all_policies, all_sites, grouped, is_in_maintenance, is_measured, line_name } from "./network.js";
import { maintenance_of, named, site_condition, tag_badges } from "./network.js";
import { chart_of, charts, past_of_paths, range_buttons } from "./past.js";
import { path_table } from "./paths.js";
import { policy_table } from "./policies.js";
import { edit_site, end_maintenance, plan_maintenance, remove_site, show_responder } from "./site_forms.js";
import { ago, button, card, empty, facts, icon, pending, search, state, table, time_of, title, under } from "./ui.js";

/**
 * @typedef {import("./network.js").Site} Site
 * @typedef {import("./network.js").Path} Path
 * @typedef {import("./network.js").Endpoint} Endpoint
 */

const FILTERED_FROM = 10; // rows

/** @param {Site} site */
export const last_answer = site => (site.status === "inactive" || !is_measured(site) ? ago(site.last_seen) : "now");

/** The paths or policies that begin or end at the page's site. @type {(name: string) => any[]} */
const own = name =>
  (app.data[name]?.value ?? []).filter((/** @type {Path} */ one) => one.source_site === app.id || one.destination_site === app.id);
/** @param {Path} path */
const own_endpoint = path => (path.destination_site === app.id ? path.destination_endpoint : path.source_endpoint);

/** The best path of each endpoint: others may be bad because of their other end. */
function charted_paths() {
  const cost = (/** @type {Path} */ path) => (path.packet_loss_pct ?? 101) * 1e6 + (path.latency_ms ?? 0);
  // The choice stays while the page is open, so that the charts don't change with every measurement.
  const shown = app.data.past?.value?.paths?.map((/** @type {{path: Path}} */ one) => one.path.id) ?? [];
  return [...grouped(own("paths"), own_endpoint).values()].map(
    paths => paths.find(path => shown.includes(path.id)) ?? paths.sort((a, b) => cost(a) - cost(b))[0],
  );
}

export const site_needs = () => [
  { name: "site", path: `sites/${encodeURIComponent(app.id)}?consistency=stale`, every: 2, of: app.id },
  all_alarms,
  all_sites,
  all_paths,
  all_policies,
  past_of_paths(charted_paths()),
];

/** @param {Site} site */
function maintenance_note(site) {
  const window = maintenance_of(site);
  if (!window) return null;
  const is_now = is_in_maintenance(site);
  return h(
    "div",
    { class: "note advice", key: "maintenance" },
    icon("advice"),
    h(
      "span",
      {},
      `${is_now ? "In maintenance" : `Maintenance is planned from ${time_of(window.from)}`} until ${time_of(window.until)}`,
      window.reason && [": ", named(window.reason)],
      ". No alarms are raised in this time.",
    ),
    button(is_now ? "End maintenance" : "Cancel maintenance", () => end_maintenance(site), { why_not: needs_version_2() }),
  );
}

/** @type {{name: string, value: (one: Endpoint) => any, view?: (one: Endpoint) => any, class?: string, width?: string}[]} */
const ENDPOINT_COLUMNS = [
  { name: "Line", value: one => one.interface_type, view: one => [named(one.interface_type), under(one.address)] },
  {
    name: "State",
    value: one => String(one.reachable),
    view: one =>
      one.reachable == null ? state("unknown", "not probed yet") : one.reachable ? state("ok", "reachable") : state("critical", "down"),
    width: "24%",
  },
  { name: "Address", class: "middle", value: one => one.address, view: one => h("code", { title: one.address }, one.address), width: "36%" },
  { name: "Cost per GB", class: "middle end", value: one => (one.cost_unknown ? "unknown" : one.cost_per_gb) },
];

/** @param {Site} site */
const history = site => [
  range_buttons(),
  charts((/** @type {{paths: {path: Path, samples: object[]}[]}} */ { paths }) => {
    const series = paths.map(({ path, samples }) => ({ name: named(line_name(site.id, own_endpoint(path))), samples }));
    return (
      series.length > 0 && [
        chart_of("Packet loss, by line", "packet_loss_pct", "%", series),
        chart_of("Round trip, by line", "latency_ms", "ms", series),
      ]
    );
  }),
  h("p", { class: "soft small", key: "best" }, "The charts show the best path of each line."),
];

export function site_view() {
  /** @type {Site | undefined} */
  const site = app.data.site?.value;
  if (app.data.site?.problem?.status === 404)
    return empty("There is no such site", "It may have been deleted.", h("a", { href: "#/sites" }, "All sites"));
  if (!site) return pending("site");
  const [policies, paths] = [own("policies"), own("paths")];
  const waiting = pending("sites") ?? pending("paths") ?? pending("policies");
  return [
    h("p", { key: "up" }, h("a", { href: "#/sites" }, "Sites")),
    title(
      named(site.name),
      h(
        "div",
        { class: "row" },
        button("Maintenance", () => plan_maintenance(site), { why_not: needs_version_2() }),
        button("Responder", () => show_responder(site), { role: "admin" }),
        button("Edit", () => edit_site(site)),
        button("Delete", () => remove_site(site), { why_not: policies.length ? "Policies use this site. Delete them first." : "" }),
      ),
    ),
    maintenance_note(site),
    site_alarms(site.id, policies),
    h(
      "div",
      { class: "columns even", key: "facts" },
      card("Endpoints", table("endpoints", site.endpoints, ENDPOINT_COLUMNS, (/** @type {Endpoint} */ one) => one.address)),
      card(
        "State",
        h(
          "div",
          { class: "body" },
          facts([
            ["State", state(...site_condition(site))],
            ["Last answer", last_answer(site)],
            ["Tags", site.tags?.length ? tag_badges(site) : null],
            ["Coordinates", site.latitude == null ? null : `${site.latitude}, ${site.longitude}`],
            ["Id", h("code", {}, site.id)],
          ]),
        ),
      ),
    ),
    site.last_seen == null &&
      h("p", { class: "soft", key: "next" }, "No endpoint has answered yet. Start the responder there: “Responder” shows the command."),
    waiting ??
      (policies.length === 0
        ? h(
            "p",
            { class: "soft", key: "unused" },
            "The nodes record how well this site can be reached when a ",
            h("a", { href: "#/policies" }, "policy"),
            " names it.",
          )
        : [
            paths.length > 0 && history(site),
            card("Policies", policy_table("site-policies", policies), policies.length > FILTERED_FROM && search("site-policies", "policies")),
            card("Paths", path_table("site-paths", paths), paths.length > FILTERED_FROM && search("site-paths", "paths")),
          ]),
  ];
}
