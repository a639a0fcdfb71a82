// Sites, paths and policies as all pages load, find, name and judge them.
import { h } from "./view.js";
import { app } from "./state.js";
import { contact, read_all } from "./api.js";
import { state } from "./ui.js";

/**
 * @typedef {{address: string, interface_type: string, cost_per_gb: number, cost_unknown?: boolean, reachable?: ?boolean}} Endpoint
 * @typedef {{from: string, until: string, reason: string}} Maintenance
 * Nodes of release 20a673b send no tags, coordinates or maintenance.
 * @typedef {{id: string, name: string, status: string, endpoints: Endpoint[], last_seen: string, created_at: string,
 *   mod_revision: number, tags?: string[], latitude?: ?number, longitude?: ?number, maintenance?: ?Maintenance}} Site
 * @typedef {{id: string, source_site: string, destination_site: string, source_endpoint: string,
 *   destination_endpoint: string, status: ?string, since: ?string} & Record<string, any>} Path
 * @typedef {{id: string, name: string, enabled: boolean, source_site: string, destination_site: string, prefer: string,
 *   selected_path: ?string} & Record<string, any>} Policy
 * @typedef {{source_site: string, destination_site: string}} Route
 * @typedef {[kind: string, text: string]} Condition
 */

/** Long lists are polled less often. @type {(name: string, seconds: number, arrange?: (all: any[]) => any[]) => object} */
const whole_list = (name, seconds, arrange = all => all) => ({
  name,
  get every() {
    return app.data[name]?.value?.length > 1000 ? 20 : seconds;
  },
  load: async () => arrange(await read_all(name)),
});
export const all_sites = whole_list("sites", 3, all => {
  for (const site of all) site.sort_name = site.name.toLowerCase();
  return all.sort((a, b) => (a.sort_name < b.sort_name ? -1 : 1));
});
export const all_paths = whole_list("paths", 2);
export const all_policies = whole_list("policies", 3);

/**
 * The items with the same key, in their order.
 * @template T
 * @param {T[]} items
 * @param {(item: T, at: number) => string} key_of
 */
export function grouped(items, key_of) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  items.forEach((item, at) => {
    const key = key_of(item, at);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  });
  return groups;
}

/** Finds items of a polled list. The index is built once for each version of the list. */
function finder(/** @type {string} */ name, /** @type {(item: any) => string} */ key_of) {
  /** @type {any[] | undefined} */
  let indexed;
  /** @type {Map<string, any[]>} */
  let index = new Map();
  return (/** @type {string} */ key) => {
    const all = app.data[name]?.value;
    if (all !== indexed) [indexed, index] = [all, grouped(all ?? [], key_of)];
    return index.get(key) ?? [];
  };
}
/** @param {Route} route */
export const route_key = route => `${route.source_site} ${route.destination_site}`;
const sites_by_id = finder("sites", site => site.id);
const paths_by_id = finder("paths", path => path.id);
const paths_by_route = finder("paths", route_key);
const policies_by_route = finder("policies", route_key);
/** @type {(id: string) => Site | undefined} */
export const site_of = id => sites_by_id(id)[0];
/** @type {(id: string) => Path | undefined} */
export const path_of = id => paths_by_id(id)[0];
/** @type {(route: Route) => Path[]} */
export const paths_of = route => paths_by_route(route_key(route));
/** @type {(route: Route) => Policy[]} */
export const policies_of = route => policies_by_route(route_key(route));

// Names. Each is isolated: two names in a right-to-left script would otherwise change places around their arrow.

/** @param {string} text */
export const named = text => h("bdi", {}, text);
/** @type {(page: string, entity: {id: string, name: string}) => object} */
export const link = (page, { id, name }) =>
  h("a", { href: `#/${page}/${encodeURIComponent(id)}`, title: name }, named(name));
/** @param {string[]} ends */
export const arrow = ([from, to]) => [named(from), " → ", named(to)];
/** @param {Route} route */
export const site_names = route => [route.source_site, route.destination_site].map(id => site_of(id)?.name ?? id);
/** @param {Route} route */
export function site_links(route) {
  const [from, to] = site_names(route);
  return [link("sites", { id: route.source_site, name: from }), " → ", link("sites", { id: route.destination_site, name: to })];
}
/** @type {(site: string, address: string) => string} */
export function line_name(site, address) {
  const endpoints = site_of(site)?.endpoints ?? [];
  const type = endpoints.find(one => one.address === address)?.interface_type;
  if (!type) return address;
  return endpoints.filter(one => one.interface_type === type).length > 1 ? `${type} ${address}` : type;
}
/** @param {Path} path */
export const line_names = path => [
  line_name(path.source_site, path.source_endpoint),
  line_name(path.destination_site, path.destination_endpoint),
];
/** @param {Path} path */
export const path_link = path => h("a", { href: `#/paths/${encodeURIComponent(path.id)}` }, arrow(line_names(path)));
/** @param {Site} site */
export const tag_badges = site => site.tags?.map(tag => [h("bdi", { class: "badge" }, tag), " "]);
/** @type {(value: ?number | undefined, unit: string) => string} */
export const figure = (value, unit) => (value == null ? "–" : `${value.toFixed(1)} ${unit}`);
/** A path that is down has only a loss. @type {(path: Path, member: string, unit: string) => string} */
export const measured = (path, member, unit) =>
  path.status === "down" && member !== "packet_loss_pct" ? "–" : figure(path[member], unit);

// States.

export const cluster_now = () => Date.now() + contact.ahead_ms;
/** Lower is worse. @param {string} kind */
export const rank = kind => ["critical", "warning", "unknown", "advice", "ok"].indexOf(kind);
/** @type {Record<string, string>} */
const KINDS = { active: "ok", up: "ok", degraded: "warning", inactive: "critical", down: "critical" };

// The time of an active site's last answer is written once a minute. If it is older, nobody measures: the leader hears no
// site at all, so it doesn't know which of them answer.
const SEEN_MS = 150_000;
/** @param {Site} site */
export const is_measured = site => site.status === "inactive" || cluster_now() - Date.parse(site.last_seen) < SEEN_MS;
// The Date header has whole seconds, so the cluster's clock may be this far ahead of cluster_now().
const CLOCK_MS = 2000;
/** The site's window, unless it has ended. @param {Site} site */
export const maintenance_of = ({ maintenance }) =>
  maintenance && Date.parse(maintenance.until) > cluster_now() ? maintenance : null;
/** @param {Site | undefined} site */
export function is_in_maintenance(site) {
  const window = site && maintenance_of(site);
  return Boolean(window && Date.parse(window.from) < cluster_now() + CLOCK_MS);
}

/** @type {(site: Site) => Condition} */
export function site_condition(site) {
  if (is_in_maintenance(site)) return ["advice", site.status === "active" ? "maintenance" : `maintenance, ${site.status}`];
  // A new site has not failed: nobody has started its responder yet.
  if (site.status === "inactive" && !site.last_seen) return ["unknown", "never answered"];
  return is_measured(site) ? [KINDS[site.status] ?? "unknown", site.status] : ["unknown", "not measured now"];
}
/** @type {(path: Path) => Condition} */
export const path_condition = path => [KINDS[path.status ?? ""] ?? "unknown", path.status ?? "not measured yet"];

/** @param {Policy} policy */
export const is_broken = policy => policy.enabled && !policy.selected_path && policy.compliance !== "unmeasured";
/** @param {Route} route */
export const is_silenced = route => [route.source_site, route.destination_site].some(id => is_in_maintenance(site_of(id)));
/** @type {(policy: Policy) => Condition} */
export function policy_condition(policy) {
  if (!policy.enabled) return ["unknown", "disabled"];
  if (policy.selected_path) return ["ok", "has a path"];
  const paths = paths_of(policy);
  if (!is_broken(policy) || (paths.length > 0 && paths.every(path => !path.status))) return ["unknown", "not measured yet"];
  if (is_silenced(policy)) return ["advice", "no path, maintenance"];
  return paths.every(path => path.status === "down") ? ["critical", "no working path"] : ["warning", "outside its limits"];
}

export const LIMITS = [
  { limit: "max_latency_ms", member: "latency_ms", reason: "latency", what: "round trip", unit: "ms" },
  { limit: "max_packet_loss_pct", member: "packet_loss_pct", reason: "loss", what: "packet loss", unit: "%" },
  { limit: "max_jitter_ms", member: "jitter_ms", reason: "jitter", what: "jitter", unit: "ms" },
];
/** Which line at the path's ends is down, in words; null if both answer. @param {Path} path */
export function dead_line(path) {
  for (const [id, address] of [[path.source_site, path.source_endpoint], [path.destination_site, path.destination_endpoint]]) {
    const site = site_of(id);
    if (site?.endpoints.some(one => one.address === address && one.reachable === false))
      return ["the ", line_name(id, address), " line of ", named(site.name), " is down"];
  }
  return null;
}
/** What is wrong with a path for this policy; null if nothing is. @type {(policy: Policy, path: Path) => ?object} */
export function fault_of(policy, path) {
  if (!path.status) return state("unknown", "not measured yet");
  if (path.status === "down") return state("critical", dead_line(path) ?? "down");
  const broken = LIMITS.filter(({ limit, member }) => policy[limit] != null && path[member] > policy[limit]).map(
    ({ limit, member, what, unit }) => `${what} ${figure(path[member], unit)}, limit ${policy[limit]} ${unit}`,
  );
  return broken.length ? state("warning", broken.join("; ")) : null;
}
