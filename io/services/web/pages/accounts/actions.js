// Formats the records of the audit log as sentences.
import { app } from "./state.js";
import { read_all } from "./api.js";

/** "{}" stands for the record's object. @type {Record<string, string>} */
const ACTION_TEXTS = {
  "app.add": "added application {}",
  "app.adopt": "adopted application {}",
  "app.login": "logged in to {}",
  "app.remove": "removed application {}",
  "app.rotate": "rotated the token for application {}",
  "app.set": "updated application {}",
  "backup.set": "set the backup targets",
  "backup.unset": "removed the backup targets",
  "authority.replace": "took a step in replacing the CA",
  "balancer.add": "enrolled load balancer {}",
  "balancer.certificate.set": "set the load balancer certificate",
  "balancer.certificate.unset": "removed the load balancer certificate",
  "balancer.remove": "removed load balancer {}",
  "balancer.set": "updated the load balancer settings",
  "config.rollback": "rolled back the cluster settings",
  "config.set": "updated the cluster settings",
  "factor.add": "added a second factor",
  "factor.remove": "removed a second factor",
  "group.delete": "deleted group {}",
  "group.set": "saved group {}",
  "key.rotate": "rotated the signing key",
  "keys.write": "modified keys in {}",
  "leader.request": "requested a leadership transfer from {}",
  "leader.transfer": "transferred leadership to {}",
  "lease.revoke": "revoked lease {}",
  "lock.release": "forcibly released lock {}",
  "namespace.clear": "cleared namespace {}",
  "namespace.delete": "deleted namespace {}",
  "namespace.set": "updated the settings of namespace {}",
  "node.admit": "admitted node {}",
  "node.drain": "drained node {}",
  "node.invite": "created invitation {}",
  "node.reinit": "rebuilt node {}",
  "node.remove": "removed node {}",
  "node.undrain": "returned node {} to service",
  "node.uninvite": "revoked invitation {}",
  "node.weight": "changed the weight of {}",
  "notify.add": "added notification target {}",
  "notify.pause": "paused notifications",
  "notify.remove": "removed notification target {}",
  "notify.resume": "resumed notifications",
  "personal_token.create": "created a personal token",
  "personal_token.revoke": "revoked a personal token owned by {}",
  "policies.import": "imported policies",
  "policy.create": "added a policy",
  "policy.delete": "deleted policy {}",
  "policy.update": "updated a policy",
  "secret.retire": "retired cluster secret {}",
  "secret.switch": "switched to cluster secret {}",
  "session.end": "ended sessions",
  "session.open": "logged in",
  "session.stolen": "revoked a session that may have been stolen",
  "site.create": "added a site",
  "site.delete": "deleted site {}",
  "site.invite": "created site invitation {}",
  "site.join": "joined as the agent for site {}",
  "site.revoke": "revoked the agent for site {}",
  "site.uninvite": "revoked site invitation {}",
  "site.update": "updated a site",
  "sites.change": "updated site tags or maintenance windows",
  "sites.import": "imported sites",
  "sso.remove": "removed single sign-on",
  "sso.set": "set up single sign-on with {}",
  "state.restore": "restored a backup",
  "time.correct": "corrected the cluster time",
  "token.certificate": "issued a certificate for a token",
  "token.confirm": "confirmed token {}",
  "token.create": "created a token",
  "token.revoke": "revoked token {}",
  "user.create": "added user {}",
  "user.delete": "deleted user {}",
  "user.password": "changed their password",
  "user.update": "updated user {}",
};

export const name_needs = [
  { name: "users", every: 60, load: async () => ({ items: await read_all("users") }) },
  { name: "tokens", path: "tokens", every: 60 },
];

/** The names in a list of users or tokens, by id. @type {WeakMap<object, Map<string, string>>} */
const names = new WeakMap();

/** The current name of a user or token. If it was deleted: the name in the record, or else the id. @type {(id: string, recorded?: ?string) => string} */
function name_of(id, recorded) {
  for (const list of [app.data.users?.value, app.data.tokens?.value].filter(Boolean)) {
    if (!names.has(list)) names.set(list, new Map(list.items.map((/** @type {Api.User} */ account) => [account.id, account.name || account.email])));
    const name = names.get(list)?.get(id);
    if (name) return name;
  }
  return recorded ?? id;
}

/** Such a record's object is the other user. Otherwise it is a session, or empty. @param {Api.AuditRecord} record */
const ends_others_sessions = ({ action, object_name }) => action === "session.end" && Boolean(object_name);

/** @param {Api.AuditRecord} record */
function template_of(record) {
  if (ends_others_sessions(record)) return "ended sessions of {}";
  if (record.action === "namespace.clear" && record.object.includes(", ")) return "cleared namespaces {}";
  // A node of a later release may record an action that this page doesn't know.
  return ACTION_TEXTS[record.action] ?? `performed ${record.action} {}`;
}

/** Returns [actor, text before the object, object, text after the object]. @param {Api.AuditRecord} record */
export function action_parts(record) {
  const { user_id, object, user_name, object_name } = record;
  const [before, after] = template_of(record).split("{}");
  return [user_id ? name_of(user_id, user_name) : "The cluster", ` ${before}`, after === undefined ? "" : name_of(object, object_name), after ?? ""];
}

/** @param {Api.AuditRecord} record */
export const action_text = record => action_parts(record).join("");

/** Excludes stolen sessions and those that another user has ended, which the timeline lists with the actions. @param {Api.AuditRecord} record */
export const is_login = record => ["session.open", "session.end", "app.login"].includes(record.action) && !ends_others_sessions(record);
