// The page of one policy: which path it uses and why, its switches, and how long it was within its limits.
import { h } from "./view.js";
import { app } from "./state.js";
import { all_alarms, policy_alarms } from "./alarms.js";
import { LIMITS, arrow, fault_of, figure, line_names, measured, named, path_link, path_of, paths_of } from "./network.js";
import { policy_condition, site_links } from "./network.js";
import { SERIES_MAX, chart_of, charts, past_of_paths, range_buttons } from "./past.js";
import { edit_policy, preference, remove_policy } from "./policy_forms.js";
import { button, card, empty, facts, moment, pending, sentence, state, table, time_of, title, under } from "./ui.js";

/**
 * @typedef {import("./network.js").Policy} Policy
 * @typedef {import("./network.js").Path} Path
 * @typedef {{at: string, from: ?string, to: ?string, reason: string, value: ?number, number: number}} Switch
 */

/** @returns {Policy | undefined} */
export const shown_policy = () => app.data.policies?.value?.find((/** @type {Policy} */ one) => one.id === app.id);

/** The path in use is among them, and each keeps its colour after a switch. @param {Policy} policy */
function charted_paths(policy) {
  const all = paths_of(policy);
  const used = all.filter(path => path.id === policy.selected_path);
  const chosen = [...new Set([...used, ...all])].slice(0, SERIES_MAX);
  return all.filter(path => chosen.includes(path));
}

export function policy_needs() {
  const policy = shown_policy();
  return [
    all_alarms,
    { name: "switches", path: `policies/${encodeURIComponent(app.id)}/switches`, every: 5, of: app.id },
    ...(policy ? [past_of_paths(charted_paths(policy))] : []),
  ];
}

/** @type {(policy: Policy, path: Path) => object} */
function usage(policy, path) {
  if (path.id === policy.selected_path) return state("ok", "used");
  return fault_of(policy, path) ?? state("unknown", policy.enabled ? `standby: ${preference(policy)[1]}` : "not used");
}

/** @param {Policy} policy */
const path_choices = policy =>
  table(
    "choices",
    paths_of(policy),
    [
      {
        name: "Lines",
        width: "22%",
        class: "wrap",
        value: (/** @type {Path} */ path) => line_names(path).join(" "),
        view: (/** @type {Path} */ path) => [path_link(path), path.status !== "down" && under(measured(path, "latency_ms", "ms"))],
      },
      {
        name: "Use",
        class: "wrap",
        value: (/** @type {Path} */ path) => (path.id === policy.selected_path ? 0 : fault_of(policy, path) ? 2 : 1),
        view: (/** @type {Path} */ path) => usage(policy, path),
      },
      ...LIMITS.map(({ member, what, unit }) => ({
        name: sentence(what),
        class: "middle end",
        width: "12%",
        value: (/** @type {Path} */ path) => path[member],
        view: (/** @type {Path} */ path) => measured(path, member, unit),
      })),
    ],
    undefined,
    "Use",
  );

/** @type {Record<string, string>} */
const REASONS = {
  usable: "a path became usable",
  down: "the path was down",
  better: "the new path was clearly better",
  changed: "a user changed the policy or a site",
};
/** @param {Switch} one */
function reason_of({ reason, value }) {
  const broken = LIMITS.find(one => one.reason === reason);
  if (!broken) return REASONS[reason] ?? reason;
  return `${broken.what}${value == null ? "" : ` of ${figure(value, broken.unit)}`} was above the limit`;
}
/** @param {?string} id */
function switch_end(id) {
  const path = id && path_of(id);
  return path ? path_link(path) : id ? h("span", { class: "soft" }, "a removed path") : h("span", { class: "soft" }, "no path");
}

/** @type {{name: string, value: (one: Switch) => any, view?: (one: Switch) => any, class?: string, width?: string}[]} */
const SWITCH_COLUMNS = [
  { name: "Mark", class: "middle", value: one => one.number, width: "8%" },
  { name: "When", value: one => one.at, view: one => [moment(one.at), under(`mark ${one.number}`)], width: "22%" },
  { name: "From", class: "middle", value: one => one.from, view: one => switch_end(one.from), width: "18%" },
  { name: "To", class: "middle", value: one => one.to, view: one => switch_end(one.to), width: "18%" },
  { name: "Reason", class: "wrap", value: reason_of, view: one => [reason_of(one), under(["to ", switch_end(one.to)])] },
];

/** What stands in place of the switches and shares until they are there. */
const no_switches = () =>
  h(
    "div",
    { class: "body soft" },
    app.data.switches?.problem?.status === 404 ? "The nodes record this once their upgrade is finished." : pending("switches"),
  );

function shares() {
  const known = app.data.switches?.value;
  if (!known) return no_switches();
  return h(
    "div",
    { class: "body stack" },
    h(
      "dl",
      { class: "shares" },
      [["day", "24 hours"], ["week", "7 days"], ["month", "30 days"]].map(([member, name]) => {
        const share = known.within_limits_pct[member];
        // Rounded down, so that only a policy without any outage has 100.
        return h("div", {}, h("dt", { class: "soft" }, name), h("dd", {}, share == null ? "–" : `${Math.floor(share * 100 + 1e-6) / 100} %`));
      }),
    ),
    h("p", { class: "soft small" }, known.measured_since ? `Of the time measured since ${time_of(known.measured_since)}.` : "Nothing is measured yet."),
  );
}

/** @type {(policy: Policy, switches: Switch[]) => any} */
const history = (policy, switches) =>
  charts((/** @type {{paths: {path: Path, samples: object[]}[]}} */ { paths }) => {
    const series = paths.map(({ path, samples }) => ({ name: arrow(line_names(path)), samples }));
    const marks = switches.map(one => ({ at: Date.parse(one.at), text: String(one.number) })).reverse();
    return (
      series.length > 0 &&
      LIMITS.map(({ limit, member, what, unit }) => chart_of(sentence(what), member, unit, series, { limit: policy[limit], marks }))
    );
  });

export function policy_view() {
  const policy = shown_policy();
  if (!policy) return empty("There is no such policy", "It may have been deleted.", h("a", { href: "#/policies" }, "All policies"));
  const known = app.data.switches?.value;
  /** @type {Switch[]} */
  const switches = known?.items.map((/** @type {Switch} */ one, /** @type {number} */ at) => ({ ...one, number: known.total - at })) ?? [];
  const limits = LIMITS.filter(({ limit }) => policy[limit] != null).map(({ limit, what, unit }) => `${what} ${policy[limit]} ${unit}`);
  const path_count = paths_of(policy).length;
  return [
    h("p", { key: "up" }, h("a", { href: "#/policies" }, "Policies")),
    title(named(policy.name), button("Edit", () => edit_policy(policy)), button("Delete", () => remove_policy(policy))),
    policy_alarms(policy),
    card("Paths", path_choices(policy)),
    h(
      "div",
      { class: "columns even", key: "facts" },
      card(
        "State",
        h(
          "div",
          { class: "body" },
          facts([
            ["State", state(...policy_condition(policy))],
            ["Sites", site_links(policy)],
            ["Prefers", preference(policy)[0]],
            ["Limits", limits.join(", ") || "none"],
          ]),
        ),
      ),
      card("Time within its limits", shares()),
    ),
    path_count > 0 && [range_buttons(), history(policy, switches)],
    path_count > SERIES_MAX && h("p", { class: "soft small", key: "more" }, `The charts show ${SERIES_MAX} of ${path_count} paths.`),
    card(
      "Switches",
      !known
        ? no_switches()
        : switches.length
          ? table("switches", switches, SWITCH_COLUMNS, (/** @type {Switch} */ one) => one.number)
          : h("p", { class: "body soft" }, "The policy has not changed its path."),
      switches.length > 0 &&
        h("span", { class: "soft small" }, known.total > switches.length && `The latest ${switches.length} of ${known.total}. `, "The charts mark them by number."),
    ),
  ];
}
