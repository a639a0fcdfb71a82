// The records of the audit log, in words.
import { app } from "./state.js";
import { read_all } from "./api.js";

/**
 * @typedef {{revision: number, at: string, user_id: ?string, action: string, object: string, detail: string, user_name?: ?string,
 *   object_name?: ?string}} AuditRecord
 */

/** "{}" stands for the record's object. @type {Record<string, string>} */
const WORDS = {
  "app.add": "added the application {}",
  "app.adopt": "adopted the application {}",
  "app.login": "logged in to {}",
  "app.remove": "removed the application {}",
  "app.rotate": "rotated the token of the application {}",
  "app.set": "changed the application {}",
  "backup.set": "set the targets of backups",
  "backup.unset": "removed the targets of backups",
  "balancer.add": "enrolled the load balancer {}",
  "balancer.certificate.set": "set the certificate of the load balancers",
  "balancer.certificate.unset": "removed the certificate of the load balancers",
  "balancer.remove": "removed the load balancer {}",
  "balancer.set": "changed the settings of the load balancers",
  "config.rollback": "undid changes of settings",
  "config.set": "changed settings",
  "factor.add": "added a second factor",
  "factor.remove": "removed a second factor",
  "group.delete": "deleted the group {}",
  "group.set": "saved the group {}",
  "key.rotate": "replaced the signing key",
  "keys.write": "changed keys in {}",
  "namespace.clear": "cleared the namespace {}",
  "namespace.delete": "deleted the namespace {}",
  "namespace.set": "changed the settings of the namespace {}",
  "node.admit": "admitted the node {}",
  "node.invite": "created the invitation {}",
  "node.reinit": "rebuilt the node {}",
  "node.remove": "removed the node {}",
  "node.uninvite": "revoked the invitation {}",
  "node.weight": "changed the weight of {}",
  "notify.add": "added the notification target {}",
  "notify.pause": "paused notifications",
  "notify.remove": "removed the notification target {}",
  "notify.resume": "resumed notifications",
  "personal_token.create": "created a personal token",
  "personal_token.revoke": "revoked a personal token of {}",
  "policies.import": "imported policies",
  "policy.create": "added a policy",
  "policy.delete": "deleted the policy {}",
  "policy.update": "changed a policy",
  "secret.retire": "retired the cluster secret {}",
  "secret.switch": "switched to the cluster secret {}",
  "session.end": "ended sessions",
  "session.open": "logged in",
  "session.stolen": "ended a session that may have been stolen",
  "site.create": "added a site",
  "site.delete": "deleted the site {}",
  "site.invite": "created the invitation {} for sites",
  "site.join": "joined as the agent of the site {}",
  "site.revoke": "revoked the agent of the site {}",
  "site.uninvite": "withdrew the invitation {} for sites",
  "site.update": "changed a site",
  "sites.change": "changed tags or maintenance of sites",
  "sites.import": "imported sites",
  "sso.remove": "removed single sign-on",
  "sso.set": "set up single sign-on with {}",
  "state.restore": "restored a backup",
  "time.correct": "corrected the cluster's time",
  "token.certificate": "issued a certificate for a token",
  "token.create": "created a token",
  "token.revoke": "revoked the token {}",
  "user.create": "added the user {}",
  "user.delete": "deleted the user {}",
  "user.password": "changed the own password",
  "user.update": "changed the user {}",
};

export const name_needs = [
  { name: "users", every: 60, load: async () => ({ items: await read_all("users", false) }) },
  { name: "tokens", path: "tokens", every: 60 },
];

/** The names in a list of users or tokens, by id. @type {WeakMap<object, Map<string, string>>} */
const names = new WeakMap();

/** If its user or token is gone, the record's name for it, or else the id. @type {(id: string, recorded?: ?string) => string} */
function name_of(id, recorded) {
  for (const list of [app.data.users?.value, app.data.tokens?.value].filter(Boolean)) {
    if (!names.has(list)) names.set(list, new Map(list.items.map((/** @type {Record<string, string>} */ one) => [one.id, one.name || one.email])));
    const name = names.get(list)?.get(id);
    if (name) return name;
  }
  return recorded ?? id;
}

/** Who, the words before the object, the object, and the words after it. @param {AuditRecord} record */
export function action_parts({ user_id, action, object, user_name, object_name }) {
  // A node of a later release may record an action that this page doesn't know.
  const [before, after] = (WORDS[action] ?? `did ${action} {}`).split("{}");
  return [user_id ? name_of(user_id, user_name) : "The cluster", ` ${before}`, after === undefined ? "" : name_of(object, object_name), after ?? ""];
}

/** @param {AuditRecord} record */
export const action_text = record => action_parts(record).join("");

/** A stolen session is no ordinary login. @param {AuditRecord} record */
export const is_login = ({ action }) => ["session.open", "session.end", "app.login"].includes(action);
