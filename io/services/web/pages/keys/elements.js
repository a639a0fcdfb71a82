// A page of the elements of a hash, set, list, sorted set or stream. The dashboard can't edit them.
import { h, visible } from "./view.js";
import { bytes, count, table } from "./ui.js";

const TEXT_MAX = 1000;
/** @type {Record<string, [string, string, string, string[]]>} */
const KINDS = {
  hash: ["hash", "field", "fields", ["Field", "Value"]],
  set: ["set", "member", "members", ["Member"]],
  list: ["list", "element", "elements", ["Value"]],
  zset: ["sorted set", "member", "members", ["Score", "Member"]],
  stream: ["stream", "entry", "entries", ["ID", "Fields"]],
};

// Bytes as one line of text. If they aren't valid UTF-8, all bytes except printable ASCII are escaped.
/** @type {(text: string | undefined, base64: string | undefined) => string} */
export const line_of = (text, base64) =>
  text == null
    ? atob(base64 ?? "").replace(/[^ -[\]-~]/g, byte => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`)
    : visible(text).replaceAll("\n", "\\u{a}").replaceAll("\t", "\\u{9}");

/** @type {(item: With<Api.Item, "type">) => string} */
export function summary({ type, size }) {
  if (type === "string") return `string of ${bytes(size ?? 0)}`;
  const [name, singular, many] = KINDS[type];
  return size == null ? name : `${name} with ${count(size, singular, many)}`;
}

/** @typedef {Api.ListKeysResponse["items"][number]} Row */
/** @type {(row: Row) => string} */
export const type_of = ({ folder, type = "string" }) => (folder ? "folder" : (KINDS[type]?.[0] ?? type));

/** @type {(row: Row) => string} */
export function size_of({ keys, type = "string", size }) {
  if (keys != null) return count(keys, "key");
  if (size == null) return "";
  return type in KINDS ? count(size, KINDS[type][1], KINDS[type][2]) : bytes(size);
}

/** @typedef {NonNullable<Api.GetKeyResponse["elements"]>[number]} Entry */
/** @type {(element: Entry, name: string) => string} */
function part(element, name) {
  const texts = /** @type {Record<string, string | undefined>} */ (element);
  const text =
    name === "fields"
      ? (element.fields ?? []).map(pair => `${part(pair, "field")}: ${part(pair, "value")}`).join(", ")
      : line_of(texts[name]?.slice(0, TEXT_MAX + 1), texts[`${name}_base64`]?.slice(0, 2 * TEXT_MAX));
  return text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX)}…` : text;
}

/** @type {(item: With<Api.Item, "type"> & { elements: Entry[] }) => unknown} */
export const elements_table = ({ type, elements }) =>
  table(
    `elements-${type}`,
    elements.map((element, id) => ({ id, element })),
    KINDS[type][3].map(name => {
      const value = (/** @type {{element: Entry}} */ row) => part(row.element, name.toLowerCase());
      return { name, value, view: (/** @type {{element: Entry}} */ row) => h("code", { title: value(row) }, h("bdi", {}, value(row))) };
    }),
  );
