// What the map shows: markers, which are sites or groups of sites, and the links between them.
import { grouped, is_outdated, is_silenced, policies_of, policy_condition, rank, route_key, site_condition, site_of } from "./network.js";
import { fault_of } from "./reasons.js";

/**
 * @typedef {import("./network.js").Site} Site
 * A site, or a group of sites. `x` and `y` are in px. `is_outside`: it is shown only because of its links.
 * @typedef {{id: string, name: string, sites: Site[], is_group: boolean, is_outside?: boolean, kind: string, text: string,
 *   x: number, y: number}} Marker
 * A route is a pair of sites with paths. `ends` are the sites' ids.
 * @typedef {{ends: string[], kind: string, path: Api.Path}} Route
 * All routes between two markers. `path` is one of the worst route's. `via` is the control point of a curve in the diagram.
 * @typedef {{ends: Marker[], kind: string, routes: number, down: number, path: Api.Path, via?: number[]}} Link
 */

const SINGLES_MAX = 40; // more sites are grouped
const GROUPS_MAX = 30;
const HUBS_MAX = 6;
/** A site with this many routes is a hub. */
export const HUB_ROUTES_MIN = 8;

/** @type {(site: Site, is_outside?: boolean) => Marker} */
export function site_marker(site, is_outside) {
  const [kind, text] = site_condition(site);
  return { id: site.id, name: site.name, sites: [site], is_group: false, is_outside, kind, text, x: 0, y: 0 };
}

/** A group has the state of its worst site. @type {(id: string, name: string, members: Marker[]) => Marker} */
export function group_marker(id, name, members) {
  const { kind, text } = members.reduce((worst, member) => (rank(member.kind) < rank(worst.kind) ? member : worst));
  const number = members.filter(member => member.text === text).length;
  const share = number < members.length ? number.toLocaleString("en") : "all";
  return { id, name, sites: members.map(member => member.sites[0]), is_group: true, kind, text: `${share} ${text}`, x: 0, y: 0 };
}

/** Critical if nothing gets through; a warning if a path is not up, or a policy has none. @param {Api.Path[]} paths of one route */
function route_kind(paths) {
  if (paths.every(path => !path.status) || is_outdated(paths[0])) return "unknown";
  // The condition of a policy from a tag is that of its worst pair, so this pair is judged by its own paths.
  const has_limits_broken = policies_of(paths[0]).some(policy =>
    policy.source_tag ? policy.enabled && paths.every(path => fault_of(policy, path)) : policy_condition(policy)[0] === "warning",
  );
  if (!has_limits_broken && paths.every(path => path.status === "up" || !path.status)) return "ok";
  if (is_silenced(paths[0])) return "advice";
  // A site that has never responded doesn't count as failed.
  if ([paths[0].source_site, paths[0].destination_site].some(id => !site_of(id)?.last_seen)) return "unknown";
  return paths.every(path => path.status === "down") ? "critical" : "warning";
}

/** @type {(paths: Api.Path[]) => Route[]} */
export const routes_of = paths =>
  Array.from(grouped(paths, route_key).values(), all => ({ ends: [all[0].source_site, all[0].destination_site], kind: route_kind(all), path: all[0] }));

/**
 * The routes of these sites, how many of them each site has, and the sites at their ends, the busiest first.
 * @type {(sites: Site[], all: Route[]) => {inside: Set<string>, routes: Route[], uses: Map<string, number>, busiest: Site[]}}
 */
export function surroundings(sites, all) {
  const inside = new Set(sites.map(site => site.id));
  const routes = all.filter(({ ends }) => inside.has(ends[0]) || inside.has(ends[1]));
  const uses = new Map();
  for (const { ends } of routes) for (const id of ends) uses.set(id, (uses.get(id) ?? 0) + 1);
  return { inside, routes, uses, busiest: [...uses].sort((a, b) => b[1] - a[1]).flatMap(([id]) => site_of(id) ?? []) };
}

/** The first few of these sites, which are shown since others depend on them. @type {(sites: Site[], inside: Set<string>) => Marker[]} */
export const hub_markers = (sites, inside) => sites.slice(0, HUBS_MAX).map(site => site_marker(site, !inside.has(site.id)));

/** A site that is in two markers belongs to the later marker. @type {(markers: Marker[], routes: Route[]) => Link[]} */
export function links_between(markers, routes) {
  const marker_of = new Map();
  markers.forEach((marker, at) => marker.sites.forEach(site => marker_of.set(site.id, at)));
  /** @type {Map<number, Link>} */
  const links = new Map();
  for (const { ends, kind, path } of routes) {
    const [first, other] = ends.map(id => marker_of.get(id) ?? -1);
    const [from, to] = [Math.min(first, other), Math.max(first, other)];
    if (from < 0 || from === to) continue;
    const key = from * markers.length + to;
    const link = links.get(key) ?? { ends: [markers[from], markers[to]], routes: 0, down: 0, kind, path };
    if (rank(kind) < rank(link.kind)) Object.assign(link, { kind, path });
    ++link.routes;
    if (kind === "critical") ++link.down;
    links.set(key, link);
  }
  // The link to a group is down only if none of its sites gets through.
  for (const link of links.values()) if (link.down > 0 && link.down < link.routes) link.kind = "warning";
  return [...links.values()];
}

/**
 * Each site goes to its most common tag that not all sites have. If tags don't divide the sites, the alphabet does.
 * @param {Site[]} sites sorted by name
 * @returns {{id: string, name: string, sites: Site[]}[]}
 */
function groups_of(sites) {
  const uses = [...grouped(sites.flatMap(site => site.tags ?? []), tag => tag)].filter(([, all]) => all.length < sites.length);
  const tags = uses.sort((a, b) => b[1].length - a[1].length).slice(0, GROUPS_MAX - 1).map(([tag]) => tag);
  const by_tag = grouped(sites, site => tags.find(tag => site.tags?.includes(tag)) ?? "");
  if (by_tag.size > 1) return [...by_tag].map(([tag, members]) => ({ id: tag, name: tag || "Other sites", sites: members }));
  const size = Math.max(SINGLES_MAX, Math.ceil(sites.length / GROUPS_MAX));
  return [...grouped(sites, (_, at) => `#${Math.floor(at / size) + 1}`)].map(([id, members]) => ({ id, name: `${members[0].name} …`, sites: members }));
}

/**
 * The diagram of the sites that have no coordinates.
 * @param {Site[]} all sorted by name
 * @param {Route[]} all_routes
 * @param {string[]} opened the keys of the groups that the user has opened, the outermost first
 */
export function diagram_model(all, all_routes, opened) {
  let sites = all;
  const trail = [];
  for (const key of opened) {
    const group = groups_of(sites).find(({ id }) => id === key);
    if (!group) break;
    trail.push(group);
    ({ sites } = group);
  }
  const { inside, routes, uses, busiest } = surroundings(sites, all_routes);
  const is_grouped = sites.length > SINGLES_MAX;
  const singles = (/** @type {Site[]} */ members) => members.map(site => site_marker(site));
  // Hubs stand beside their groups, and so do the sites elsewhere that these sites depend on most.
  const markers = [
    ...(is_grouped ? groups_of(sites).map(group => group_marker(group.id, group.name, singles(group.sites))) : singles(sites)),
    ...hub_markers(busiest.filter(({ id }) => (is_grouped ? Number(uses.get(id)) >= HUB_ROUTES_MIN : !inside.has(id))), inside),
  ];
  return { sites, trail, markers, links: links_between(markers, routes) };
}
