// A pair is a policy with one of its source sites. This loads pairs, and shows what is selected beside what the agents have applied.
import { h } from "./view.js";
import { app } from "./state.js";
import { read } from "./api.js";
import { excerpt_interval, read_excerpt } from "./list_parts.js";
import { arrow, is_outdated, is_silenced, line_name, link, named, pair_link, rank } from "./network.js";
import { filter_of, icon, isolated, matches, sentence, state, table, under } from "./ui.js";

/**
 * @typedef {import("./network.js").Condition} Condition
 * @typedef {Api.Pair["source"]} End
 */

const FAILURES = ["compliance=outside", "state=differs", "state=silent"];
const SITES_SEARCHED = 5;
/** @type {Record<string, Condition>} */
const END_STATES = {
  differs: ["warning", "route mismatch"],
  silent: ["warning", "agent offline"],
  no_agent: ["unknown", "no agent"],
  not_routing: ["unknown", "not routing"],
  applied: ["ok", "applied"],
};
/** @type {(end: End) => Condition} */
export const end_condition = end => END_STATES[end.state] ?? ["unknown", end.state];
const key_of = (/** @type {Api.Pair} */ pair) => `${pair.policy} ${pair.source.site}`;
export const pairs_route = (/** @type {string} */ policy) => `policies/${encodeURIComponent(policy)}/pairs`;

/** One pair with its paths. `pair` is undefined if the policy doesn't apply to the site. @type {(policy: Api.Policy, source: string) => object} */
export const pair_need = (policy, source) => ({
  name: "pair",
  of: app.id,
  path: source,
  every: 2,
  load: async () => ({
    pair: (await read(`${pairs_route(policy.id)}?site=${encodeURIComponent(source)}&paths=true`)).items[0],
  }),
});

/** The pairs of a site, as an excerpt. @param {string} site */
export const site_pairs_need = site => ({
  name: "pairs",
  of: app.id,
  path: site,
  every: excerpt_interval("pairs"),
  load: () => read_excerpt(`pairs?site=${encodeURIComponent(site)}`, FAILURES, key_of),
});

/** The pairs of a policy from a tag. An excerpt also has the first sites that match the table's filter. @param {Api.Policy} policy */
export function tag_pairs_need(policy) {
  const found = [];
  if (filter_of("pairs").trim() && app.data.pairs?.value?.is_complete === false)
    for (const { id, name, tags } of app.data.sites?.value ?? [])
      if (tags?.includes(policy.source_tag) && matches("pairs", name) && found.push(id) === SITES_SEARCHED) break;
  const filters = [...FAILURES, ...found.map(id => `site=${encodeURIComponent(id)}`)];
  return {
    name: "pairs",
    of: app.id,
    path: String(filters),
    every: excerpt_interval("pairs"),
    load: () => read_excerpt(pairs_route(policy.id), filters, key_of),
  };
}

/** Whether an agent routes any of these pairs, or did so when it last reported. @param {string} route */
export const routing_need = route => ({
  name: "routing",
  of: app.id,
  path: route,
  every: 15,
  async load() {
    for (const route_state of ["applied", "differs", "silent"])
      if ((await read(`${route}?state=${route_state}&limit=1`)).items.length > 0) return { is_routed: true };
    return { is_routed: false };
  },
});

/** @type {(what: string, ...why: unknown[]) => object} */
export const unrouted_note = (what, ...why) =>
  h("div", { class: "note advice", key: "unrouted" }, icon("advice"), h("span", {}, h("b", {}, `No traffic is routed by ${what}. `), ...why));

/** @param {string} what */
export const routing_note = what =>
  app.data.routing?.value?.is_routed === false &&
  unrouted_note(
    what,
    "Paths are measured and selected, but traffic follows them only if the ",
    h("a", { href: "#/sites" }, "site"),
    " has an agent with routing enabled.",
  );

/** @type {(pair: Api.Pair) => Condition} */
function pair_condition({ selected_path, compliance, source, destination }) {
  const route = { source_site: source.site, destination_site: destination.site };
  if (selected_path) return is_outdated(route) ? ["unknown", "no recent data"] : ["ok", "path selected"];
  if (compliance !== "outside") return ["unknown", "not measured"];
  return is_silenced(route) ? ["advice", "no path, maintenance"] : ["critical", "no path"];
}

/** Pairs without a path come first, then those whose traffic may take another path. @param {Api.Pair} pair */
function urgency(pair) {
  const is_astray = [pair.source, pair.destination].some(end => end_condition(end)[0] === "warning");
  return Math.min(rank(pair_condition(pair)[0]), rank(is_astray ? "warning" : "ok"));
}

/** @param {Api.Pair} pair */
const selected_lines = ({ source, destination, source_endpoint, destination_endpoint }) =>
  source_endpoint && destination_endpoint ? [line_name(source.site, source_endpoint), line_name(destination.site, destination_endpoint)] : null;

/** @param {Api.Pair} pair */
function selection(pair) {
  const lines = selected_lines(pair);
  if (!lines) return pair.why ? h("span", { title: pair.why }, isolated(pair.why)) : "–";
  return h("a", { href: `#/paths/${encodeURIComponent(pair.selected_path ?? "")}` }, arrow(lines));
}

/** @type {(end: "source" | "destination") => object} */
const end_column = end => ({
  name: `${sentence(end)} route`,
  class: "middle",
  width: "15%",
  value: (/** @type {Api.Pair} */ pair) => `${rank(end_condition(pair[end])[0])} ${pair[end].state}`,
  words: (/** @type {Api.Pair} */ pair) => end_condition(pair[end])[1],
  view: (/** @type {Api.Pair} */ pair) => state(...end_condition(pair[end]), pair[end].text),
});

/** @type {Column<Api.Pair>[]} */
const [SOURCE, POLICY, SITES, STATE, SELECTED] = [
  {
    name: "Site",
    value: pair => pair.source.name,
    view: pair => pair_link({ id: pair.policy, name: pair.policy_name }, pair.source.site, pair.source.name),
  },
  {
    name: "Policy",
    value: pair => pair.policy_name,
    view: pair => [pair_link({ id: pair.policy, name: pair.policy_name }, pair.source.site), under(arrow([pair.source.name, pair.destination.name]))],
  },
  {
    name: "Sites",
    class: "middle",
    value: pair => `${pair.source.name} ${pair.destination.name}`,
    view: pair => [pair.source, pair.destination].map(({ site, name }, at) => [at > 0 && " → ", site === app.id ? named(name) : link("sites", { id: site, name })]),
  },
  {
    name: "State",
    width: "14%",
    value: pair => `${urgency(pair)} ${pair.source.name}`,
    words: pair => pair_condition(pair)[1],
    view: pair => [state(...pair_condition(pair)), under([pair.source, pair.destination].map(end => end_condition(end)[1]).join(", "))],
  },
  { name: "Selected path", class: "middle", width: "24%", value: pair => selected_lines(pair)?.join(" "), view: selection },
];
const RESULT = [STATE, SELECTED, end_column("source"), end_column("destination")];

/** @param {Api.Pair[]} pairs */
export const tag_pair_table = pairs => table("pairs", pairs, [SOURCE, ...RESULT], key_of, "State");
/** @param {Api.Pair[]} pairs */
export const site_pair_table = pairs => table("site-policies", pairs, [POLICY, SITES, ...RESULT], key_of, "State");
