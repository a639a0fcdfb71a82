// What the page of a key does through Redis commands, which work for every type: its TTL, and a stream's consumer groups.
import { h } from "./view.js";
import { app } from "./state.js";
import { Problem, request } from "./api.js";
import { ask } from "./dialog.js";
import { invalid } from "./forms.js";
import { expire } from "./poll.js";
import { card, pending, table } from "./ui.js";

/** @typedef {string | number | null | unknown[]} Reply */

/** @type {Record<string, number>} */
const UNIT_SECONDS = { "": 1, s: 1, m: 60, min: 60, h: 3600, d: 86_400 };
const TTL_SECONDS_MAX = 10 * 365 * 86_400;

/** Reads one reply in version 2 of the Redis protocol. @type {(bytes: Uint8Array) => Reply} */
function parse_reply(bytes) {
  let at = 0;
  const take = (/** @type {number} */ end) => {
    const text = new TextDecoder().decode(bytes.subarray(at, end));
    at = end + 2;
    return text;
  };
  /** @type {() => Reply} */
  const next = () => {
    const line = take(bytes.indexOf(13, at));
    const [type, number] = [line[0], Number(line.slice(1))];
    if (type === "-") throw new Problem(409, { detail: line.slice(line.indexOf(" ") + 1) });
    if (type === "$") return number < 0 ? null : take(at + number);
    if (type === "*") return number < 0 ? null : Array.from({ length: number }, next);
    return type === ":" ? number : line.slice(1);
  };
  return next();
}

/** @type {(namespace: string, kind: "read" | "write", ...args: string[]) => Promise<Reply>} */
async function run(namespace, kind, ...args) {
  const body = `*${args.length}\r\n${args.map(word => `$${new TextEncoder().encode(word).length}\r\n${word}\r\n`).join("")}`;
  const options = { body, keyed: false, headers: { "Content-Type": "application/x-resp" } };
  const response = await request("POST", `redis/${encodeURIComponent(namespace)}/${kind}`, options);
  return parse_reply(new Uint8Array(await response.arrayBuffer()));
}

/** Null if the field is empty. @type {(typed: string) => number | null} */
export function ttl_seconds(typed) {
  if (!typed.trim()) return null;
  const [, number, unit] = typed.trim().toLowerCase().match(/^(\d+)\s*([a-z]*)$/) ?? [];
  const seconds = Number(number) * UNIT_SECONDS[unit];
  if (!(seconds >= 1 && seconds <= TTL_SECONDS_MAX)) throw invalid("ttl", "must be between 1 second and 10 years, such as 90, 15m, 12h or 7d");
  return seconds;
}

export const TTL_FIELD = { name: "ttl", label: "TTL", hint: "In seconds, or with a unit: 15m, 12h, 7d. Leave empty for no expiry." };

/** @type {(namespace: string, item: Api.GetKeyResponse) => void} */
export const change_ttl = (namespace, item) =>
  ask({
    title: `Change the TTL of ${item.key}`,
    label: "Save",
    fields: [{ ...TTL_FIELD, value: item.ttl_seconds }],
    run: async (/** @type {{ ttl: string }} */ { ttl }) => {
      const seconds = ttl_seconds(ttl);
      const changed = await run(namespace, "write", ...(seconds ? ["EXPIRE", item.key, String(seconds)] : ["PERSIST", item.key]));
      expire("key", "keys");
      // PERSIST also replies 0 for a key that has no TTL.
      if (!changed && !(await run(namespace, "read", "EXISTS", item.key))) throw new Problem(404, { detail: "the key no longer exists" });
    },
  });

/** @type {(pairs: Reply[]) => Record<string, Reply>} */
const fields_of = pairs => Object.fromEntries(pairs.flatMap((name, at) => (at % 2 ? [] : [[name, pairs[at + 1]]])));

/** @type {(namespace: string, key: string) => object} */
export const groups_need = (namespace, key) => ({
  name: "consumer_groups",
  path: `groups of ${namespace}/${key}`,
  of: app.id,
  every: 2,
  load: async () => /** @type {Reply[][]} */ (await run(namespace, "read", "XINFO", "GROUPS", key)).map(fields_of),
});

const GROUP_COLUMNS = [
  ["Group", "name", ""],
  ["Consumers", "consumers", "middle end"],
  ["Pending", "pending", "end"],
  ["Lag", "lag", "end"],
  ["Last delivered ID", "last-delivered-id", "middle end"],
].map(([name, field, kind]) => ({ name, class: kind, value: (/** @type {Record<string, unknown>} */ group) => group[field] }));

export function groups_card() {
  const groups = app.data.consumer_groups?.value;
  return card(
    "Consumer groups",
    groups?.length
      ? table("consumer-groups", groups, GROUP_COLUMNS, group => group.name)
      : h("div", { class: "body" }, pending("consumer_groups") ?? h("p", { class: "soft" }, "This stream has no consumer groups.")),
  );
}
