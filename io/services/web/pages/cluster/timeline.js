// Who led when.
import { h } from "./view.js";
import { app } from "./state.js";
import { ask_nodes, who_answers } from "./api.js";
import { duration, list, ticks, time_of } from "./ui.js";

const SAMPLE_SLACK_MS = 60_000; // older samples are a minute apart

// What a time axis shows: at most a day, or `most` ms, and less for a young cluster.
export function window_of(changes, most = 86_400_000) {
  const age = Date.now() - Date.parse(changes.at(-1)?.time ?? Date.now());
  const windows = [1, 2, 5, 10, 20, 40, 60, 120, 240, 480, 960, 1440].map(minutes => minutes * 60_000);
  return Math.min(most, windows.find(window_ms => window_ms > age) ?? most);
}

// How long there was no leader before this change; null: unknown. A leader that had just been started couldn't know. Then this is
// an upper bound: the cluster's estimate, or the time since a node last measured that there was a leader (ask_nodes).
export function pause_of(change, measured = new Map()) {
  if (!change.estimated) return change.leaderless_ms ?? null;
  const at = Date.parse(change.time);
  let pause = change.leaderless_ms;
  for (const { samples, step_seconds } of measured.values()) {
    const led = samples.findLast(sample => sample.max_pause_ms === 0 && Date.parse(sample.at) + step_seconds * 1000 <= at);
    if (led) pause = Math.min(pause, at - Date.parse(led.at));
  }
  return pause;
}

// What a page polls to tell the periods in which no node was running.
export const pauses_need = window_ms => ({
  name: "pauses",
  path: `pauses ${window_ms} ${who_answers()}`,
  every: window_ms > 3_600_000 ? 60 : 10,
  load: () => ask_nodes(`metrics/timeseries?points=500&from=${new Date(Date.now() - window_ms).toISOString()}`),
});

// True if a node was running at this time.
const is_measured = (measured, time) =>
  [...measured.values()].some(({ samples, step_seconds }) =>
    samples.some(({ at }) => Date.parse(at) <= time && time < Date.parse(at) + step_seconds * 1000),
  );

// The periods [from, until] in which no node has measured anything, between the first measurement and the last.
function unmeasured(measured) {
  // A node that doesn't respond now may have been the only one that ran.
  if (app.data.status?.value?.nodes?.some(node => node.voter && !measured.has(node.id))) return [];
  const spans = [...measured.values()]
    .flatMap(({ samples, step_seconds }) => samples.map(({ at }) => [Date.parse(at), Date.parse(at) + step_seconds * 1000]))
    .sort((a, b) => a[0] - b[0]);
  const gaps = [];
  let known = Infinity;
  for (const [from, until] of spans) {
    if (from - known > SAMPLE_SLACK_MS) gaps.push([known, from]);
    known = until;
  }
  return gaps;
}

// The page may have been opened long after the leader was lost.
function lost_at(now, measured = new Map()) {
  const latest = [...measured.values()].map(({ samples }) => samples.at(-1)?.max_pause_ms ?? 0);
  return Math.min(app.leaderless_since, now - Math.max(0, ...latest));
}

// Who led when, on one axis with marks {key, at, title} for what else happened.
export function timeline(changes, window_ms, measured = new Map(), marks = []) {
  const now = Date.now();
  const begin = now - window_ms;
  const names = [...new Set(changes.map(change => change.leader))].sort();
  const at = time => `${Math.max(0, ((time - begin) / window_ms) * 100)}%`;
  const terms = [];
  const period = (kind, from, until, title) =>
    until > begin &&
    h("div", {
      key: `${kind} ${until === now ? "now" : until}`,
      class: kind,
      title,
      style: { left: at(from), width: `${((until - Math.max(from, begin)) / window_ms) * 100}%` },
    });
  const gaps = unmeasured(measured);
  if (app.is_stale) gaps.push([now - app.age_ms, now]);
  let end = app.leaderless_since ? lost_at(now, measured) : now;
  if (app.leaderless_since) terms.push(period("none", end, now, `No leader for ${duration(now - end)}`));
  for (const change of changes) {
    const start = Date.parse(change.time);
    const share = Math.max(0, end - Math.max(start, begin)) / window_ms;
    terms.push(
      h(
        "div",
        {
          key: change.index,
          class: "term",
          title: `${change.leader}, term ${change.term}: from ${time_of(change.time)} (${CAUSES[change.cause] ?? change.cause})`,
          style: {
            left: at(start),
            width: `${share * 100}%`,
            background: `var(--shade${(names.indexOf(change.leader) % 7) + 1})`,
          },
        },
        share * Math.min(innerWidth, 1280) > 90 ? change.leader : "",
      ),
    );
    end = start;
    if (start < begin) break;
    const pause = pause_of(change, measured);
    if (pause >= 1000 && change !== changes.at(-1)) {
      end -= pause;
      const kind = change.estimated && !is_measured(measured, end + pause / 2) ? "gap" : "none";
      terms.push(period(kind, end, start, `No leader for ${change.estimated ? "up to " : ""}${duration(pause)}`));
    }
  }
  return h(
    "div",
    { class: "body" },
    h(
      "div",
      { class: "axis", role: "img", "aria-label": `Leaders in the last ${duration(window_ms)}: ${list(names)}` },
      terms.reverse(),
      gaps.map(([from, until]) => period("gap unmeasured", from, until, `No data for ${duration(until - from)}`)),
      marks
        .filter(mark => Date.parse(mark.at) > begin)
        .map(mark =>
          h("div", {
            key: `mark ${mark.key}`,
            class: "mark",
            title: mark.title,
            style: { left: at(Date.parse(mark.at)) },
          }),
        ),
    ),
    ticks(window_ms),
  );
}

export const CAUSES = {
  start: "election after startup",
  timeout: "the previous leader stopped responding",
  crash: "the previous leader's process exited",
  transfer: "leadership transfer",
  drain: "the previous leader was drained",
  forced: "forced by an operator",
};
