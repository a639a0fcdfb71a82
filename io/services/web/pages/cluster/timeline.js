// Who led when.
import { h } from "./view.js";
import { app } from "./state.js";
import { duration, list, ticks, time_of } from "./ui.js";

// What a time axis shows: at most a day, or `most` ms, and less for a young cluster.
export function window_of(changes, most = 86_400_000) {
  const age = Date.now() - Date.parse(changes.at(-1)?.time ?? Date.now());
  const windows = [1, 2, 5, 10, 20, 40, 60, 120, 240, 480, 960, 1440].map(minutes => minutes * 60_000);
  return Math.min(most, windows.find(window_ms => window_ms > age) ?? most);
}

// How long there was no leader before this change. If the new leader couldn't know it, because all nodes had been started, as
// the nodes have measured it (ask_nodes), or else as it is estimated. null: unknown.
export function pause_of(change, measured = new Map()) {
  if (change.leaderless_ms != null && !change.estimated) return change.leaderless_ms;
  const at = Date.parse(change.time);
  let longest = null;
  for (const { samples, step_seconds } of measured.values())
    for (const sample of samples) {
      const distance = Date.parse(sample.at) - at;
      // A pause belongs to the second after it.
      if (distance > -step_seconds * 1000 && distance < 2000 && sample.max_pause_ms != null)
        longest = Math.max(longest, sample.max_pause_ms);
    }
  return longest ?? change.leaderless_ms ?? null;
}

// The page may have been opened long after the leader was lost.
function lost_at(now, measured = new Map()) {
  const latest = [...measured.values()].map(({ samples }) => samples.at(-1)?.max_pause_ms ?? 0);
  return Math.min(app.leaderless_since, now - Math.max(0, ...latest));
}

// Who led when, on one axis with marks {key, at, title} for what else happened.
export function timeline(changes, window_ms, measured, marks = []) {
  const now = Date.now();
  const begin = now - window_ms;
  const names = [...new Set(changes.map(change => change.leader))].sort();
  const at = time => `${Math.max(0, ((time - begin) / window_ms) * 100)}%`;
  // Of a shorter pause, the samples don't say between which leaders it was.
  const shortest = 1000 * Math.max(0, ...[...(measured?.values() ?? [])].map(({ step_seconds }) => step_seconds));
  const terms = [];
  const none = (from, until) =>
    until > begin &&
    h("div", {
      key: `none ${until}`,
      class: "none",
      title: `No leader for ${duration(until - from)}`,
      style: { left: at(from), width: `${((until - Math.max(from, begin)) / window_ms) * 100}%` },
    });
  let end = app.leaderless_since ? lost_at(now, measured) : now;
  if (app.leaderless_since) terms.push(none(end, now));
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
    if (pause > shortest && change !== changes.at(-1)) {
      end -= pause;
      terms.push(none(end, start));
    }
  }
  return h(
    "div",
    { class: "body" },
    h(
      "div",
      { class: "axis", role: "img", "aria-label": `Leaders in the last ${duration(window_ms)}: ${list(names)}` },
      terms.reverse(),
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
  start: "the nodes had started",
  timeout: "the leader was silent",
  crash: "the leader's process ended",
  transfer: "transferred",
  drain: "the leader drained",
  forced: "forced by an operator",
};
