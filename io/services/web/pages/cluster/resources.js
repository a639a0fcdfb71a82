// The resources of each node: memory use against its limit, free disk space and uptime.
import { h } from "./view.js";
import { app } from "./state.js";
import { read } from "./api.js";
import { bytes, card, duration, pending, state, table, under } from "./ui.js";

/** @typedef {Api.NodeResponse["report"]} Report */
/** @typedef {Api.Node & { report?: Report }} Row */

const MEMORY_WARNING = 0.9; // as for the finding memory_full

/** The ids of the healthy nodes. A node that is down has no report. @type {() => string[]} */
const reporting = () => (app.data.status?.value?.nodes ?? []).filter((/** @type {Api.Node} */ node) => node.healthy).map((/** @type {Api.Node} */ node) => node.id);

export function resource_need() {
  const ids = reporting();
  const report_of = async (/** @type {string} */ id) => /** @type {const} */ ([id, (await read(`cluster/nodes/${encodeURIComponent(id)}`)).report]);
  return { name: "resources", path: `resources ${ids}`, every: 5, load: async () => new Map(await Promise.all(ids.map(report_of))) };
}

/** @type {(report?: Report) => number | undefined} */
const memory_used = report => report?.memory && Object.values(report.memory.pools).map(Number).reduce((sum, size) => sum + size, 0);

/** @type {(report?: Report) => unknown} */
function memory_of(report) {
  const used = memory_used(report);
  if (!report || used == null) return null;
  const text = `${bytes(used)} of ${bytes(report.memory_bytes)}`;
  return used > MEMORY_WARNING * (report.memory_bytes ?? Infinity) ? state("warning", text) : text;
}

/** @type {(report?: Report) => string | null} */
const disk_of = report => (report?.disk_free_bytes == null ? null : `${bytes(report.disk_free_bytes)} of ${bytes(report.disk_size_bytes)}`);
/** @type {(report?: Report) => string | null} */
const uptime_of = report => (report?.uptime_seconds == null ? null : duration(Math.max(report.uptime_seconds, 1) * 1000));

/** For the page of one node, which has a card of its own about memory. @type {(report?: Report) => unknown[][]} */
export const resource_facts = report => [
  ["Uptime", uptime_of(report)],
  ["Free disk space", disk_of(report)],
];

/** @type {Column<Row>[]} */
const COLUMNS = [
  { name: "Node", width: "20%", value: row => row.id, view: row => [row.id, row.report && under(`up ${uptime_of(row.report) ?? "–"} · ${row.version}`)] },
  {
    name: "Memory",
    value: row => memory_used(row.report),
    view: row => [memory_of(row.report) ?? "–", disk_of(row.report) && under(`${bytes(row.report?.disk_free_bytes)} disk free`)],
  },
  { name: "Free disk space", class: "middle", value: row => row.report?.disk_free_bytes, view: row => disk_of(row.report) ?? "–" },
  { name: "Uptime", class: "middle end", width: "12%", value: row => row.report?.uptime_seconds, view: row => uptime_of(row.report) ?? "–" },
  ];

/** @type {(status: With<Api.ClusterStatus, "nodes">) => unknown} */
function quota_note({ state_bytes, state_quota_bytes, configured_quota_bytes }) {
  if (!configured_quota_bytes) return null;
  const text = `Memory limits the quota to ${bytes(state_quota_bytes)} (${bytes(configured_quota_bytes)} configured); ${bytes(state_bytes)} in use.`;
  return h("div", { class: "body" }, text);
}

/** @type {(status: With<Api.ClusterStatus, "nodes">) => unknown} */
export function resource_card(status) {
  const reports = app.data.resources?.value;
  if (!reports) return card("Resources", h("div", { class: "body" }, pending("resources")));
  const rows = status.nodes.map(node => ({ ...node, report: node.healthy ? reports.get(node.id) : undefined }));
  return card("Resources", [table("resources", rows, COLUMNS), quota_note(status)]);
}
