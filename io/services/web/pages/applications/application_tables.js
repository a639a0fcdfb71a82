// The tables of one application's activity: errors, clients, slow commands, keys and commands.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { known, latency, number } from "./application_list.js";
import { grouped } from "./network.js";
import { ago, bytes, card, count, duration, pending, search, table, under } from "./ui.js";

/** @typedef {Api.ClientSource & ReturnType<typeof clients_at>} Source */

const ROWS_SHOWN = 8;
const KINDS_SHOWN = 3;
const COMMAND_CHARACTERS_MAX = 120;

const opened = new Set(); // the tables that show all their rows
/** @type {(id: string, text: string) => object} */
function toggle(id, text) {
  const onclick = () => {
    if (!opened.delete(id)) opened.add(id);
    update();
  };
  return h("button", { type: "button", class: "plain", "aria-expanded": `${opened.has(id)}`, onclick }, text);
}

/** @type {(text: string) => object} */
const remark = text => h("p", { class: "body soft", key: "remark" }, text);
/** @type {(name: string) => unknown} */
const loading = name => pending(name) && h("div", { class: "body", key: "loading" }, pending(name));

/**
 * A card with the first rows of a table, and all of them on request. `name` is the entry of `app.data` that the rows come from.
 * @type {<Row>(title: string, name: keyof ApplicationData, items: Row[] | undefined, columns: Column<Row>[], texts: {none: string, note?: unknown}) => object}
 */
function table_card(title, name, items, columns, { none, note }) {
  const rows = (items ?? []).map((row, at) => ({ ...row, id: at }));
  const id = title.toLowerCase();
  return card(
    title,
    loading(name) ?? (rows.length ? table(id, opened.has(id) ? rows : rows.slice(0, ROWS_SHOWN), columns) : remark(none)),
    note && h("span", { class: "soft small" }, note),
    rows.length > ROWS_SHOWN && toggle(id, `Show all ${rows.length}`),
  );
}

/** @type {<Member extends string>(name: string, member: Member, text: (value: number) => string, classes?: string, width?: string) => Column<Record<Member, ?number>>} */
const figure = (name, member, text, classes = "tight", width = "112px") => ({
  name,
  class: `end ${classes}`,
  width,
  starts_down: true,
  value: row => row[member] ?? -1,
  view: row => (row[member] == null ? "–" : text(row[member])),
});
const seconds = (/** @type {number} */ value) => (value ? duration(value * 1000) : "0 s");

// Errors.

/** @type {(row: Api.RecentError) => string} */
export const error_reason = row => [row.reason, row.unverified && "the client may be a stranger"].filter(Boolean).join("; ");
/** @type {Column<Api.RecentError>[]} */
const ERROR_COLUMNS = [
  { name: "Error", value: row => row.code, view: row => [h("code", {}, row.code), " ", error_reason(row), under([row.command, ` from ${row.address}, `, ago(row.last_at)])] },
  { name: "Command", class: "middle", width: "18%", value: row => row.command, view: row => h("code", {}, row.command) },
  { name: "Client", class: "wide", width: "16%", value: row => row.address || null },
  { name: "Last", class: "middle", width: "112px", value: row => row.last_at, view: row => ago(row.last_at) },
  figure("Count", "count", number, "tight", "92px"),
];
export const error_card = () => table_card("Errors", "errors", known("errors")?.items, ERROR_COLUMNS, { none: "No errors recorded.", note: "last 24 hours" });

// Clients.

/** "[::1]:5000" and "10.0.0.7:5000" have a port, "::1" has none. @type {(address: string) => string} */
const without_port = address => address.replace(/^\[(.*)\](:\d+)?$|^([^:]*):\d+$/, "$1$3");

/** The most frequent texts, with how often each occurs. @type {(texts: string[]) => string} */
function most_frequent(texts) {
  const groups = [...grouped(texts.filter(Boolean), text => text).values()].sort((a, b) => b.length - a.length);
  const first = groups.slice(0, KINDS_SHOWN).map(same => (same.length > 1 ? `${number(same.length)} × ${same[0]}` : same[0]));
  return [...first, ...(groups.length > KINDS_SHOWN ? ["…"] : [])].join(", ");
}

const kind_of = (/** @type {Api.ConnectedClient} */ client) => client.name || client.library;

/** What the listed connections from one address have in common. @param {string} address */
export function clients_at(address) {
  const clients = (known("clients")?.items ?? []).filter(client => without_port(client.address) === without_port(address));
  return {
    kinds: most_frequent(clients.map(kind_of)),
    commands: most_frequent(clients.map(client => client.last_command)),
    idle_seconds: clients.map(client => client.idle_seconds).sort((a, b) => a - b)[clients.length >> 1],
    age_seconds: clients[0]?.age_seconds,
  };
}

/** @type {(total: number) => Column<Source>[]} */
const source_columns = total => [
  { name: "Address", width: "20%", value: row => row.address, view: row => [row.address, under(row.kinds)] },
  {
    name: "Connections",
    width: "160px",
    starts_down: true,
    value: row => row.connections,
    view: row => [h("progress", { max: total, value: row.connections, "aria-hidden": "true" }), number(row.connections)],
  },
  { name: "Names or libraries", class: "middle", value: row => row.kinds || null },
  { name: "Last commands", class: "wide", value: row => row.commands || null },
  figure("Median idle", "idle_seconds", seconds, "middle", "124px"),
  figure("Oldest", "age_seconds", seconds, "wide"),
];
/** @type {Column<Api.ConnectedClient>[]} */
const CONNECTION_COLUMNS = [
  { name: "Client", value: row => row.address, view: row => [row.address, under(`${kind_of(row)} ${row.last_command}`)] },
  { name: "Name or library", class: "middle", value: row => kind_of(row) || null },
  { name: "Node", class: "wide", width: "12%", value: row => row.node },
  { name: "Protocol", class: "wide", width: "100px", value: row => row.protocol },
  { name: "Last command", class: "middle", width: "14%", value: row => row.last_command || null },
  figure("Requests", "requests", number, "wide"),
  figure("Idle", "idle_seconds", seconds),
  figure("Age", "age_seconds", seconds, "middle"),
];

/** @type {WeakMap<object, Source[]>} */
const source_rows = new WeakMap(); // by response, since a page is drawn far more often than it loads

export function client_card() {
  const clients = known("clients");
  if (!clients?.total)
    return card("Clients", loading("clients") ?? remark(`No clients are connected${clients?.missing_nodes.length ? " to the nodes that responded" : ""}.`));
  if (!source_rows.has(clients))
    source_rows.set(clients, clients.sources.map(source => ({ ...source, ...clients_at(source.address) })));
  const is_open = opened.has("connections");
  const is_cut = clients.items.length < clients.total;
  return card(
    "Clients",
    is_open
      ? table("connections", clients.items, CONNECTION_COLUMNS)
      : table("client addresses", source_rows.get(clients), source_columns(clients.total), row => row.address),
    h("span", { class: "soft small" }, count(clients.total, "connection"), is_cut && `, showing details for the oldest ${number(clients.items.length)}`),
    is_open && search("connections", "connections"),
    toggle("connections", "All connections"),
  );
}

// Commands.

/** @type {(slow: Api.SlowCommand) => string} */
const command_line = slow => [slow.command, ...(slow.arguments ?? [])].join(" ");
/** @type {(slow: Api.SlowCommand) => unknown} */
export function command_text(slow) {
  const line = command_line(slow);
  const text = line.length > COMMAND_CHARACTERS_MAX ? `${line.slice(0, COMMAND_CHARACTERS_MAX)}…` : line;
  return [h("code", { title: line }, h("bdi", {}, text)), !slow.arguments && h("span", { class: "soft" }, " (arguments hidden)")];
}

/** @type {Column<Api.SlowCommand>[]} */
const SLOW_COLUMNS = [
  { name: "Command", value: command_line, view: row => [command_text(row), under([ago(row.time), ` from ${row.address}`])] },
  { name: "Client", class: "wide", width: "20%", value: row => `${row.address} ${row.client_name}` },
  { name: "When", class: "middle", width: "112px", value: row => row.time, view: row => ago(row.time) },
  figure("Size", "bytes", bytes, "middle"),
  figure("CPU (est.)", "work_ms", latency, "wide"),
  figure("Duration", "duration_ms", latency),
];
export const slow_card = () => table_card("Slow commands", "slow", known("slow")?.items, SLOW_COLUMNS, { none: "No slow commands recorded." });

// Commands that wait by design, or that need no keys, aren't timed.
const mean_of = (/** @type {Api.CommandActivity} */ { total_ms, calls }) => (total_ms ? latency(total_ms / calls) : "–");
/** @type {Column<Api.CommandActivity>[]} */
const COMMAND_COLUMNS = [
  { name: "Command", value: row => row.command, view: row => [h("code", {}, row.command), row.protocol !== "redis" && ` (${row.protocol})`] },
  figure("Calls", "calls", number),
  figure("Errors", "errors", number, "tight", "92px"),
  { name: "Mean", class: "end middle", width: "112px", value: row => row.total_ms / row.calls, view: mean_of },
];
export const command_card = () =>
  table_card("Commands", "application_activity", known("application_activity")?.commands, COMMAND_COLUMNS, { none: "No commands recorded.", note: "since each node started" });

// Keys.

// A name that contains an escape, or that may have been truncated, isn't the key's real name, so it gets no link.
const LINKABLE = /^(?!\.\.?$)[^\\]{1,100}$/;
/** @type {(row: Api.SizedKey | Api.BusyKey) => unknown} */
export function key_name({ namespace, key }) {
  if (key == null) return h("span", { class: "soft", title: "You don't have permission to read this namespace." }, "(name hidden)");
  const text = h("code", { title: key }, h("bdi", {}, key));
  return LINKABLE.test(key) ? h("a", { href: `#/state/${encodeURIComponent(namespace)}/${encodeURIComponent(key)}` }, text) : text;
}

/** @type {Column<Api.SizedKey | Api.BusyKey>} */
const KEY = {
  name: "Key",
  value: row => row.key,
  view: row => [key_name(row), row.namespace !== app.id && h("span", { class: "soft" }, ` in ${row.namespace}`)],
};
/** @type {Column<Api.SizedKey>} */
const TYPE = { name: "Type", class: "middle", width: "88px", value: row => row.type };

export function key_cards() {
  const key_scan = known("survey");
  const note = key_scan && key_scan.examined < key_scan.keys && `scanned ${number(key_scan.examined)} of ${count(key_scan.keys, "key")}`;
  const activity = known("application_activity");
  return [
    table_card("Largest keys", "survey", key_scan?.largest, [KEY, TYPE, figure("Size", "bytes", bytes)], { none: "This application has no keys.", note }),
    table_card("Busiest keys", "application_activity", activity?.busiest_keys, [KEY, figure("Requests", "requests", number)], {
      none: activity?.keys_hidden ? "You don't have permission to read this application's keys." : "No key accesses were sampled in the last few minutes.",
      note: "estimated",
    }),
    table_card("Queues", "survey", key_scan?.queues, [KEY, TYPE, figure("Length", "length", number)], {
      none: "No lists, sorted sets or streams found.",
      note,
    }),
  ];
}
