// The failover drill: writes keys one after the other, transfers leadership meanwhile, and then reads everything back.
import { h } from "./view.js";
import { app } from "./state.js";
import { explain, random_id, read, request, write } from "./api.js";
import { ask } from "./dialog.js";
import { count, duration, facts, icon } from "./ui.js";

const BEFORE_MS = 1500;
const AFTER_MS = 2000;
const WRITERS = 2; // so that a slow response of one doesn't look like a pause
const KEPT_SECONDS = 600;

export const drill = () =>
  ask({
    title: "Failover drill",
    text: "The drill transfers leadership while writing test keys for a few seconds, then reads the keys back. Other clients may notice a brief pause.",
    effects: [
      ["Leader", app.data.status.value.leader, "another ready node"],
      ["Failure tolerance", app.data.status.value.failure_tolerance, "unchanged"],
    ],
    label: "Start drill",
    run,
  });

async function run(_, tell) {
  const id = random_id().slice(0, 8);
  const written = new Map();
  const times = [performance.now()]; // the start, when each write was acknowledged, and the end
  let number = 0;
  let ends = Infinity;
  let failed = 0;
  let error = null;
  const writer = async () => {
    while (performance.now() < ends) {
      const key = `${id}-${String(++number).padStart(6, "0")}`;
      const value = random_id();
      try {
        await request("PUT", `state/drill/${key}?ttl_seconds=${KEPT_SECONDS}`, {
          body: value,
          headers: { "Content-Type": "text/plain" },
        });
        written.set(key, value);
        times.push(performance.now());
      } catch (problem) {
        ++failed;
        error = explain(problem);
      }
    }
  };
  tell("Writing…");
  const writers = Array.from({ length: WRITERS }, writer);
  let moved;
  try {
    await new Promise(resolve => setTimeout(resolve, BEFORE_MS));
    tell("Transferring leadership while writes continue…");
    const asked = performance.now();
    moved = { ...(await write("POST", "admin/force-election", {}, { keyed: false })), asked, writes: written.size };
  } finally {
    ends = moved ? performance.now() + AFTER_MS : 0;
    await Promise.all(writers);
  }
  times.push(performance.now());
  tell("Verifying writes…");
  const lost = await missing(id, written);
  const gaps = times.slice(1).map((time, at) => [time - times[at], time]);
  const pause = Math.max(...gaps.filter(([, time]) => time >= moved.asked).map(([gap]) => gap));
  const usual = gaps.map(([gap]) => gap).sort((a, b) => a - b)[gaps.length >> 1];
  const result = {
    at: new Date().toISOString(),
    old_leader: moved.old_leader,
    new_leader: moved.new_leader,
    pause_ms: Math.round(pause),
    writes: written.size,
    failed,
    error,
    resumed: written.size > moved.writes,
    lost,
  };
  // Whatever has failed the drill's writes may fail this one too, and must not hide the result.
  const save_error = await write("PUT", "state/drill/last", result).then(() => null, explain);
  if (app.data.drill) app.data.drill.value = result;
  return [...show(result, usual), save_error && h("p", { class: "soft" }, `The result was not saved. ${save_error}`)];
}

/**
 * A drill passes only if every write succeeded and could be read back. Results of release 0.4.0 lack `resumed`.
 * @param {{pause_ms: number, writes: number, failed: number, lost: number, resumed?: boolean}} result
 * @returns {[string, string]} the severity and the text
 */
export function drill_outcome({ pause_ms, writes, failed, lost, resumed }) {
  if (lost > 0) return ["critical", `Lost ${count(lost, "acknowledged write")}.`];
  if (failed > 0) return [resumed === false || failed > writes ? "critical" : "warning", `${failed} of ${count(failed + writes, "write")} failed.`];
  if (resumed === false) return ["critical", "Writes did not resume after the transfer."];
  return ["ok", `Writes paused for ${duration(pause_ms)}. No data was lost.`];
}

// Listed rather than read, since a missing key is no error here.
export async function last_drill() {
  const { items } = await read("state/drill?prefix=last&limit=1");
  return items.length ? JSON.parse(items[0].value) : { never: true };
}

// How many acknowledged writes can't be read back as they were written.
async function missing(id, written) {
  const left = new Map(written);
  let cursor = null;
  do {
    const page = await read(
      `state/drill?prefix=${id}-&limit=1000&consistency=linearizable${cursor ? `&cursor=${encodeURIComponent(cursor)}` : ""}`,
    );
    for (const item of page.items) if (left.get(item.key) === item.value) left.delete(item.key);
    ({ cursor } = page);
  } while (cursor);
  return left.size;
}

const outcome_note = ([severity, text], error) =>
  h("div", { class: `note ${severity}` }, icon(severity), h("span", {}, text, error && ` Last error: ${error}`));

const show = (result, usual) => [
  outcome_note(drill_outcome(result), result.error),
  facts([
    ["Leader", `${result.old_leader} → ${result.new_leader}`],
    ["Longest pause between writes", duration(result.pause_ms)],
    ["Median time between writes", result.writes > 1 ? duration(usual) : "unknown"],
    ["Acknowledged writes", result.writes.toLocaleString("en")],
    ["Verified writes", (result.writes - result.lost).toLocaleString("en")],
    ["Failed writes", result.failed],
  ]),
];
