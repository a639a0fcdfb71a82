// The keys and values of a namespace.
import { h, visible } from "./view.js";
import { app, update } from "./state.js";
import { read_all, write } from "./api.js";
import { ask } from "./dialog.js";
import { expire } from "./poll.js";
import { button, bytes, card, command, count, empty, facts, pending, quoted, search, table, title } from "./ui.js";

const PAGE = 200;
const INDENT_MAX = 40;
// Spelt out, "watch" is the path of the namespace's watch.
const path_of = (namespace, key) =>
  `state/${encodeURIComponent(namespace)}/${key === "watch" ? "%77atch" : encodeURIComponent(key)}`;
const place = () => {
  const [namespace, ...key] = app.id.split("/");
  return { namespace, key: key.join("/") };
};
// A key may contain slashes; the address keeps them escaped.
const link = (namespace, key) => `#/state/${encodeURIComponent(namespace)}/${encodeURIComponent(key)}`;

// A key as one line of text. If it is no UTF-8, all bytes but printable ASCII appear as codes.
/** @type {(item: { key?: string, key_base64?: string }) => string} */
const name_of = ({ key, key_base64 }) =>
  key == null
    ? atob(key_base64).replace(/[^ -[\]-~]/g, byte => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`)
    : visible(key).replaceAll("\n", "\\u{a}").replaceAll("\t", "\\u{9}");
/** @type {(item: { key?: string }) => boolean} */
const has_address = ({ key }) => key != null && !key.includes("\0") && key !== "." && key !== "..";

// For patronusctl, which must not take a name for an option.
const words = (namespace, key) =>
  `${namespace.startsWith("-") || key.startsWith("-") ? "-- " : ""}${namespace} ${quoted(key)}`;

// A text field knows no line ends but "\n". Null if it can't give back the ones of this value.
function line_ends(value) {
  if (!value.includes("\r")) return "\n";
  return /\r(?!\n)|(?<!\r)\n/.test(value) ? null : "\r\n";
}
const may_edit = item => item.value != null && line_ends(item.value) !== null;

// A key that is changed keeps its lease, or the time that it has left.
function life(item, ttl, since) {
  if (item?.lease) return `?lease=${item.lease}`;
  const left = item?.ttl_seconds == null ? ttl : item.ttl_seconds - Math.floor((Date.now() - since) / 1000);
  return left ? `?ttl_seconds=${Math.max(left, 1)}` : "";
}

function edit(namespace, item) {
  const since = Date.now();
  ask({
    title: item ? `Edit ${item.key}` : "Add a key",
    label: item ? "Save" : "Add key",
    text: item ? "It is only saved if nobody has changed the key meanwhile." : null,
    fields: [
      !item && { name: "key", label: "Key", required: true },
      { name: "value", label: "Value", type: "textarea", value: item?.value },
      !item && { name: "ttl", label: "Expires after (seconds)", type: "number", min: 1, hint: "Empty: never." },
    ].filter(Boolean),
    command: item
      ? `patronusctl state put ${words(namespace, item.key)} VALUE`
      : `patronusctl state put ${namespace} KEY VALUE`,
    run: async ({ key = item?.key, value, ttl }) => {
      const bytes = item ? value.replaceAll("\n", line_ends(item.value)) : value;
      await write("PUT", `${path_of(namespace, key)}${life(item, ttl, since)}`, bytes, {
        headers: {
          "Content-Type": item?.content_type ?? "text/plain; charset=utf-8",
          ...(item ? { "If-Match": `"${item.mod_revision}"` } : { "If-None-Match": "*" }),
        },
      });
      expire("keys", "key", "namespace");
      if (!item) location.hash = link(namespace, key);
    },
  });
}

const remove = (namespace, item) =>
  ask({
    title: `Delete ${item.key}`,
    danger: true,
    label: "Delete key",
    confirm: item.key,
    command: `patronusctl state delete ${words(namespace, item.key)}`,
    run: async () => {
      await write("DELETE", path_of(namespace, item.key));
      expire("keys");
      location.hash = `#/state/${encodeURIComponent(namespace)}`;
    },
  });

export const keys = {
  title: () => app.id || "State",
  needs: () => {
    const { namespace, key } = place();
    if (!namespace) return [{ name: "namespaces", every: 3, load: () => read_all("namespaces?consistency=stale") }];
    if (key)
      return [{ name: "key", path: `${path_of(namespace, key)}?meta=1&consistency=stale`, every: 1, of: app.id }];
    const prefix = app.prefix ? `&prefix=${encodeURIComponent(app.prefix)}` : "";
    return [
      {
        name: "keys",
        path: `state/${encodeURIComponent(namespace)}?limit=${PAGE}&consistency=stale${prefix}`,
        every: 1,
        of: app.id,
      },
      { name: "namespace", path: `namespaces/${encodeURIComponent(namespace)}?consistency=stale`, every: 3, of: app.id },
    ];
  },
  view() {
    const { namespace, key } = place();
    if (!namespace) return choose();
    return key ? key_view(namespace) : list_view(namespace);
  },
};

// A namespace exists as soon as it has a key, so a new one is opened by its name.
const open = () =>
  ask({
    title: "Open a namespace",
    label: "Open",
    text: "A namespace begins to exist with its first key.",
    fields: [{ name: "namespace", label: "Namespace", required: true, autocomplete: "off", spellcheck: "false" }],
    run: async ({ namespace }) => {
      location.hash = `#/state/${encodeURIComponent(namespace)}`;
    },
  });

/** @type {(one: any) => string} */
const size_of = one => `${bytes(one.usage.bytes)}${one.quota_bytes == null ? "" : ` of ${bytes(one.quota_bytes)}`}`;
/** @type {(one: any) => any} */
const badges_of = one =>
  [one.private && "private", one.eviction !== "none" && "evicts"]
    .filter(Boolean)
    .map(word => [" ", h("span", { class: "badge" }, word)]);

function choose() {
  const all = app.data.namespaces?.value;
  const other = button("Open namespace", open, { role: "" });
  if (!all) return [title("State", other), pending("namespaces")];
  return [
    title("State", all.length > 0 && search("namespaces", "namespaces"), other),
    h(
      "section",
      { class: "card", key: "namespaces" },
      all.length === 0
        ? empty("No keys yet", "Programs keep their keys and values here.", command("patronusctl state put demo greeting hello"))
        : table(
            "namespaces",
            all,
            [
              {
                name: "Namespace",
                value: one => one.name,
                view: one => [h("a", { href: `#/state/${encodeURIComponent(one.name)}` }, one.name), badges_of(one)],
              },
              { name: "Size", class: "middle end", width: "25%", value: one => one.usage.bytes, view: size_of },
              { name: "Keys", class: "end", width: "20%", value: one => one.usage.keys },
            ],
            one => one.name,
          ),
    ),
  ];
}

function list_view(namespace) {
  const found = app.data.keys?.value;
  const add = button("Add key", () => edit(namespace));
  const head = title(
    namespace,
    h("input", {
      type: "search",
      class: "search",
      placeholder: "Keys that begin with",
      "aria-label": "Keys that begin with",
      value: app.prefix ?? "",
      oninput: event => {
        app.prefix = event.target.value;
        update();
      },
    }),
    add,
  );
  const up = h("p", { key: "up" }, h("a", { href: "#/state" }, "State"));
  if (!found) return [up, head, pending("keys")];
  const about = app.data.namespace?.value;
  const usage =
    about && h("p", { class: "soft", key: "usage" }, `${count(about.usage.keys, "key")}, ${size_of(about)}`, badges_of(about));
  if (found.items.length === 0)
    return [
      up,
      head,
      usage,
      h(
        "section",
        { class: "card", key: "none" },
        empty(
          "No keys",
          app.prefix
            ? `No key in ${namespace} begins with “${app.prefix}”.`
            : `The namespace ${namespace} is empty. It begins to exist with its first key.`,
        ),
      ),
    ];
  return [
    up,
    head,
    usage,
    h(
      "section",
      { class: "card", key: "keys" },
      table(
        "keys",
        found.items,
        [
          {
            name: "Key",
            value: name_of,
            view: item =>
              has_address(item)
                ? h("a", { href: link(namespace, item.key), title: name_of(item) }, name_of(item))
                : h("code", { title: "No address can name this key. Use a batch, or a Redis or etcd client." }, name_of(item)),
            width: "35%",
          },
          {
            name: "Value",
            value: item => item.value ?? "",
            view: item =>
              h(
                "code",
                {},
                item.value != null
                  ? item.value.slice(0, 200)
                  : `${bytes(atob(item.value_base64).length)} of binary data`,
              ),
          },
          { name: "Revision", class: "middle end", width: "14%", value: item => item.mod_revision },
        ],
        item => (item.key == null ? `bytes ${item.key_base64}` : `text ${item.key}`),
      ),
    ),
    found.cursor &&
      h("p", { class: "soft", key: "more" }, `These are the first ${PAGE} keys. Enter how a key begins to see others.`),
  ];
}

// Bytes as bytes: eight pairs, twice, and the printable characters.
function dump(binary) {
  const lines = [];
  for (let at = 0; at < Math.min(binary.length, 4096); at += 16) {
    const part = binary.slice(at, at + 16);
    const hex = Array.from(part, char => char.charCodeAt(0).toString(16).padStart(2, "0")).join(" ");
    lines.push(`${at.toString(16).padStart(6, "0")}  ${hex.padEnd(47)}  ${part.replace(/[^ -~]/g, ".")}`);
  }
  return lines.join("\n") + (binary.length > 4096 ? "\n…" : "");
}

// Changes only the white space of valid JSON. Parsing would round large numbers, reorder keys, and drop repeated ones.
function indented(json) {
  let depth = 0;
  const line = change => `\n${"  ".repeat(Math.min((depth += change), INDENT_MAX))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token => {
    if (token === "{" || token === "[") return token + line(1);
    if (token === "}" || token === "]") return line(-1) + token;
    if (token === ",") return token + line(0);
    if (token === ":") return ": ";
    return token.startsWith('"') ? token : token.replace(/\s/g, "");
  });
}

function content(item) {
  if (item.value == null) return dump(atob(item.value_base64));
  try {
    const parsed = JSON.parse(item.value);
    if (typeof parsed === "object" && parsed) return indented(item.value);
  } catch {
    /* no JSON */
  }
  return item.value;
}

const expiry = ({ lease, ttl_seconds }) =>
  lease ? `with lease ${lease}` : ttl_seconds == null ? "never" : `in ${ttl_seconds} s`;

function key_view(namespace) {
  const item = app.data.key?.value;
  const up = h(
    "p",
    { key: "up" },
    h("a", { href: "#/state" }, "State"),
    " / ",
    h("a", { href: `#/state/${encodeURIComponent(namespace)}` }, namespace),
  );
  if (app.data.key?.problem?.status === 404)
    return [up, empty("There is no such key", "It may have been deleted, or it has expired.")];
  if (!item) return [up, pending("key")];
  return [
    up,
    title(
      name_of(item),
      may_edit(item) && button("Edit", () => edit(namespace, item)),
      button("Delete", () => remove(namespace, item)),
    ),
    card(
      "Value",
      h(
        "pre",
        { class: "body", tabindex: 0, style: { margin: 0, overflow: "auto", "max-height": "60vh" } },
        content(item),
      ),
    ),
    card(
      "Revisions",
      h(
        "div",
        { class: "body" },
        facts([
          ["Content type", item.content_type],
          ["Changed at revision", item.mod_revision],
          ["Created at revision", item.create_revision],
          ["Written", count(item.version, "time")],
          ["Expires", expiry(item)],
        ]),
      ),
    ),
  ];
}
