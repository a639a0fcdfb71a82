// The dialogs that add, change, rotate, adopt and remove an application.
import { h } from "./view.js";
import { app } from "./state.js";
import { read, write } from "./api.js";
import { secret_view } from "./application_connect.js";
import { known, number, path_of } from "./application_list.js";
import { ask } from "./dialog.js";
import { ask_live, confirm_losses, invalid } from "./forms.js";
import { WHEN_FULL, parse_size, size_text } from "./namespaces.js";
import { expire } from "./poll.js";
import { button, bytes, count, list, quoted, time_of } from "./ui.js";

const HOUR_SECONDS = 3600;
const OVERLAPS = [["24", "in 1 day"], ["1", "in 1 hour"], ["168", "in 7 days"], ["0", "immediately"]];
const KUBERNETES_HISTORY_BYTES = 256 * 1_048_576;
/** By use case: the options of `patronusctl app add`, and the equivalent settings. @type {Record<string, {text: string, options: string, settings: Api.ApplicationSettings}>} */
const USES = {
  redis: { text: "Redis: sessions, queues, locks", options: "--redis", settings: { redis: true } },
  cache: { text: "Redis: cache (evicts old keys)", options: "--redis --cache", settings: { redis: true, eviction: "oldest", history_bytes: 0 } },
  etcd: { text: "etcd", options: "--etcd", settings: { etcd: true } },
  kubernetes: { text: "etcd for Kubernetes", options: "--etcd --preset kubernetes", settings: { etcd: true, history_bytes: KUBERNETES_HISTORY_BYTES } },
  other: { text: "Login or HTTP API only", options: "", settings: {} },
};

/** @type {(verb: string, name: string, ...options: unknown[]) => string} */
function line(verb, name, ...options) {
  const args = name.startsWith("-") ? [...options, "--", quoted(name)] : [quoted(name), ...options];
  return ["patronusctl app", verb, ...args].filter(Boolean).join(" ");
}
const word = (/** @type {string} */ text) => quoted(text.replaceAll(" ", "") || "none");

/** @type {<Response>(method: string, path: string, body?: object, options?: object) => Promise<Response>} */
const send = (method, path, body, options) =>
  write(method, path, body, options).finally(() => expire("applications", "application", "namespaces", "tokens"));
/** @type {(application: Application) => object} */
const if_unchanged = application => ({ headers: { "If-Match": `"${application.mod_revision}"` } });

/** Replaces the whole application. Fails if it has changed since it was loaded. @type {(application: Application, changes: Api.ApplicationSettings) => Promise<void>} */
export async function change(application, changes) {
  await send("PUT", path_of(application.name), { ...application, usage: undefined, tokens: undefined, warnings: undefined, ...changes }, if_unchanged(application));
}

/** @type {(made: Api.ApplicationToken, application: Api.ApplicationSettings) => Promise<unknown>} */
const made_view = async (made, application) => secret_view(made, application, await read("access-points").catch(() => null));

const add = () =>
  ask_live({
    title: "Add an application",
    label: "Add application",
    fields: [
      { name: "name", label: "Name", required: true, autocomplete: "off", spellcheck: "false", hint: "Also used as the Redis and etcd username." },
      { name: "use", label: "Use case", value: "redis", options: Object.entries(USES).map(([id, { text }]) => [id, text]) },
      { name: "quota_bytes", label: "Quota", hint: "Total for all databases, for example 64MiB. Leave empty to use the cluster quota (half of it for a cache)." },
      { name: "host", label: "Login host", placeholder: "wiki.example.org", hint: "Leave empty if the application has no pages that require a login." },
      { name: "group", label: "Restrict to group", class: "half" },
      { name: "upstream", label: "Upstream server", class: "half", placeholder: "10.0.0.7:3000" },
    ],
    command: ({ name, use, quota_bytes, host, group, upstream }) =>
      line(
        "add",
        name.trim() || "NAME",
        USES[use].options,
        quota_bytes.trim() && `--quota ${word(quota_bytes)}`,
        ...Object.entries({ host, group, upstream }).map(([option, text]) => text.trim() && `--${option} ${quoted(text.trim())}`),
      ),
    run: async (/** @type {Record<string, string>} */ values) => {
      const [name, host, group, upstream] = [values.name, values.host, values.group, values.upstream].map(text => text.trim());
      if (!host && (group || upstream)) throw invalid("host", "is required when a group or upstream server is set");
      const hosts = host ? [{ host, upstreams: upstream ? [upstream] : [], rules: group ? [{ path: "/", groups: [group] }] : [] }] : [];
      const body = { name, ...USES[values.use].settings, quota_bytes: parse_size("quota_bytes", values.quota_bytes), hosts };
      /** @type {Api.ApplicationToken} */
      const made = await send("POST", "applications", body, { keyed: false });
      location.hash = `#/${path_of(made.name)}?show=connect`;
      return made_view(made, body);
    },
  });

/** Describes the data that these settings would delete and the writes that they would block. @type {(application: Application, settings: Api.ApplicationSettings) => string[]} */
function losses_of(application, { quota_bytes, eviction, history_bytes }) {
  const used = application.usage.counted_bytes;
  const limit = quota_bytes ?? (eviction === "none" ? Infinity : Number(known("status")?.state_quota_bytes) / 2);
  const is_new_limit = quota_bytes !== application.quota_bytes || eviction !== application.eviction;
  const when_over = eviction === "none" ? `block new keys, because ${application.name} already uses ${bytes(used)}` : `evict keys from ${application.name} (currently ${bytes(used)}) until it fits the quota`;
  return [
    is_new_limit && used > limit ? when_over : "",
    (history_bytes ?? Infinity) < (application.history_bytes ?? Infinity) && application.usage.keys > 0 ? "limit the history, which cancels lagging watches" : "",
  ].filter(Boolean);
}

/** @type {(application: Application) => void} */
const edit = application =>
  ask_live({
    title: `Limits for ${application.name}`,
    label: "Save",
    text: "Databases that have their own settings keep them.",
    fields: [
      { name: "quota_bytes", label: "Quota", value: size_text(application.quota_bytes), hint: "For example, 64MiB. Leave empty to use the cluster quota (half of it if eviction is enabled)." },
      { name: "eviction", label: "When full", value: application.eviction, options: Object.entries(WHEN_FULL) },
      { name: "history_bytes", label: "History size", value: size_text(application.history_bytes), hint: "History retained for watches. Leave empty to use the shared budget, or enter 0 to disable." },
      { name: "connections_max", label: "Max. connections per node", type: "number", min: 1, class: "half", value: application.connections_max },
      { name: "work_percent", label: "Max. share of node time (%)", type: "number", min: 1, max: 100, class: "half", value: application.work_percent },
      { name: "script_seconds", label: "Script timeout (seconds)", type: "number", min: 1, max: 30, value: application.script_seconds, hint: "Defaults to 5." },
    ],
    command: values =>
      line(
        "set",
        application.name,
        `--quota ${word(values.quota_bytes)} --eviction ${values.eviction} --history ${word(values.history_bytes)}`,
        `--connections-max ${word(`${values.connections_max}`)} --work-percent ${word(`${values.work_percent}`)}`,
        `--script-seconds ${word(`${values.script_seconds}`)}`,
      ),
    run: async (/** @type {import("./forms.js").Values} */ values) => {
      for (const field of ["quota_bytes", "history_bytes"]) values[field] = parse_size(field, values[field]);
      confirm_losses(losses_of(application, values));
      await change(application, values);
    },
  });

/** @type {(application: Application) => void} */
const rotate = application =>
  ask_live({
    title: `Rotate the token for ${application.name}`,
    label: "Rotate token",
    text: "This creates a new token with the same permissions. Update the application before the old token expires.",
    fields: [{ name: "hours", label: "Old token expires", value: OVERLAPS[0][0], options: OVERLAPS }],
    command: ({ hours }) => line("rotate", application.name, `--overlap ${hours}h`),
    run: async (/** @type {{hours: string}} */ { hours }) => {
      /** @type {Api.ApplicationToken} */
      const made = await send("POST", `${path_of(application.name)}/rotate`, { overlap_seconds: Number(hours) * HOUR_SECONDS }, { keyed: false });
      return [
        await made_view(made, application),
        made.replaced.map(({ name, expires_at }) =>
          h("p", {}, "The old token ", h("bdi", {}, name), Number(hours) ? ` expires on ${time_of(expires_at)}.` : " is no longer valid."),
        ),
        made.lost_grants.length > 0 && h("p", {}, `The old token's grants for ${list(made.lost_grants)} were not carried over to the new token. Add them on the Keys page.`),
      ];
    },
  });

/** @type {(application: Application) => void} */
const adopt = application =>
  ask({
    title: `Adopt ${application.name}`,
    label: "Adopt",
    text:
      "Adopting an application lets you set a single quota, limits and login rules. No keys are moved, existing tokens keep working, and databases keep their settings. " +
      "Databases without settings become private.",
    command: line("adopt", application.name),
    run: async () => {
      await send("POST", `${path_of(application.name)}/adopt`, undefined, { keyed: false });
    },
  });

/** @type {(application: Application) => void} */
const remove = application =>
  ask({
    title: `Remove ${application.name}`,
    danger: true,
    label: "Remove application",
    confirm: application.name,
    text: "This deletes the application's keys, tokens and login rules. Its clients will lose access immediately. The keys can be recovered only from a backup.",
    effects: [
      ["Keys", `${number(application.usage.keys)} (${bytes(application.usage.bytes)})`, "deleted"],
      ["Namespaces in use", list(application.usage.namespaces.map(({ name }) => name)) || "none", "deleted"],
      ["Tokens", application.tokens?.length ?? "unknown", "revoked"],
      ...(application.hosts.length ? [["Login rules", list(application.hosts.map(({ host }) => host)), "deleted"]] : []),
    ],
    command: line("remove", application.name),
    run: async () => {
      /** @type {Api.RemoveApplicationResponse} */
      const done = await send("DELETE", path_of(application.name), undefined, if_unchanged(application));
      if (app.id === application.name) location.hash = "#/applications";
      return h("p", {}, `Removed ${application.name} and deleted ${count(done.deleted_keys, "key")}.`);
    },
  });

export const add_button = () => button("Add application", add, { role: "admin", kind: "main" });

/** @type {(application: Application) => object[]} */
export const application_buttons = application =>
  application.adopted
    ? [
        button("Change limits", () => edit(application), { role: "admin" }),
        button("Rotate token", () => rotate(application), { role: "admin" }),
        button("Remove", () => remove(application), { role: "admin" }),
      ]
    : [button("Adopt", () => adopt(application), { role: "admin", kind: "main" })];
