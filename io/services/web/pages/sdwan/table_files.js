// Import and export of sites and policies as files.
import { h } from "./view.js";
import { update } from "./state.js";
import { explain, request, write } from "./api.js";
import { ask } from "./dialog.js";
import { ask_live } from "./forms.js";
import { file_command } from "./installation.js";
import { reload } from "./lists.js";
import { named } from "./network.js";
import { expire } from "./poll.js";
import { button, count, isolated, sentence, state } from "./ui.js";

/**
 * @typedef {"sites" | "policies"} Table
 * @typedef {NonNullable<Api.Import["columns"]>[number]} FileColumn
 */

const TIMEOUT_MS = 60_000; // a file of 10,000 sites on a slow connection
const TYPING_MS = 300; // debounces the preview while the user edits the options
const NOUNS = { sites: "site", policies: "policy" };
const COLUMNS = {
  sites: "name, address, interface_type (one row per uplink); optional: port, cost_per_gb, gateway, interface, networks, tags, latitude, longitude.",
  policies: "name, source_site or source_tag, destination_site; optional: prefer, enabled, networks, priority, max_latency_ms, max_jitter_ms, max_packet_loss_pct.",
};
const MEANINGS = {
  sites: "name address interface_type port cost_per_gb gateway interface networks tags latitude longitude",
  policies: "name source_site source_tag destination_site prefer enabled networks priority max_latency_ms max_jitter_ms max_packet_loss_pct",
};

/** Sends the raw bytes, since the server detects the format and the encoding. @type {(table: Table, bytes: ?ArrayBuffer, query: Record<string, string>) => Promise<Api.Import>} */
const send = (table, bytes, query) =>
  write("POST", `${table}/import?${new URLSearchParams(Object.entries(query).filter(([, value]) => value))}`, bytes, {
    headers: { "Content-Type": "application/octet-stream" },
    keyed: !query.dry_run,
    timeout_ms: TIMEOUT_MS,
  });

/** @type {(label: string, heads: string[], rows: unknown[][]) => object | false} */
const listing = (label, heads, rows) =>
  rows.length > 0 &&
  h(
    "div",
    { class: "listing", tabindex: 0, role: "group", "aria-label": label },
    h(
      "table",
      {},
      h("thead", {}, h("tr", {}, heads.map(head => h("th", { scope: "col" }, head)))),
      h("tbody", {}, rows.map(cells => h("tr", {}, cells.map(cell => h("td", {}, cell))))),
    ),
  );

/**
 * `confirmed` has the headings that the user has mapped. Calling `choose` without a meaning removes the mapping.
 * @type {(table: Table, columns: FileColumn[], confirmed: Map<string, string>, choose: (heading: string, meaning?: string) => void) => object | false}
 */
const column_choices = (table, columns, confirmed, choose) =>
  listing(
    "Columns",
    ["Column", "Import as", "Confirmed", "Sample values"],
    columns.map(({ heading, meaning, samples }) => [
      isolated(heading),
      h(
        "select",
        {
          "aria-label": `Field for column ${heading}`,
          value: meaning ?? "none",
          onchange: (/** @type {{target: HTMLSelectElement}} */ { target }) => choose(heading, target.value),
        },
        [...new Set(["none", ...MEANINGS[table].split(" "), meaning ?? "none"])].map(value => h("option", { value }, value === "none" ? "ignored" : value)),
      ),
      (!meaning || `none ${MEANINGS[table]}`.split(" ").includes(meaning)) &&
        h("input", {
          type: "checkbox",
          "aria-label": `Confirm column ${heading}`,
          checked: confirmed.has(heading),
          onchange: () => choose(heading, confirmed.has(heading) ? undefined : (meaning ?? "none")),
        }),
      isolated(samples.join(", ")),
    ]),
  );

/** @type {(table: Table, report: Api.Import) => string} */
const totals = (table, { created, changed, unchanged }) =>
  `${count(created, `new ${NOUNS[table]}`, `new ${table}`)}, ${changed.toLocaleString("en")} changed, ${unchanged.toLocaleString("en")} unchanged.`;

/** @type {(table: Table, report: Api.Import) => unknown[]} */
function preview(table, report) {
  const more = report.created + report.changed - report.changes.length;
  return [
    h("p", {}, h("b", {}, "Preview: "), totals(table, report)),
    report.notes.map(note => h("p", {}, state("advice", isolated(sentence(note))))),
    listing(
      "Changes",
      ["Name", "Change"],
      report.changes.map(({ name, action, fields, text }) => [named(name), action === "create" ? "new" : isolated(text ?? `changes ${fields.join(", ")}`)]),
    ),
    more > 0 && h("p", { class: "soft small" }, `And ${more.toLocaleString("en")} more.`),
  ];
}

/** @param {Error & Partial<RequestError>} problem */
const refusal = problem => [
  h("p", {}, state("critical", problem.errors?.length ? `${sentence(problem.message)}.` : explain(problem))),
  listing("Errors", ["Location", "Error"], (problem.errors ?? []).map(({ field, reason }) => [isolated(field.replace(/:$/, "")), isolated(reason)])),
];

/** Form fields, each named after a query parameter of the import. @type {(table: Table) => object[]} */
const import_options = table => [
  { name: "sheet", label: "Worksheet", placeholder: "first sheet", class: "half" },
  ...(table === "sites"
    ? [
        { name: "default_port", label: "Default port", inputmode: "numeric", class: "half" },
        { name: "add", label: "Keep existing uplinks and add those in the file", type: "checkbox" },
      ]
    : []),
];

/** @param {Table} table */
function import_file(table) {
  const NOTHING = { file: undefined, bytes: null, view: null, why_not: "Choose a file first." };
  /** @type {{file?: File, bytes: ?ArrayBuffer, view: unknown, why_not: string}} */
  let chosen = NOTHING;
  /** @type {Record<string, string>} */
  const query = {};
  /** @type {FileColumn[]} */
  let columns = [];
  /** @type {Map<string, string>} */
  const meanings = new Map();
  /** @param {File} [file] */
  async function check(file) {
    if (!file) return;
    /** @type {typeof chosen} */
    const own = (chosen = { file, bytes: null, view: h("p", { class: "soft" }, "Checking the file…"), why_not: "Validation is in progress." });
    update();
    try {
      await new Promise(resolve => setTimeout(resolve, TYPING_MS));
      if (own !== chosen) return;
      own.bytes = await file.arrayBuffer();
      const report = await send(table, own.bytes, { ...query, dry_run: "1" });
      if (own === chosen) columns = report.columns ?? [];
      Object.assign(own, { view: preview(table, report), why_not: report.created + report.changed ? "" : "The file contains no changes." });
    } catch (problem) {
      Object.assign(own, { view: refusal(/** @type {Error} */ (problem)), why_not: "Confirm or map the columns, or fix the errors and choose the file again." });
      update();
      const listed = await send(table, own.bytes, { ...query, dry_run: "1", only_columns: "1" }).catch(() => null);
      if (own === chosen) columns = listed?.columns ?? [];
    }
    update();
  }
  /** Clears the file input: otherwise, choosing the same file again fires no change event. @param {{target: HTMLInputElement}} event */
  function forget({ target }) {
    target.value = "";
    chosen = NOTHING;
    begin_anew();
    update();
  }
  function begin_anew() {
    columns = [];
    meanings.clear();
    query.columns = "";
  }
  /** @type {(heading: string, meaning?: string) => void} */
  function choose(heading, meaning) {
    for (const [other, its] of meanings) if (its === meaning && its !== "none") meanings.set(other, "none");
    if (meaning) meanings.set(heading, meaning);
    else meanings.delete(heading);
    columns = columns.map(column => (meaning && column.heading === heading ? { ...column, meaning } : column));
    query.columns = [...meanings].map(([text, its]) => `${text.replaceAll("\n", " ")}=${its}`).join("\n");
    check(chosen.file);
  }
  /** The preview always shows what the options would do. @param {{target: HTMLInputElement}} event */
  function oninput({ target }) {
    query[target.name] = target.type === "checkbox" ? String(target.checked || "") : target.value.trim();
    check(chosen.file);
  }
  /** @param {{target: HTMLInputElement}} event */
  function onchange({ target }) {
    begin_anew();
    check(target.files?.[0]);
  }
  ask({
    title: `Import ${table}`,
    label: "Import",
    text: `Rows are matched by name. Other ${table} are not affected. If any row fails, nothing is imported.`,
    fields: [
      { name: "file", label: "Excel workbook (.xlsx), CSV or JSON file", type: "file", hint: `Columns: ${COLUMNS[table]}`, onchange, onclick: forget },
      ...import_options(table).map(option => ({ ...option, oninput })),
      { name: "columns", view: () => h("div", { key: "columns" }, column_choices(table, columns, meanings, choose)) },
      { name: "preview", view: () => h("div", { class: "stack", key: "preview", role: "status" }, chosen.view) },
    ],
    why_not: () => chosen.why_not,
    command: file_command(`${NOUNS[table]} import`, "<", `${table}.csv`),
    run: async () => {
      const report = await send(table, chosen.bytes, query);
      reload("sites", "policies", "paths");
      expire("alarms");
      return h("p", {}, state("ok", `Import complete: ${totals(table, report)}`));
    },
  });
}

/** @param {Table} table */
const export_file = table =>
  ask_live({
    title: `Export ${table}`,
    label: "Download",
    fields: [{ name: "format", label: "Format", value: "csv", options: [["csv", "CSV, for spreadsheets"], ["json", "JSON"]] }],
    command: ({ format }) => file_command(`${NOUNS[table]} export --format ${format}`, ">", `${table}.${format}`),
    run: async (/** @type {{format: string}} */ { format }) => {
      const response = await request("GET", `${table}/export?format=${format}`, { timeout_ms: TIMEOUT_MS });
      const href = URL.createObjectURL(await response.blob());
      Object.assign(document.createElement("a"), { href, download: `${table}.${format}` }).click();
      setTimeout(() => URL.revokeObjectURL(href), TIMEOUT_MS);
    },
  });

/** @param {Table} table */
export const import_button = table => button("Import", () => import_file(table));
/** @param {Table} table */
export const export_button = table => button("Export", () => export_file(table), { role: "" });
