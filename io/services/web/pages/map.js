// The map of sites and the paths between them. Opened groups are part of the address: ?group=europe&group=shops.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { lay_out } from "./map_layout.js";
import { map_model } from "./map_model.js";
import { all_paths, all_policies, all_sites, link, named, policies_of, policy_condition, rank, site_condition } from "./network.js";
import { card, count, empty, icon, matches, pending, search, state, title } from "./ui.js";

/**
 * @typedef {import("./network.js").Site} Site
 * @typedef {import("./network.js").Policy} Policy
 * @typedef {import("./map_model.js").Place} Place
 * @typedef {import("./map_model.js").Link} Link
 */

const NAME_LENGTH_MAX = 15;
const PROBLEMS_SHOWN = 10;
const LINKS_CROWDED = 20; // of more links, the healthy ones are paler
const AGE_MS = 5000; // states also change with time, when a maintenance window ends
/** @type {Record<string, string>} */
const LINK_WORDS = { ok: "up", warning: "impaired", critical: "down", advice: "maintenance", unknown: "not measured" };

/** @param {string[]} keys */
const address_of = keys => `#/map${keys.length ? "?" : ""}${new URLSearchParams(keys.map(key => ["group", key]))}`;

/** The style sheet's width of the drawing, so that its text has the size of other text. */
const map_width = () => Math.min(innerWidth, 1280) - (innerWidth > 1080 ? 366 : innerWidth > 700 ? 50 : 26);

/** The sites and policies that need attention, the worst first. @type {(sites: Site[], inside: Set<string>) => any[]} */
function problems_of(sites, inside) {
  /** @type {Policy[]} */
  const policies = app.data.policies.value.filter((/** @type {Policy} */ one) => inside.has(one.source_site) || inside.has(one.destination_site));
  const silent = new Set(app.data.sites.value.flatMap((/** @type {Site} */ site) => (site.status === "inactive" ? site.id : [])));
  return [
    ...sites.map(entity => ({ page: "sites", entity, condition: site_condition(entity) })),
    // A site that doesn't answer explains its policies.
    ...policies
      .filter(policy => !silent.has(policy.source_site) && !silent.has(policy.destination_site))
      .map(entity => ({ page: "policies", entity, condition: policy_condition(entity) })),
  ]
    .filter(({ condition }) => rank(condition[0]) <= rank("warning"))
    .sort((a, b) => rank(a.condition[0]) - rank(b.condition[0]));
}

function build() {
  const sites = app.data.sites.value.filter((/** @type {Site} */ site) => matches("map", `${site.name} ${site.tags?.join(" ") ?? ""}`));
  const model = map_model(sites, app.data.paths.value, app.query.getAll("group"));
  const width = map_width();
  return { ...model, width, ...lay_out(model.places, model.links, width), problems: problems_of(model.sites, model.inside) };
}

/** @type {{inputs: any[], model?: ReturnType<typeof build>}} */
const cache = { inputs: [] };
/** The page is drawn far more often than its data change. */
function current_model() {
  const { sites, paths, policies } = app.data;
  const inputs = [sites.value, paths.value, policies.value, app.query, app.tables.map?.filter, innerWidth, Math.floor(Date.now() / AGE_MS)];
  if (!cache.model || inputs.some((input, at) => input !== cache.inputs[at])) Object.assign(cache, { inputs, model: build() });
  return /** @type {ReturnType<typeof build>} */ (cache.model);
}

/** @type {(kind: string, x: number, y: number, size: number) => object} */
function icon_at(kind, x, y, size) {
  const { props, children } = icon(kind);
  return h("svg", { ...props, class: kind, x: x - size / 2, y: y - size / 2, width: size, height: size }, children);
}

/** @param {?string} id of the place whose links stand out */
const highlight = id => () => {
  app.highlighted = id;
  update();
};

/** @type {(place: Place, opened: string[]) => object} */
function place_view(place, opened) {
  const { id, name, x, y, kind, is_group } = place;
  const letters = [...name];
  const size = place.sites.length.toLocaleString("en");
  const label = `${name}: ${is_group ? `group of ${count(place.sites.length, "site")}, ` : ""}${place.text}${place.is_outside ? ", not in this group" : ""}`;
  const half = 21 + size.length * 4;
  return h(
    "a",
    {
      key: `${is_group} ${id}`,
      class: `place ${place.is_outside ? "outside" : ""}`,
      href: is_group ? address_of([...opened, id]) : `#/sites/${id}`,
      onpointerenter: highlight(id),
      onpointerleave: highlight(null),
      onfocus: highlight(id),
      onblur: highlight(null),
    },
    h("title", {}, label),
    is_group
      ? [
          h("rect", { class: kind, x: x - half, y: y - 14, width: half * 2, height: 28, rx: 7 }),
          icon_at(kind, x - half + 15, y, 18),
          h("text", { x: x + 11, y: y + 4.5, class: "name" }, size),
        ]
      : [h("circle", { cx: x, cy: y, r: 14 }), icon_at(kind, x, y, kind === "ok" ? 18 : 24)],
    h("text", { x, y: y + 28, class: "name" }, letters.length > NAME_LENGTH_MAX ? `${letters.slice(0, 8).join("")}…${letters.slice(-6).join("")}` : name),
    kind !== "ok" && h("text", { x, y: y + 42, class: kind }, place.text.split(",")[0]),
  );
}

/** The keyboard reaches a link's policies through its sites. @type {(link: Link, highlighted?: Place) => object} */
function link_view({ ends: [from, to], kind, routes, down, path, via }, highlighted) {
  const d = `M${from.x} ${from.y}Q${via} ${to.x} ${to.y}`;
  const policy = policies_of(path)[0];
  return h(
    "g",
    {
      key: `${from.id} ${to.id}`,
      class: `link ${kind} ${highlighted && highlighted !== from && highlighted !== to ? "faint" : ""}`,
      onclick: () => (location.hash = policy ? `#/policies/${policy.id}` : `#/paths/${path.id}`),
    },
    h("title", {}, `${LINK_WORDS[kind]}${routes > 1 ? `: ${down} of ${routes} connections are down` : ""}\n${policy?.name ?? ""}`),
    h("path", { d }),
    h("path", { d, class: "target" }),
  );
}

/** @param {boolean} is_geographic */
const legend = is_geographic =>
  h(
    "p",
    { class: "legend small soft" },
    ["ok", "warning", "critical", "unknown"].map(kind =>
      h("span", {}, h("svg", { class: `swatch link ${kind}`, viewBox: "0 0 22 8", "aria-hidden": "true" }, h("path", { d: "M0 4h22" })), LINK_WORDS[kind]),
    ),
    h("span", { class: "grow right middle" }, is_geographic ? "Placed by coordinates, not to scale" : "Sites with coordinates are placed by them"),
  );

/** @param {any[]} problems */
const problem_list = problems =>
  card(
    "Problems",
    h(
      "ul",
      { class: "body stack", role: "list" },
      problems.length === 0 && h("li", { class: "soft" }, "No site has failed, and no policy has lost its path."),
      problems
        .slice(0, PROBLEMS_SHOWN)
        .map(({ page, entity, condition: [kind, text] }) => h("li", { key: entity.id, class: "problem" }, link(page, entity), state(kind, text))),
      problems.length > PROBLEMS_SHOWN &&
        h(
          "li",
          { class: "soft" },
          `${problems.length - PROBLEMS_SHOWN} more: open a group, or see all `,
          h("a", { href: "#/sites" }, "sites"),
          " and ",
          h("a", { href: "#/policies" }, "policies"),
          ".",
        ),
    ),
  );

export const map = {
  title: () => "Map",
  needs: () => [all_sites, all_paths, all_policies],
  view() {
    const waiting = pending("sites") ?? pending("paths") ?? pending("policies");
    if (waiting) return [title("Map"), waiting];
    if (app.data.sites.value.length === 0)
      return [
        title("Map"),
        h("section", { class: "card", key: "none" }, empty("No sites yet", "The map shows sites and the paths between them.", h("a", { href: "#/sites" }, "Add or import sites"))),
      ];
    const { sites, trail, places, links, width, height, is_geographic, problems } = current_model();
    const opened = trail.map(group => group.id);
    const highlighted = places.find(place => place.id === app.highlighted);
    return [
      trail.length > 0 &&
        h(
          "p",
          { key: "up" },
          h("a", { href: "#/map" }, "All sites"),
          trail.slice(0, -1).map((group, at) => [" / ", h("a", { href: address_of(opened.slice(0, at + 1)) }, named(group.name))]),
        ),
      title(["Map", trail.slice(-1).map(group => [": ", named(group.name)])], h("span", { class: "soft" }, count(sites.length, "site")), search("map", "by name or tag")),
      h(
        "div",
        { class: "topology", key: "map" },
        problem_list(problems),
        h(
          "section",
          { class: "card", "aria-label": "Map" },
          places.length === 0
            ? h("p", { class: "empty soft" }, "Nothing matches the filter.")
            : h(
                "svg",
                { class: `map ${links.length > LINKS_CROWDED ? "crowded" : ""}`, viewBox: `0 0 ${width} ${height}`, role: "group", "aria-label": "Sites and groups, the worst first" },
                // The worst links are drawn last, on top. The worst places come first, for the Tab key.
                h("g", { "aria-hidden": "true" }, [...links].sort((a, b) => rank(b.kind) - rank(a.kind)).map(one => link_view(one, highlighted))),
                [...places].sort((a, b) => rank(a.kind) - rank(b.kind)).map(place => place_view(place, opened)),
              ),
          legend(is_geographic),
        ),
      ),
    ];
  },
};
