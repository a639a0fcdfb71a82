// What the cluster reports by itself: events and measurements over WebSockets, and changes of keys. While these are open,
// the pages poll less. Without them everything works, only slower.
import { app, update } from "./state.js";
import { base, contact, refresh } from "./api.js";
import { mark_changed } from "./lists.js";
import { policies_of } from "./network.js";
import { expire } from "./poll.js";

const RETRY_MS = 1000;
const RETRY_MS_MAX = 30_000;
const SILENT_MS = 3500; // measurements come every second
const SAMPLES_KEPT = 60;
const PATHS_MAX = 2000; // each costs the node and the browser a message every second
const OPEN = 1; // readyState of a WebSocket and of an EventSource

// What may have changed, by the type of the event.
const CHANGES = {
  site: ["sites", "site", "summary", "worst", "alarms"],
  path: ["paths", "policies", "summary", "worst", "alarms", "switches"],
  policy: ["policies", "paths", "summary", "alarms", "switches"],
  node: ["status"],
  leader: ["status", "history"],
  audit: ["audit", "users", "tokens", "sessions"],
};
const REPORTED = new Set(Object.values(CHANGES).flat());
const KEYS = ["keys", "key"];

const rounds = new Map(); // by path
// Round trips of the last minute in ms, the latest last; null without an answer.
export const latest = path_id => rounds.get(path_id)?.values ?? [];

const mark_all_changed = () => ["sites", "paths", "policies"].forEach(name => mark_changed(name));

// Tells the long lists what to load again.
function mark_lists(type, data) {
  if (type === "reset") mark_all_changed();
  if (type === "path") {
    mark_changed("paths", data.id);
    for (const { id } of policies_of(data)) mark_changed("policies", id);
  }
  if (type !== "site" && type !== "policy") return;
  if (data.action === "join" || data.action === "revoke") mark_changed("site-agents");
  else if (!data.action.endsWith("invite")) mark_changed(type === "site" ? "sites" : "policies", data.id);
  // No event names the paths that begin or end with a policy, a line or a tag.
  if (["create", "update", "delete"].includes(data.action)) mark_changed("paths");
}

function heard_event({ type, data }) {
  mark_lists(type, data);
  expire(...(type === "reset" ? REPORTED : (CHANGES[type] ?? [])));
}

function heard_measurement({ type, path_id, metrics }) {
  const now = Date.now();
  if (type === "path") {
    const round = rounds.get(path_id) ?? { values: [] };
    round.at = now;
    round.values.push(metrics.latency_ms);
    if (round.values.length > SAMPLES_KEPT) round.values.shift();
    rounds.set(path_id, round);
    if (rounds.size > PATHS_MAX) give_up_measurements();
    return;
  }
  if (type !== "cluster") return;
  for (const [id, { at }] of rounds) if (now - at > SILENT_MS) rounds.delete(id);
  const { value, problem } = app.data.status ?? {};
  if (value && !problem) contact.at = now;
  const is_same =
    value?.leader === metrics.leader &&
    value.term === metrics.term &&
    value.failure_tolerance === metrics.failure_tolerance &&
    value.nodes?.filter(node => node.healthy && node.role !== "replica").length === metrics.nodes_healthy;
  if (!is_same) expire("status");
  update();
}

const feed = (path, heard) => ({ path, heard, socket: null, heard_at: 0, wait: RETRY_MS, next: 0 });
const events = feed("ws/events", heard_event);
const measurements = feed("ws/metrics", heard_measurement);
const feeds = [events, measurements];

// Until the dashboard is loaded again. The pages then have no sparklines, and the status is polled.
function give_up_measurements() {
  close(measurements);
  feeds.pop();
  rounds.clear();
  REPORTED.delete("status");
  note();
}

function open(one) {
  const url = new URL(one.path, base);
  url.protocol = url.protocol.replace("http", "ws");
  let socket;
  one.next = Date.now() + one.wait;
  try {
    socket = new WebSocket(url);
  } catch {
    return; // a browser that forbids it
  }
  Object.assign(one, { socket, heard_at: Date.now() });
  socket.onopen = () => {
    if (one !== events || one.socket !== socket) return;
    one.wait = RETRY_MS;
    // Nobody knows what happened before.
    mark_all_changed();
    expire(...REPORTED);
  };
  socket.onmessage = ({ data }) => {
    if (one.socket !== socket) return;
    Object.assign(one, { heard_at: Date.now(), wait: RETRY_MS });
    one.heard(JSON.parse(data));
  };
  socket.onclose = ({ code }) => {
    if (one.socket !== socket) return;
    Object.assign(one, { socket: null, next: Date.now() + one.wait, wait: Math.min(one.wait * 2, RETRY_MS_MAX) });
    note();
    // The node may be down: look at once.
    expire("status");
    if (code === 1008) refresh().catch(() => {}); // the session has ended, or the user has another role
  };
}

function close(one) {
  const { socket } = one;
  one.socket = null;
  socket?.close();
}

// The namespace that the page shows. The browser connects again by itself, unless a node refuses.
const watch = { namespace: "", source: null, next: 0 };
function watch_keys(namespace) {
  const is_closed = watch.source?.readyState === EventSource.CLOSED;
  if (watch.namespace === namespace && !(is_closed && Date.now() >= watch.next)) return;
  watch.source?.close();
  Object.assign(watch, { namespace, source: null, next: Date.now() + RETRY_MS_MAX });
  if (!namespace) return;
  watch.source = new EventSource(new URL(`state/${encodeURIComponent(namespace)}/watch`, base));
  for (const type of ["put", "delete", "compacted"]) watch.source.addEventListener(type, () => expire(...KEYS));
}

// Tells the loop that polls what it may leave to the cluster.
function note() {
  const is_live = feeds.every(({ socket }) => socket?.readyState === OPEN);
  const is_watched = watch.source?.readyState === OPEN;
  app.reported = new Set([...(is_live ? REPORTED : []), ...(is_watched ? KEYS : [])]);
}

// Opens what is missing and closes what nobody needs. Call it every second.
export function keep_open(is_wanted) {
  const now = Date.now();
  // A node that has lost its power doesn't close connections.
  const is_silent = measurements.socket && now - measurements.heard_at > SILENT_MS;
  for (const one of feeds) {
    if (!is_wanted || is_silent) close(one);
    if (is_wanted && !one.socket && now >= one.next) open(one);
  }
  watch_keys(is_wanted && app.page === "state" ? app.id.split("/")[0] : "");
  note();
}
