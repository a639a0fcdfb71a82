// The time range of a page's charts. It is part of the address: ?range=1d, or ?from=TIME&to=TIME.
import { h } from "./view.js";
import { app } from "./state.js";
import { ask } from "./dialog.js";
import { invalid } from "./forms.js";
import { cluster_now } from "./network.js";

const MINUTE_MS = 60_000;
const SPAN_MS_MIN = 10_000;
const SPAN_MS_MAX = 43_200 * MINUTE_MS; // the nodes keep 30 days
/** `every` is the polling interval in seconds. */
const RANGES = [
  { id: "10m", name: "10 minutes", minutes: 10, every: 2 },
  { id: "1h", name: "1 hour", minutes: 60, every: 10 },
  { id: "1d", name: "1 day", minutes: 1440, every: 60 },
  { id: "7d", name: "7 days", minutes: 10_080, every: 300 },
  { id: "30d", name: "30 days", minutes: 43_200, every: 900 },
];

/** @param {number} ms */
const iso = ms => new Date(ms).toISOString().replace(/\.\d+/, "");

/** `id` is empty for a custom range. `query` is for the API. */
export function chosen_range() {
  const [from, to] = ["from", "to"].map(name => Date.parse(app.query.get(name)));
  if (to - from >= 1000)
    return { id: "", from, to, every: to > cluster_now() - MINUTE_MS ? 5 : 300, query: `from=${iso(from)}&to=${iso(to)}` };
  const { id, minutes, every } = RANGES.find(range => range.id === app.query.get("range")) ?? RANGES[1];
  const now = cluster_now();
  const begin = now - minutes * MINUTE_MS;
  return { id, from: begin, to: now, every, query: `from=${iso(begin)}` };
}

// Each range is an entry in the browser's history, so that Back undoes a zoom.
const go = (/** @type {string} */ query) => (location.hash = `${location.hash.split("?")[0] || "#/"}?${query}`);

/** @type {(from: number, to: number) => void} */
export function show_range(from, to) {
  const span = Math.min(SPAN_MS_MAX, Math.max(SPAN_MS_MIN, to - from));
  const end = Math.min(cluster_now(), (from + to + span) / 2);
  go(`from=${iso(end - span)}&to=${iso(end)}`);
}

/** A factor below 1 zooms in. @type {(factor: number, middle?: number) => void} */
export function zoom(factor, middle) {
  const { from, to } = chosen_range();
  const [at, half] = [middle ?? (from + to) / 2, ((to - from) * factor) / 2];
  show_range(at - half, at + half);
}

// Times are typed as text, since they are often copied from a log.

/** In the browser's time zone, as "2030-01-31 14:30:00". @param {number} ms */
export const local_text = ms => iso(ms - new Date(ms).getTimezoneOffset() * MINUTE_MS).slice(0, 19).replace("T", " ");

/** Parses a time into ms. Throws a validation error for `field` if the text is invalid. @type {(field: string, text: string) => number} */
export function typed_time(field, text) {
  const [, day, time = "00:00"] = text.trim().match(/^(\d{4}-\d\d-\d\d)(?:[ T]+(\S+))?$/) ?? [];
  const ms = day ? Date.parse(`${day}T${time}`) : NaN;
  if (Number.isNaN(ms)) throw invalid(field, "must be a date and time, such as 2030-01-31 14:30");
  // Date.parse() silently shifts a day or an hour that doesn't exist, such as 30 February.
  if (iso(Date.parse(day)).slice(0, 10) !== day) throw invalid(field, `contains an invalid date: ${day}`);
  const is_local = /^[\d:.]+$/.test(time) && !time.startsWith("24");
  if (is_local && local_text(ms).slice(11, 16) !== time.slice(0, 5)) throw invalid(field, `contains an invalid time: ${time} is skipped by a clock change on that date`);
  return ms;
}

function ask_range() {
  const { from, to } = chosen_range();
  ask({
    title: "Time range",
    label: "Apply",
    text: "Times are in your browser's time zone. You can also drag across a chart to select a range.",
    fields: [
      { name: "from", label: "From", value: local_text(from), required: true },
      { name: "to", label: "To", value: local_text(to), required: true },
    ],
    run: async (/** @type {{from: string, to: string}} */ typed) => {
      const [begin, end] = [typed_time("from", typed.from), typed_time("to", typed.to)];
      if (end - begin < 1000) throw invalid("to", "must be later than the start time");
      go(`from=${iso(begin)}&to=${iso(end)}`);
    },
  });
}

const SHORT_TIME = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", hour: "2-digit", minute: "2-digit" });

export function range_buttons() {
  const { id, from, to } = chosen_range();
  /** @type {(key: string, text: string, onclick: () => void, is_chosen?: boolean) => object} */
  const choice = (key, text, onclick, is_chosen) =>
    h("button", { type: "button", key, class: is_chosen ? "" : "plain", "aria-pressed": is_chosen?.toString(), onclick }, text);
  return h(
    "div",
    { class: "row ranges", key: "ranges", role: "group", "aria-label": "Time range" },
    RANGES.map(range => choice(range.id, range.name, () => go(`range=${range.id}`), range.id === id)),
    choice("free", id ? "Custom…" : SHORT_TIME.formatRange(from, to), ask_range, !id),
    !id && choice("out", "Zoom out", () => zoom(2)),
    h("span", { class: "soft small grow right middle" }, "Drag a chart to zoom. Keyboard: ← → to inspect, + − to zoom"),
  );
}
