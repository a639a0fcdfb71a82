// How markers and links look, on the geographic map and in the diagram.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { policies_of, rank } from "./network.js";
import { count, icon } from "./ui.js";

/**
 * @typedef {import("./map_model.js").Marker} Marker
 * @typedef {import("./map_model.js").Link} Link
 * The lines of text beside a marker. `x` and `y` are the middle of their upper edge, from the middle of the marker.
 * @typedef {{name?: string, word?: string, x: number, y: number}} Label
 */

export const LINE_PX = 14;
const NAME_LENGTH_MAX = 15;
const LINKS_CROWDED = 20; // more links are thinner, and the healthy ones paler
/** @type {Record<string, string>} */
const LINK_LABELS = { ok: "up", warning: "impaired", critical: "down", advice: "maintenance", unknown: "not measured" };

/** @param {string} name */
export function shortened(name) {
  const letters = [...name];
  return letters.length > NAME_LENGTH_MAX ? `${letters.slice(0, 8).join("")}…${letters.slice(-6).join("")}` : name;
}
/** The state below a marker's name, unless all is well. @param {Marker} marker */
export const word_of = marker => (marker.kind === "ok" ? undefined : marker.text.split(", ")[0]);
/** Half the width and the height of a marker's shape, in px. @param {Marker} marker */
export const extent_of = marker => (marker.is_group ? [15 + marker.sites.length.toLocaleString("en").length * 3.8, 12] : [12, 12]);

/** @type {(kind: string, x: number, size: number) => object} */
function icon_at(kind, x, size) {
  const { props, children } = icon(kind);
  return h("svg", { ...props, class: kind, x: x - size / 2, y: -size / 2, width: size, height: size }, children);
}

/** @param {?string} id of the marker whose links stand out */
const highlight = id => () => {
  app.highlighted = id;
  update();
};

/** A site leads to its page. `opening` has the attributes that open a group. @type {(marker: Marker, label: ?Label, opening: object) => object} */
export function marker_view(marker, label, opening) {
  const { id, name, kind, is_group } = marker;
  const [half] = extent_of(marker);
  return h(
    "a",
    {
      key: `${is_group} ${id}`,
      class: `place ${marker.is_outside ? "outside" : ""}`,
      transform: `translate(${Math.round(marker.x)} ${Math.round(marker.y)})`,
      ...(is_group ? opening : { href: `#/sites/${id}` }),
      onpointerenter: highlight(id),
      onpointerleave: highlight(null),
      onfocus: highlight(id),
      onblur: highlight(null),
    },
    h("title", {}, `${name}: ${is_group ? `group of ${count(marker.sites.length, "site")}, ` : ""}${marker.text}${marker.is_outside ? ", linked to these sites" : ""}`),
    is_group
      ? [
          h("rect", { class: kind, x: -half, y: -12, width: half * 2, height: 24, rx: 12 }),
          icon_at(kind, 13 - half, 16),
          h("text", { x: 8, y: 4.5, class: "size" }, marker.sites.length.toLocaleString("en")),
        ]
      : [h("circle", { r: kind === "ok" ? 10 : 12 }), icon_at(kind, 0, kind === "ok" ? 18 : 22)],
    label?.name && h("text", { x: label.x, y: label.y + 11, class: "name" }, label.name),
    label?.word && h("text", { x: label.x, y: label.y + 11 + (label.name ? LINE_PX : 0), class: kind }, label.word),
  );
}

/** The keyboard reaches a link's policies through its sites. @type {(link: Link, d: string, strength: string) => object} */
function link_view({ ends: [from, to], kind, routes, down, path }, d, strength) {
  const policy = policies_of(path)[0];
  const what = routes > 1 ? `${count(routes, "site pair")}${down ? `, ${down} down` : ""}` : (policy?.name ?? "1 site pair");
  return h(
    "g",
    {
      key: `${from.id} ${to.id}`,
      class: `link ${kind} ${strength}`,
      onclick: () => (location.hash = policy ? `#/policies/${policy.id}${policy.source_tag ? `/${path.source_site}` : ""}` : `#/paths/${path.id}`),
    },
    h("title", {}, `${LINK_LABELS[kind]}: ${what}`),
    h("path", { d }),
    h("path", { d, class: "target" }),
  );
}

/** @type {<T extends {kind: string}>(all: T[]) => T[]} */
export const worst_first = all => [...all].sort((a, b) => rank(a.kind) - rank(b.kind));

/** The worst links are drawn last, on top. @type {(links: Link[], markers: Marker[], curve_of: (link: Link) => string) => object} */
export function links_view(links, markers, curve_of) {
  const highlighted = markers.find(marker => marker.id === app.highlighted);
  const is_crowded = links.length > LINKS_CROWDED;
  const strength_of = (/** @type {Link} */ { ends }) => {
    if (highlighted) return ends.includes(highlighted) ? "" : "faint";
    // A link to a marker outside the view passes other markers, and must not seem to end at them.
    return is_crowded && !ends.every(end => markers.includes(end)) ? "leaving" : "";
  };
  return h(
    "g",
    { key: "links", class: is_crowded && "crowded", "aria-hidden": "true" },
    worst_first(links).reverse().map(link => link_view(link, curve_of(link), strength_of(link))),
  );
}

/** @param {unknown} note at its right end */
export const legend = note =>
  h(
    "p",
    { class: "legend small soft" },
    // Other states are written beside their markers.
    h("span", {}, icon("ok"), " active"),
    ["ok", "warning", "critical", "unknown"].map(kind =>
      h("span", {}, h("svg", { class: `swatch link ${kind}`, viewBox: "0 0 22 8", "aria-hidden": "true" }, h("path", { d: "M0 4h22" })), LINK_LABELS[kind]),
    ),
    h("span", { class: "grow right" }, note),
  );
