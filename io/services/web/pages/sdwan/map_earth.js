// The geographic map: land, the sites that have coordinates, and great circles between them.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { WORLD_PX_MAX, clustered, confined, fitted, great_circles, halfway, moved, outline, pixel_of, point_of } from "./map_geometry.js";
import { follow_gestures } from "./map_gestures.js";
import { LINE_PX, extent_of, legend, links_view, marker_view, shortened, word_of, worst_first } from "./map_marks.js";
import { HUB_ROUTES_MIN, group_marker, hub_markers, links_between, site_marker, surroundings } from "./map_model.js";
import { COUNTRIES } from "./map_world.js";
import { link, rank } from "./network.js";
import { count, state } from "./ui.js";

/**
 * @typedef {import("./network.js").Site} Site
 * @typedef {import("./map_geometry.js").Camera} Camera
 * @typedef {import("./map_geometry.js").Frame} Frame
 * @typedef {import("./map_marks.js").Label} Label
 * @typedef {import("./map_model.js").Link} Link
 * @typedef {import("./map_model.js").Marker} Marker
 * A marker on the earth. `uses` counts the routes of its site. A cluster has `members`, and lies where the first of them does.
 * @typedef {Marker & {point: number[], uses: number, members?: Pin[]}} Pin
 * @typedef {ReturnType<typeof earth_model>} Earth
 */

const LAND_PX = 4096; // the size of the world in which the land is drawn, before it is scaled
const COUNTRY_PX = 2 ** 13; // the size of the world at which a country fills the frame
const FEW = 60; // up to this many sites or links, the map has space for more detail
const REACH_PX = { few: [42, 26], many: [76, 54] };
const LINKS_MAX = 150;
const LISTED_MAX = 100;
const LETTER_PX = 6.8;
const TOOLS_PX = [44, 120]; // the buttons in the upper right corner

/** `camera` is null until the user moves the map, which shows all sites until then. `listed` is the id of a cluster. */
const sight = { camera: /** @type {?Camera} */ (null), listed: "" };

/** @param {?Camera} camera null: all sites */
export function look(camera) {
  Object.assign(sight, { camera, listed: "" });
  app.highlighted = null; // a marker that vanishes from under the pointer doesn't report that
  update();
}

/** @param {Site} site */
export const is_located = site => site.latitude != null && site.longitude != null;
/** @param {Marker} marker */
const position_of = ({ sites: [site] }) => [Number(site.longitude), Number(site.latitude)];

/**
 * @param {Site[]} sites at least one, all with coordinates, sorted by name
 * @param {import("./map_model.js").Route[]} all_routes
 * @param {number} width
 */
export function earth_model(sites, all_routes, width) {
  const { inside, routes, uses, busiest } = surroundings(sites, all_routes);
  // A cluster lies at its busiest site. The position doesn't depend on states, so nothing moves when an uplink fails.
  /** @type {Pin[]} */
  const pins = [...sites.map(site => site_marker(site)), ...hub_markers(busiest.filter(site => !inside.has(site.id) && is_located(site)), inside)]
    .map(marker => Object.assign(marker, { point: point_of(position_of(marker)), uses: uses.get(marker.id) ?? 0 }))
    .sort((a, b) => b.uses - a.uses);
  const frame = { width, height: Math.round(Math.min(620, Math.max(290, width * 0.64))) };
  const own = pins.filter(pin => !pin.is_outside);
  const is_few = pins.length <= FEW;
  // A great circle can bulge far to the north of its ends.
  const bulges = is_few ? links_between(own, routes).map(({ ends: [from, to] }) => point_of(halfway(position_of(from), position_of(to)))) : [];
  return {
    pins,
    routes,
    frame,
    reach: is_few ? REACH_PX.few : REACH_PX.many,
    whole: fitted([...own.map(pin => pin.point), ...bulges], frame, COUNTRY_PX),
    /** @type {Map<number, {markers: Pin[], links: Link[]}>} */
    levels: new Map(),
  };
}

/** Clusters change only in steps of the zoom, and never when the map is dragged. @type {(earth: Earth, size: number) => {markers: Pin[], links: Link[]}} */
function level_at({ pins, routes, reach, levels }, size) {
  const step = Math.floor(2 * Math.log2(size));
  let level = levels.get(step);
  if (!level) {
    const markers = clustered(pins, 2 ** (step / 2), reach).map(members => {
      const [first] = members;
      return members.length === 1 ? first : { ...group_marker(first.id, first.name, members), point: first.point, uses: first.uses, members };
    });
    levels.set(step, (level = { markers, links: links_between(markers, routes) }));
  }
  return level;
}

/** @type {(earth: Earth) => Camera} */
const camera_of = earth => confined(sight.camera ?? earth.whole, earth.frame);

/** Zooms in on a cluster. If its sites overlap even at the highest zoom, lists them. @type {(earth: Earth, cluster: Pin) => void} */
function open(earth, { id, members = [] }) {
  if (clustered(members, WORLD_PX_MAX, earth.reach).length === 1) {
    sight.listed = id;
    return update();
  }
  look(fitted(members.map(member => member.point), earth.frame, WORLD_PX_MAX));
  focus_map();
}
const focus_map = () => /** @type {?HTMLElement} */ (document.querySelector(".earth > [tabindex]"))?.focus({ preventScroll: true });

/** Among many sites, only the clusters of hubs have a name. @type {(marker: Pin, is_few: boolean) => string} */
function name_of({ name, is_group, sites, uses }, is_few) {
  if (!is_group) return shortened(name);
  if (is_few) return `${shortened(name)} +${sites.length - 1}`;
  return uses >= HUB_ROUTES_MIN ? `near ${shortened(name)}` : "";
}

/** Each label takes the first side of its marker that is free. The worst markers choose first. @type {(markers: Pin[], frame: Frame, is_few: boolean) => Map<Pin, Label>} */
function labels_of(markers, { width, height }, is_few) {
  const taken = markers.map(marker => [marker.x, marker.y, ...extent_of(marker)]); // boxes, by their middles and half sizes
  taken.push([width, 0, ...TOOLS_PX]);
  /** @type {(box: number[]) => boolean} */
  const is_free = ([x, y, across, down]) =>
    x >= across && x <= width - across && y >= down && y <= height - down &&
    taken.every(other => Math.abs(other[0] - x) >= other[2] + across || Math.abs(other[1] - y) >= other[3] + down);
  const labels = new Map();
  for (const marker of markers) {
    const [half_width, half_height] = extent_of(marker);
    const word = word_of(marker);
    const name = name_of(marker, is_few);
    // If there is no space for both lines, the state matters more than the name.
    for (const text of [name && { name, word }, word && { word }]) {
      if (!text || labels.has(marker)) continue;
      const lines = Object.values(text).flatMap(line => line ?? []);
      const [across, down] = [(Math.max(...lines.map(line => line.length)) * LETTER_PX) / 2, (lines.length * LINE_PX) / 2];
      const [aside, below] = [half_width + across + 2, half_height + down + 1];
      const inwards = Math.max(0, across + 2 - marker.x) + Math.min(0, width - across - 2 - marker.x);
      const side = [[inwards, below], [aside, 0], [-aside, 0], [inwards, -below]].find(([x, y]) => is_free([marker.x + x, marker.y + y, across, down]));
      if (!side) continue;
      taken.push([marker.x + side[0], marker.y + side[1], across, down]);
      labels.set(marker, { ...text, x: side[0], y: side[1] - down });
    }
  }
  return labels;
}

/**
 * A hub can have thousands of links to markers out of sight, which would hide the map. So of many links, those that leave the frame
 * are drawn only if something is wrong with them. `total` counts all links of these markers.
 * @type {(links: Link[], markers: Set<Marker>) => {drawn: Link[], total: number}}
 */
function links_of(links, markers) {
  if (links.length <= FEW) return { drawn: links, total: links.length };
  const near = links.filter(({ ends }) => markers.has(ends[0]) || markers.has(ends[1]));
  const is_within = (/** @type {Link} */ { ends }) => markers.has(ends[0]) && markers.has(ends[1]);
  const leaving = near.filter(edge => !is_within(edge) && (near.length <= FEW || rank(edge.kind) <= rank("warning")));
  return { drawn: [...worst_first(near.filter(is_within)), ...worst_first(leaving)].slice(0, LINKS_MAX), total: near.length };
}

/** @type {object | undefined} */
let countries;
/** The world repeats, so the frame can show parts of two copies. @type {(camera: Camera, frame: Frame) => object} */
function land_view({ x, y, size }, { width, height }) {
  countries ??= h("g", {}, COUNTRIES.map(polygons => h("path", { d: outline(polygons, LAND_PX) })));
  const [west, north] = [width / 2 - x * size, height / 2 - y * size];
  return h(
    "svg",
    { class: "land", width, height, "aria-hidden": "true" },
    [west, west > 0 ? west - size : west + size].map(left =>
      h("g", { display: (left >= width || left + size <= 0) && "none", transform: `translate(${left} ${north}) scale(${size / LAND_PX})` }, countries),
    ),
  );
}

/** @param {Pin[]} members */
function member_list(members) {
  const close = () => {
    look(sight.camera);
    focus_map();
  };
  return h(
    "section",
    {
      key: `members ${members[0].id}`,
      class: "card members",
      tabindex: -1,
      "aria-label": "Sites at this location",
      mounted: (/** @type {HTMLElement} */ element) => element.focus(),
      onkeydown: (/** @type {KeyboardEvent} */ event) => void (event.key === "Escape" && close()),
    },
    h("div", { class: "head" }, h("h2", { class: "grow" }, `${count(members.length, "site")} here`), h("button", { type: "button", class: "plain", onclick: close }, "Close")),
    h(
      "ul",
      { class: "body stack", role: "list" },
      worst_first(members).slice(0, LISTED_MAX).map(member => h("li", { key: member.id, class: "problem" }, link("sites", member), state(member.kind, member.text))),
      members.length > LISTED_MAX && h("li", { class: "soft" }, `${count(members.length - LISTED_MAX, "more site")}. Use the filter to narrow the list.`),
    ),
  );
}

/** The model that was drawn last, for listeners that outlive a drawing. @type {Earth} */
let current_earth;
/** @type {import("./map_gestures.js").Move} */
const move = (factor, from = [0, 0], to = [0, 0]) => look(moved(camera_of(current_earth), current_earth.frame, factor, from, to));
const show_all = () => look(null);

/** @type {(name: string, drawing: string, onclick: () => void) => object} */
const tool = (name, drawing, onclick) =>
  h("button", { type: "button", title: name, "aria-label": name, onclick }, h("svg", { class: "icon", viewBox: "0 0 16 16", "aria-hidden": "true" }, h("path", { d: drawing })));

/** @type {(earth: Earth, cluster: Pin) => object} */
const opening = (earth, cluster) => ({
  role: "button",
  tabindex: 0,
  onclick: () => open(earth, cluster),
  onkeydown(/** @type {KeyboardEvent} */ event) {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    open(earth, cluster);
  },
});

/** @param {Earth} earth */
export function earth_view(earth) {
  current_earth = earth;
  const [camera, { frame }] = [camera_of(earth), earth];
  const level = level_at(earth, camera.size);
  for (const marker of level.markers) [marker.x, marker.y] = pixel_of(marker.point, camera, frame);
  // The worst markers come first, for the Tab key.
  const markers = worst_first(level.markers.filter(({ x, y }) => x >= 0 && x <= frame.width && y >= 0 && y <= frame.height));
  const labels = labels_of(markers, frame, earth.reach === REACH_PX.few);
  const { drawn, total } = links_of(level.links, new Set(markers));
  const curve = great_circles(camera, frame);
  const listed = markers.find(marker => marker.id === sight.listed)?.members;
  return h(
    "section",
    { class: "card", key: "earth", "aria-label": "Map" },
    h(
      "div",
      { class: "earth" },
      h(
        "div",
        {
          key: "frame",
          tabindex: 0,
          role: "group",
          "aria-label": "Sites and groups, ordered by severity. Use the arrow keys to pan, plus and minus to zoom, and 0 to show all sites.",
          mounted: (/** @type {HTMLElement} */ element) => follow_gestures(element, move, show_all),
        },
        land_view(camera, frame),
        h(
          "svg",
          { class: "map", ...frame },
          links_view(drawn, markers, ({ ends }) => curve(ends.map(position_of))),
          markers.map(marker => marker_view(marker, labels.get(marker) ?? null, opening(earth, marker))),
        ),
      ),
      h(
        "div",
        { key: "tools", class: "tools" },
        tool("Zoom in", "M3 8h10M8 3v10", () => move(2)),
        tool("Zoom out", "M3 8h10", () => move(0.5)),
        tool("Show all sites", "M2 6V2h4M10 2h4v4M14 10v4h-4M6 14H2v-4", show_all),
      ),
      listed && member_list(listed),
    ),
    legend([
      drawn.length < total ? `${drawn.length} of ${count(total, "link")} shown · ` : h("span", { class: "middle" }, "Ctrl + scroll to zoom · "),
      "Natural Earth",
    ]),
  );
}
