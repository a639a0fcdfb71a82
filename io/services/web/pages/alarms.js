// What is wrong with sites, lines and policies, with links to the cause.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { link } from "./network.js";
import { card, count, icon, isolated, sentence, since } from "./ui.js";

/**
 * @typedef {{id: string, name: string}} Named
 * @typedef {{code: string, severity: string, text: string, remedy: string, since?: ?string, site?: ?Named,
 *   endpoint?: ?string, policies: Named[], policy_count: number}} Alarm
 */

const ALARMS_SHOWN = 5;
const POLICIES_SHOWN = 4;
export const all_alarms = { name: "alarms", path: "alarms?limit=1000", every: 3 };

/** Null until they are loaded, and if the node is too old to have alarms. @returns {?Alarm[]} */
export function known_alarms() {
  const { value, problem } = app.data.alarms ?? {};
  return value && problem?.status !== 404 ? value.items : null;
}

/** The alarm's text, in which the names of its site and policy are links. @param {Alarm} alarm */
function linked_text(alarm) {
  const parts = [];
  let rest = sentence(alarm.text);
  for (const [page, entity] of /** @type {[string, Named?][]} */ ([["sites", alarm.site], ["policies", alarm.policies[0]]])) {
    // The text has the site first, and a policy's name only if there is no other policy.
    const at = entity && (page === "sites" || alarm.policy_count === 1) ? rest.indexOf(`"${entity.name}"`) : -1;
    if (!entity || at < 0) continue;
    parts.push(isolated(rest.slice(0, at)), link(page, entity));
    rest = rest.slice(at + entity.name.length + 2);
  }
  return [parts, isolated(rest)];
}

/** @param {Alarm} alarm */
function further_links({ code, site, policies, policy_count }) {
  if (code === "probes_cut_off") return h("a", { href: "#/nodes" }, "Nodes");
  if (code === "sites_never_seen" && !site) return h("a", { href: "#/sites" }, "Sites");
  if (policy_count < 2) return null;
  return [
    "Policies: ",
    policies.slice(0, POLICIES_SHOWN).map((policy, at) => [at > 0 && " · ", link("policies", policy)]),
    policy_count > POLICIES_SHOWN && [" and ", h("a", { href: "#/policies" }, `${policy_count - POLICIES_SHOWN} more`)],
  ];
}

/** @param {Alarm} alarm */
const alarm_row = alarm =>
  h(
    "li",
    { key: `${alarm.code} ${alarm.site?.id ?? alarm.policies[0]?.id ?? alarm.text} ${alarm.endpoint}` },
    h("b", { class: alarm.severity }, icon(alarm.severity), " ", sentence(alarm.severity)),
    h(
      "div",
      {},
      h("p", {}, linked_text(alarm)),
      h("p", { class: "soft small" }, `${sentence(alarm.remedy)}.`),
      h("p", { class: "soft small" }, further_links(alarm)),
    ),
    alarm.since && h("span", { class: "soft" }, "for ", since(alarm.since)),
  );

/** Nothing if there are none. @type {(alarms: ?Alarm[] | undefined, total?: number, ...actions: object[]) => ?object} */
export function alarm_card(alarms, total = alarms?.length ?? 0, ...actions) {
  if (!alarms?.length) return null;
  const is_open = app.open_alarms === location.hash;
  const toggle = () => {
    app.open_alarms = is_open ? null : location.hash;
    update();
  };
  return card(
    "Alarms",
    h("ul", { class: "alarms", role: "list" }, (is_open ? alarms : alarms.slice(0, ALARMS_SHOWN)).map(alarm_row)),
    alarms.length > ALARMS_SHOWN &&
      h(
        "button",
        { type: "button", class: "plain", "aria-expanded": String(is_open), onclick: toggle },
        is_open ? "Show the most serious" : `Show ${total > alarms.length ? `${alarms.length} of` : "all"} ${count(total, "alarm")}`,
      ),
    ...actions,
  );
}

/** Those that have their cause at a site, or that concern its policies. @type {(id: string, policies: Named[]) => ?object} */
export function site_alarms(id, policies) {
  const ids = new Set(policies.map(policy => policy.id));
  const is_own = (/** @type {Alarm} */ alarm) => alarm.site?.id === id;
  const all = known_alarms() ?? [];
  return alarm_card([...all.filter(is_own), ...all.filter(alarm => !is_own(alarm) && alarm.policies.some(one => ids.has(one.id)))]);
}

/** Those that list the policy, and failures at its sites. @param {import("./network.js").Policy} policy */
export const policy_alarms = policy =>
  alarm_card(
    known_alarms()?.filter(
      ({ code, site, policies, policy_count }) =>
        policies.some(one => one.id === policy.id) ||
        ((site?.id === policy.source_site || site?.id === policy.destination_site) &&
          (code.endsWith("_down") || (policy_count > policies.length && !policy.selected_path))),
    ),
  );
