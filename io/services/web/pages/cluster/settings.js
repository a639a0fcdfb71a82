// The settings that the whole cluster shares, and their history.
import { h } from "./view.js";
import { app } from "./state.js";
import { may, read_all, write } from "./api.js";
import { ask } from "./dialog.js";
import { ask_live, confirm_losses, needs_version_2 } from "./forms.js";
import { losses_of, parse_size } from "./namespaces.js";
import { expire } from "./poll.js";
import { ago, button, bytes, card, empty, pending, quoted, table, title, under } from "./ui.js";

/**
 * @typedef {string | number | null} Value
 * @typedef {{ node: string, name: string, value: string }} Override
 * @typedef {{ defaults: Record<string, Value>, overrides: Override[], mod_revision: number } & Record<string, Value>} Config
 * @typedef {{ name: string, before: Value, after: Value }} Edit
 * @typedef {{ version: number, time: string, user: string, user_name: string | null, edits: Edit[] }} Change
 */

/** @type {Record<string, string>} */
const MEANINGS = {
  app_hosts: "Hosts of applications that use this login, with commas",
  election_timeout: "A leader that is silent for longer is replaced",
  etcd_listener: "Serves etcd clients over gRPC: on, off or a port",
  etcd_max_txn_ops: "Operations in a transaction of etcd clients",
  etcd_url: "Where applications are told to find the etcd port",
  failover: "How quickly a silent machine is replaced: standard or fast",
  heartbeat_interval: "At most a fifth of the election timeout",
  leader_zone: "Leadership moves to a voter in this zone",
  second_factor_roles: "Users with these roles need a second factor, such as admin,operator",
  log_level: "debug, info, warn or error",
  probe_interval: "How often sites are probed; 0: never",
  probe_rate: "Probes that a node sends in a second at most",
  public_url: "Where browsers find this dashboard",
  quota_bytes: "For all keys, users and tables, such as 2GiB",
  redis_listener: "Serves Redis clients: on, off or a port",
  redis_scripts: "Whether Redis clients may run Lua scripts: on or off",
  redis_url: "Where applications are told to find the Redis port",
  session_idle: "A session that is unused for so long ends",
  session_life: "Every session ends after this time",
  trusted_proxies: "Load balancers whose X-Forwarded-For counts",
};

/** @type {(name: string, value: Value) => string} */
const shown = (name, value) => (name === "quota_bytes" && value ? bytes(Number(value)) : String(value || "none"));

/** @type {(config: Config, method: string, path: string, body: object) => Promise<void>} */
async function save(config, method, path, body) {
  try {
    await write(method, path, body, { headers: { "If-Match": `"${config.mod_revision}"` } });
  } finally {
    expire("config", "changes");
  }
}

/** Namespaces that evict may have half of the quota. @type {(config: Config, value: Value) => Promise<void>} */
async function confirm_quota(config, value) {
  const quota = parse_size("quota_bytes", String(value ?? "")) ?? Number(config.defaults.quota_bytes);
  const items = await read_all("namespaces?consistency=stale");
  confirm_losses(items.flatMap((/** @type {object} */ one) => losses_of(one, quota)));
}

/** @type {(config: Config, name: string) => void} */
const edit = (config, name) =>
  ask_live({
    title: `Change ${name}`,
    text: "All nodes use the new value at once, except those that have one of their own.",
    fields: [{ name, label: MEANINGS[name] ?? name, value: config[name], hint: `Empty: the default, ${shown(name, config.defaults[name])}` }],
    command: values => `patronusctl config ${values[name] === "" ? `unset ${name}` : `set ${name} ${quoted(String(values[name]))}`}`,
    label: "Save",
    run: async (/** @type {Record<string, string>} */ values) => {
      if (name === "quota_bytes") await confirm_quota(config, values[name]);
      await save(config, "PATCH", "cluster/config", { [name]: values[name].trim() || null });
    },
  });

/** @type {(config: Config, version: number) => void} */
function roll_back(config, version) {
  /** @type {Change[]} The latest first. */
  const changes = /** @type {any} */ (app).data.changes.value.changes;
  const values = new Map(changes.filter(one => one.version > version).flatMap(one => one.edits.map(({ name, before }) => [name, before])));
  ask({
    title: "Undo changes",
    text: "This undoes the change and all later ones. It is recorded as a new change.",
    effects: [...values].map(([name, value]) => [name, ...[config[name], value].map(one => shown(name, one ?? config.defaults[name]))]),
    command: `patronusctl config rollback ${version}`,
    label: "Undo",
    run: async () => {
      if (values.has("quota_bytes")) await confirm_quota(config, values.get("quota_bytes") ?? null);
      await save(config, "POST", "cluster/config/rollback", { version });
    },
  });
}

/** @type {(config: Config, name: string) => unknown[]} */
const value_view = (config, name) => [
  shown(name, config[name] ?? config.defaults[name]),
  config[name] === null && h("span", { class: "soft" }, " (default)"),
  config.overrides
    .filter(one => one.name === name && one.value !== (config[name] ?? config.defaults[name]))
    .map(one => ` · ${one.node} has ${one.value || "none"}`)
    .map((text, _, all) => h("span", { class: "soft", title: all.join("") }, text)),
];

/** @type {(change: Change) => string} */
const edits_of = change =>
  change.edits.map(({ name, after }) => `${name}: ${after === null ? "default" : shown(name, after)}`).join("; ");

/** @type {(config: Config) => unknown} */
const values_table = config =>
  table(
    "settings",
    Object.keys({ ...MEANINGS, ...config.defaults }).map(id => ({ id })),
    /** @type {{ name: string, class?: string, width?: string, value: (row: { id: string }) => unknown, view?: (row: { id: string }) => unknown }[]} */ ([
      { name: "Setting", width: "16%", value: ({ id }) => id },
      { name: "Value", value: ({ id }) => config[id], view: ({ id }) => value_view(config, id) },
      { name: "Meaning", class: "wide", width: "32%", value: ({ id }) => MEANINGS[id] ?? "" },
      {
        name: "Actions",
        class: "end tight",
        width: "110px",
        value: () => "",
        view: ({ id }) => button("Change", () => edit(config, id), /** @type {any} */ ({ kind: "plain", role: "admin", name: `Change ${id}`, why_not: needs_version_2() })),
      },
    ]),
  );

/** @type {(config: Config, changes: Change[]) => unknown} */
const changes_table = (config, changes) =>
  table(
    "changes",
    changes,
    /** @type {{ name: string, class?: string, width?: string, value: (row: Change) => unknown, view?: (row: Change) => unknown }[]} */ ([
      { name: "Change", width: "45%", value: edits_of, view: one => [edits_of(one), under(one.user_name ?? one.user)] },
      { name: "By", class: "middle", value: one => one.user_name ?? one.user },
      { name: "When", value: one => one.time, view: one => ago(one.time) },
      {
        name: "Actions",
        class: "end",
        value: () => "",
        view: one =>
          button("Undo", () => roll_back(config, one.version - 1), /** @type {any} */ ({ kind: "plain", role: "admin", name: `Undo ${edits_of(one)}` })),
      },
    ]),
    (/** @type {Change} */ one) => one.version,
  );

export const settings = {
  title: () => "Settings",
  needs: () => [
    { name: "config", path: "cluster/config", every: 5 },
    ...(may("admin") ? [{ name: "changes", path: "cluster/config/history", every: 5 }] : []),
  ],
  view() {
    const data = /** @type {{ config?: { value?: Config, problem?: { status: number } }, changes?: { value?: { changes: Change[] } } }} */ (app.data);
    const config = data.config?.value;
    const changes = data.changes?.value?.changes ?? [];
    if (!config && data.config?.problem?.status === 404)
      return [title("Settings"), empty("No shared settings yet", "They appear when the nodes are upgraded.")];
    if (!config) return [title("Settings"), pending("config")];
    return [
      title("Settings"),
      card("For all nodes", values_table(config)),
      changes.length > 0 && card("Latest changes", changes_table(config, changes)),
    ];
  },
};
