// What the map shows: which sites stand alone and which in groups, and the links between them.
import { grouped, is_silenced, policies_of, policy_condition, rank, route_key, site_condition, site_of } from "./network.js";

/**
 * @typedef {import("./network.js").Site} Site
 * @typedef {import("./network.js").Path} Path
 * A site, or a group of sites. `id` is the site's id or the group's key.
 * @typedef {{id: string, name: string, sites: Site[], is_group: boolean, is_outside?: boolean, kind: string, text: string,
 *   x: number, y: number}} Place
 * A route is a pair of sites with paths. `path` is one of the worst route's. `via` is the control point of the curve.
 * @typedef {{ends: Place[], kind: string, routes: number, down: number, path: Path, via?: number[]}} Link
 */

const SINGLES_MAX = 40; // more sites are grouped
const GROUPS_MAX = 30;
const HUBS_MAX = 6;
const HUB_ROUTES_MIN = 8;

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

/** @type {(site: Site, is_outside?: boolean) => Place} */
function site_place(site, is_outside) {
  const [kind, text] = site_condition(site);
  return { id: site.id, name: site.name, sites: [site], is_group: false, is_outside, kind, text, x: 0, y: 0 };
}

/** A group has the state of its worst site. @type {(group: {id: string, name: string, sites: Site[]}) => Place} */
function group_place(group) {
  const conditions = group.sites.map(site_condition).sort((a, b) => rank(a[0]) - rank(b[0]));
  const [kind, word] = conditions[0];
  const number = conditions.filter(([, text]) => text === word).length;
  return { ...group, is_group: true, kind, text: `${number < conditions.length ? number : "all"} ${word}`, x: 0, y: 0 };
}

/** Critical if nothing gets through; a warning if a path is not up, or a policy has none. @param {Path[]} paths of one route */
function route_kind(paths) {
  if (paths.every(path => !path.status)) return "unknown";
  const has_limits_broken = policies_of(paths[0]).some(policy => policy_condition(policy)[0] === "warning");
  if (!has_limits_broken && paths.every(path => path.status === "up" || !path.status)) return "ok";
  if (is_silenced(paths[0])) return "advice";
  // Sites that have never answered have not failed.
  if ([paths[0].source_site, paths[0].destination_site].some(id => !site_of(id)?.last_seen)) return "unknown";
  return paths.every(path => path.status === "down") ? "critical" : "warning";
}

/**
 * @param {Site[]} all sorted by name
 * @param {Path[]} paths
 * @param {string[]} opened the keys of the groups that the user has opened, the outermost first
 */
export function map_model(all, paths, opened) {
  const routes = [...grouped(paths, route_key).values()];
  const ends_of = (/** @type {Path[]} */ [path]) => [path.source_site, path.destination_site];
  let sites = all;
  const trail = [];
  for (const key of opened) {
    const group = groups_of(sites).find(({ id }) => id === key);
    if (!group) break;
    trail.push(group);
    ({ sites } = group);
  }
  const inside = new Set(sites.map(site => site.id));
  const touching = routes.filter(route => ends_of(route).some(id => inside.has(id)));
  const busiest = [...grouped(touching.flatMap(ends_of), id => id)].sort((a, b) => b[1].length - a[1].length);
  const is_grouped = sites.length > SINGLES_MAX;
  // Hubs stand beside their groups, and so do the sites elsewhere that these sites depend on most.
  const hubs = busiest
    .filter(([id, uses]) => (is_grouped ? uses.length >= HUB_ROUTES_MIN : !inside.has(id)))
    .slice(0, HUBS_MAX)
    .flatMap(([id]) => site_of(id) ?? []);
  const places = [
    ...(is_grouped ? groups_of(sites).map(group_place) : sites.map(site => site_place(site))),
    ...hubs.map(site => site_place(site, !inside.has(site.id))),
  ];
  const place_of = new Map(places.flatMap((place, at) => place.sites.map(site => [site.id, at])));
  /** @type {Map<string, Link>} */
  const links = new Map();
  for (const route of touching) {
    const [from, to] = ends_of(route).map(id => place_of.get(id) ?? -1).sort((a, b) => a - b);
    if (from < 0 || from === to) continue;
    const found = { kind: route_kind(route), path: route[0] };
    const link = links.get(`${from} ${to}`) ?? { ends: [places[from], places[to]], routes: 0, down: 0, ...found };
    if (rank(found.kind) < rank(link.kind)) Object.assign(link, found);
    ++link.routes;
    if (found.kind === "critical") ++link.down;
    links.set(`${from} ${to}`, link);
  }
  // The link to a group is down only if none of its sites gets through.
  for (const link of links.values()) if (link.down > 0 && link.down < link.routes) link.kind = "warning";
  return { sites, inside, trail, places, links: [...links.values()] };
}
