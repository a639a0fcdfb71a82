// The Activity tab of an application: its warnings, statistics and charts.
import { h } from "./view.js";
import { app } from "./state.js";
import { client_card, clients_at, command_card, command_text, error_card, error_reason, key_cards, key_name, slow_card } from "./application_tables.js";
import { certain, known, latency, memory_of, missing_note, number, path_of, signs_of, scan_interval, split_text, window_text } from "./application_list.js";
import { plot_view } from "./plot.js";
import { chosen_range } from "./range.js";
import { bytes, card, count, icon, pending, sentence } from "./ui.js";

/** @typedef {import("./application_list.js").Figures} Figures */

const BUCKETS_MIN = 30; // the minimum number of time buckets in a chart

export const activity_needs = () => [
  { name: "errors", path: `activity/errors?application=${encodeURIComponent(app.id)}`, every: 5, of: app.id },
  ...(/** @type {[string, string, number][]} */ ([
    ["application_activity", "activity", 2],
    ["clients", "clients?limit=1000", 5],
    ["slow", "slow", 5],
    ["survey", "keys", scan_interval(known("application")?.usage.keys ?? 0)],
  ]).map(([name, part, every]) => ({ name, path: `${path_of(app.id)}/${part}`, every, of: app.id }))),
];

/** @type {<Row>(rows: Row[] | undefined, member: NumberField<Row>) => Row | undefined} */
const highest = (rows, member) => rows?.reduce((best, row) => (row[member] > best[member] ? row : best), rows[0]);

/** By a warning's code: explains the cause, if the loaded data show it. @type {Record<string, (application: Application, activity?: Api.ApplicationActivity) => unknown>} */
const CAUSES = {
  full: application => `Writes are rejected once usage reaches ${bytes(application.usage.limit_bytes)}. Delete keys or increase the quota.`,
  errors() {
    const last = known("errors")?.items.find(error => !error.unverified);
    return last && ["The latest error is ", h("code", {}, last.code), " from ", h("code", {}, last.command), last.reason && `: ${error_reason(last)}`, "."];
  },
  slow(_, activity) {
    const worst = highest(known("slow")?.items.slice(0, activity?.recent.slow), "work_ms");
    return worst && [command_text(worst), ` from ${worst.address}${worst.client_name && ` (${worst.client_name})`} took ${latency(worst.duration_ms)}.`];
  },
  key() {
    const key = known("survey")?.largest[0];
    return key && ["The largest key is the ", key.type, " ", key_name(key), key.length != null && ` with ${count(key.length, "element")}`, ` in ${key.namespace}.`];
  },
  message() {
    const worst = highest(known("slow")?.items, "bytes");
    return worst && [command_text(worst), ` transferred ${bytes(worst.bytes)}.`];
  },
  connections() {
    const source = known("clients")?.sources[0];
    if (!source) return null;
    const { kinds } = clients_at(source.address);
    return `${number(source.connections)} of them are from ${source.address}${kinds && ` (${kinds})`}. That client may be leaking connections.`;
  },
};

/** @type {(application: Application, activity: Api.ApplicationActivity | undefined, figures: Figures) => unknown} */
const sign_notes = (application, activity, figures) =>
  signs_of(application, figures, known("survey")).map(({ code, kind, text }) =>
    h(
      "div",
      { class: `note sign ${kind}`, key: `sign ${code}` },
      icon(kind),
      h("span", {}, h("b", {}, `${sentence(text)}. `), CAUSES[code](application, activity)),
    ),
  );

/** @type {(application: Application, activity: Api.ApplicationActivity | undefined, figures: Figures) => unknown} */
function figure_card(application, activity, figures) {
  /** @type {(member: keyof Figures, text?: (value: number) => string) => string} */
  const formatted = (member, text = number) => (figures[member] == null ? "–" : text(figures[member]));
  const reads = (figures.hits ?? 0) + (figures.misses ?? 0);
  const pairs = [
    ["Requests", formatted("requests_per_second", value => `${number(value)} /s`)],
    ["Errors", formatted("errors")],
    ["Latency p99", formatted("latency_p99_ms", latency)],
    ["Share of load", formatted("work_percent", value => `${Math.round(value)} %`)],
    ["Connections", formatted("connections")],
    ["Hit rate", reads ? `${number((100 * (figures.hits ?? 0)) / reads)} %` : "–"],
    ["Evictions", formatted("evictions")],
    [`Memory (${count(application.usage.keys, "key")})`, memory_of(application)],
  ];
  return card(
    activity ? sentence(window_text(activity)) : "Now",
    h("dl", { class: "body figures" }, pairs.map(([name, value]) => h("div", {}, h("dt", { class: "soft small" }, name), h("dd", {}, value)))),
    activity?.latency && h("span", { class: "soft small" }, `Requests take ${split_text(activity.latency)}`),
  );
}

/** @type {(application: Application, activity: Api.ApplicationActivity) => unknown} */
function charts(application, activity) {
  const step = activity.bucket_seconds * 1000;
  const range = chosen_range();
  const all = activity.buckets.map(bucket => ({ ...certain(bucket, activity), at: Date.parse(bucket.time) }));
  // A node loses its statistics when it stops, so nothing is known of the time before the first request or connection.
  const first = all.findIndex(bucket => bucket.requests || bucket.connections);
  if (first < 0) return h("p", { class: "soft", key: "idle" }, "No requests or connections recorded in the last 15 minutes.");
  const zoomed = range.id ? [] : all.filter(({ at }) => at + step > range.from && at < range.to);
  const buckets = zoomed.length > 0 ? zoomed : all.slice(Math.max(0, Math.min(first, all.length - BUCKETS_MIN)));
  /** @type {(title: string, unit: string, members: {[Member in keyof Figures]: string}, gap?: string) => object} */
  const chart = (title, unit, members, gap = "unknown") => {
    const series = Object.entries(members).map(([member, name]) => ({
      name,
      values: buckets.map(bucket => (bucket.at < all[first].at ? undefined : value_of(bucket, /** @type {keyof Figures} */ (member)))),
    }));
    return card(title, plot_view({ title, unit, step, series, gap, times: buckets.map(({ at }) => at), marks: [] }));
  };
  const has_reads = all.some(bucket => bucket.hits || bucket.misses || bucket.evictions) || application.eviction !== "none";
  return [
    zoomed.length > 0 && h("p", { key: "whole" }, h("a", { href: `#/${path_of(application.name)}` }, "Show the last 15 minutes")),
    h(
      "div",
      { class: "columns even charts", key: "charts" },
      chart("Requests", "/s", { requests: "all", errors: "errors" }),
      chart("Latency", "ms", { latency_p50_ms: "median", latency_p99_ms: "p99" }, "no requests"),
      chart("Connections", "", { connections: "" }),
      has_reads && chart("Hits and evictions", "/s", { hits: "hits", misses: "misses", evictions: "evictions" }),
    ),
  ];

  /** Converts counts to rates. The last bucket is shorter, so a bucket's duration is derived from its request rate. @type {(bucket: Figures, member: keyof Figures) => number | undefined} */
  function value_of(bucket, member) {
    const value = bucket[member] ?? undefined;
    if (value === undefined || member === "connections" || member.startsWith("latency")) return value;
    return value * (bucket.requests ? Number(bucket.requests_per_second) / bucket.requests : 1000 / step);
  }
}

/** @type {(application: Application) => unknown} */
export function activity_view(application) {
  const activity = known("application_activity");
  const figures = certain(activity?.recent, activity);
  return [
    sign_notes(application, activity, figures),
    missing_note(activity, known("clients"), known("slow")),
    figure_card(application, activity, figures),
    pending("application_activity") ?? (activity && charts(application, activity)),
    error_card(),
    client_card(),
    slow_card(),
    h("div", { class: "columns", key: "keys" }, key_cards(), command_card()),
  ];
}
