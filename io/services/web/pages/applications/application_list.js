// The table of applications with their statistics (figures) and warnings (signs). The Overview shows the first few rows.
import { h } from "./view.js";
import { app } from "./state.js";
import { read, read_all } from "./api.js";
import { bytes, card, count, duration, icon, list, state, table } from "./ui.js";

/**
 * @typedef {Partial<Api.ActivityFigures>} Figures A figure is missing if it is unknown.
 * @typedef {{code: string, kind: string, text: string}} Sign
 * @typedef {Application & {figures: Figures, signs: Sign[]}} Row
 */

const ROWS_IN_OVERVIEW = 5;
const SCANNED_APPLICATIONS = 3; // only the largest applications, since a scan reads all keys
const SCANNED_KEYS_PER_SECOND = 5000;
const HUGE_KEY_BYTES = 1_048_576;
const HUGE_MESSAGE_BYTES = 524_288;
const MANY_CONNECTIONS = 100;
const IDLE_SECONDS = 10; // between two requests of a connection
const ERRORS_MIN = 5;
const ERROR_SHARE = 0.05;
const NEARLY_FULL = 0.9;

/** @type {<Name extends keyof ApplicationData>(name: Name) => ApplicationData[Name] | undefined} */
export const known = name => app.data[name]?.value;
/** @type {(name: string) => string} */
export const path_of = name => `applications/${encodeURIComponent(name)}`;
/** @type {(name: string) => object} */
export const application_link = name => h("a", { href: `#/${path_of(name)}` }, name);

/** @type {(every: number) => object} */
export const all_applications = every => ({ name: "applications", every, load: () => read_all("applications") });

/** The seconds between two scans of this many keys. @type {(keys: number) => number} */
export const scan_interval = keys => 10 + keys / SCANNED_KEYS_PER_SECOND;

/** @type {(every: number) => object[]} */
export function list_needs(every) {
  const all = known("applications");
  if (!all?.length) return [all_applications(every)];
  const large = all
    .filter(application => application.usage.bytes >= HUGE_KEY_BYTES)
    .sort((a, b) => b.usage.bytes - a.usage.bytes)
    .slice(0, SCANNED_APPLICATIONS);
  const names = large.map(application => application.name).sort();
  const keys = large.reduce((sum, application) => sum + application.usage.keys, 0);
  const scan_keys = async (/** @type {string} */ name) => /** @type {const} */ ([name, await read(`${path_of(name)}/keys`).catch(() => null)]);
  return [
    all_applications(every),
    { name: "activity", path: "activity", every: 3 },
    {
      name: "surveys",
      path: `${names}`,
      every: Math.max(every, scan_interval(keys)),
      load: async () => new Map(await Promise.all(names.map(scan_keys))),
    },
  ];
}

/** @type {(value: number) => string} */
export const number = value => value.toLocaleString("en", { maximumFractionDigits: value < 1 ? 2 : value < 100 ? 1 : 0 });
/** @type {(ms: number) => string} */
export const latency = ms => (ms < 10_000 ? `${number(ms)} ms` : duration(ms));

/**
 * The statistics that are known. If a node didn't respond, zeros are left out, since that node may have had requests.
 * @type {(figures: Figures | undefined, response: Api.Gathered | undefined) => Figures}
 */
export function certain(figures, response) {
  if (!response) return {};
  const all = figures ?? { requests_per_second: 0, errors: 0, work_percent: 0, connections: 0 };
  return response.missing_nodes.length ? Object.fromEntries(Object.entries(all).filter(([, value]) => value !== 0)) : all;
}

/** A warning that names the nodes whose data are missing from these responses. @type {(...responses: (Api.Gathered | undefined)[]) => unknown} */
export function missing_note(...responses) {
  const nodes = [...new Set(responses.flatMap(response => response?.missing_nodes ?? []))];
  return (
    nodes.length > 0 &&
    h(
      "div",
      { class: "note warning", key: "missing" },
      icon("warning"),
      h("span", {}, `${list(nodes)} did not respond, so request and client statistics are incomplete. A dash indicates an unknown value.`),
    )
  );
}

/** @type {(application: Application) => boolean} */
const is_nearly_full = ({ usage, eviction }) => eviction === "none" && usage.counted_bytes > NEARLY_FULL * (usage.limit_bytes ?? Infinity);

/** @type {(split: Api.LatencySplit) => string} */
export function split_text({ waiting_ms, disk_ms, replication_ms, execution_ms }) {
  const parts = Object.entries({ waiting: waiting_ms, disk: disk_ms, replication: replication_ms, execution: execution_ms });
  return `${latency(waiting_ms + disk_ms + replication_ms + execution_ms)} on average: ${parts.map(([name, ms]) => `${latency(ms)} ${name}`).join(", ")}`;
}

/** The warnings for an application. @type {(application: Application, figures: Figures, key_scan?: ?Api.KeySurvey) => Sign[]} */
export function signs_of(application, { requests = 0, requests_per_second = 0, errors = 0, slow = 0, largest_bytes = 0, connections = 0 }, key_scan) {
  const key_bytes = key_scan?.largest[0]?.bytes ?? 0;
  const is_leaking = connections >= MANY_CONNECTIONS && requests_per_second < connections / IDLE_SECONDS;
  return [
    is_nearly_full(application) && ["full", "critical", `${Math.round((100 * application.usage.counted_bytes) / Number(application.usage.limit_bytes))} % of quota used`],
    errors >= ERRORS_MIN && errors >= ERROR_SHARE * requests && ["errors", "critical", `${count(errors, "request")} failed`],
    slow > 0 && ["slow", "warning", count(slow, "slow or large command")],
    key_bytes >= HUGE_KEY_BYTES
      ? ["key", "warning", `large key (${bytes(key_bytes)})`]
      : largest_bytes >= HUGE_MESSAGE_BYTES && ["message", "warning", `large request or response (${bytes(largest_bytes)})`],
    is_leaking && ["connections", "warning", `${count(connections, "connection")}, mostly idle`],
  ].flatMap(sign => (sign ? [{ code: sign[0], kind: sign[1], text: sign[2] }] : []));
}

/** @type {{sources: readonly unknown[], rows: Row[]}} */
let latest = { sources: [], rows: [] };
/** Applications with warnings come first, then the busiest. The array is cached, since table() sorts each new array again. */
export function application_rows() {
  const sources = /** @type {const} */ ([known("applications"), known("activity"), known("surveys")]);
  if (sources.every((source, at) => source === latest.sources[at])) return latest.rows;
  const [all = [], activity, key_scans] = sources;
  const active = new Map(activity?.items.map(row => [row.name, row]));
  /** @type {Row[]} */
  const rows = all.map(application => {
    const figures = certain(active.get(application.name), activity);
    return { ...application, figures, signs: signs_of(application, figures, key_scans?.get(application.name)) };
  });
  rows.sort((a, b) => b.signs.length - a.signs.length || (b.figures.work_percent ?? 0) - (a.figures.work_percent ?? 0));
  latest = { sources, rows };
  return rows;
}

/** @type {(application: Application) => unknown} */
export function memory_of(application) {
  const { bytes: all, counted_bytes, limit_bytes } = application.usage;
  if (!limit_bytes) return bytes(all);
  return [
    `${bytes(counted_bytes)} of ${bytes(limit_bytes)}`,
    all > counted_bytes && ` + ${bytes(all - counted_bytes)}`,
    h("progress", { class: is_nearly_full(application) ? "after critical" : "after", max: limit_bytes, value: counted_bytes, "aria-hidden": "true" }),
  ];
}

/** @type {(application: Application) => unknown} */
export const badges_of = application =>
  [application.redis && "Redis", application.etcd && "etcd", application.hosts.length > 0 && "login", application.eviction !== "none" && "eviction", !application.adopted && "not adopted"].map(
    word => word && [" ", h("span", { class: "badge" }, word)],
  );

/** @type {(name: string, member: keyof Figures, text: (value: number) => string, more: object) => Column<Row>} */
const figure_column = (name, member, text, more) => ({
  name,
  starts_down: true,
  value: row => row.figures[member] ?? -1,
  view: ({ figures }) => (figures[member] == null ? "–" : text(figures[member])),
  ...more,
});
const signs_view = (/** @type {Row} */ { signs }) => signs.map(({ kind, text }) => [state(kind, text), " "]);
/** @type {Column<Row>[]} */
export const COLUMNS = [
  {
    name: "Application",
    value: row => [row.name, ...row.hosts.map(login => login.host)].join(" "),
    view: row => [application_link(row.name), badges_of(row), h("div", { class: "signs small" }, signs_view(row))],
  },
  figure_column("Requests", "requests_per_second", value => `${number(value)} /s`, { class: "end tight", width: "10%" }),
  figure_column("Load share", "work_percent", value => `${Math.round(value)} %`, { class: "end middle", width: "9%" }),
  figure_column("Errors", "errors", number, { class: "end middle", width: "9%" }),
  figure_column("Latency p99", "latency_p99_ms", latency, { class: "end wide", width: "11%" }),
  figure_column("Connections", "connections", number, { class: "end middle", width: "116px" }),
  { name: "Memory", class: "end middle", width: "240px", starts_down: true, value: row => row.usage.bytes, view: memory_of },
];

/** Rounded up to minutes, since the window's length varies by a few seconds. @type {(activity: Api.ActivitySummary | Api.ApplicationActivity) => string} */
export const window_text = ({ window_seconds }) => `last ${count(Math.ceil(window_seconds / 60), "minute").replace(/^1 /, "")}`;

/** The period that the statistics cover. */
export function period_text() {
  const activity = known("activity");
  return activity ? window_text(activity) : app.data.activity?.problem && "no metrics reported by the nodes";
}

/** For the Overview. Nothing if there are no applications. */
export function application_card() {
  const rows = application_rows();
  if (rows.length === 0) return null;
  const unusual = rows.filter(row => row.signs.length > 0).length;
  return card(
    "Applications",
    [missing_note(known("activity")), table("busiest applications", rows.slice(0, ROWS_IN_OVERVIEW), COLUMNS, row => row.name)],
    h("span", { class: "soft small" }, unusual > 0 && `${count(unusual, "needs", "need")} attention · `, period_text()),
    h("a", { href: "#/applications" }, rows.length > ROWS_IN_OVERVIEW ? `View all ${number(rows.length)}` : "View all"),
  );
}
