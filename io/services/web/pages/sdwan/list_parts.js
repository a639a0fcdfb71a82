// What the pages with long lists of sites, paths and pairs share.
import { h } from "./view.js";
import { app } from "./state.js";
import { read } from "./api.js";
import { LONG_LIST, loaded_at, reload } from "./lists.js";
import { ago, filter_of, search } from "./ui.js";

const EXCERPT = 200; // items of one request
const FILTERED_FROM = 10; // rows

/**
 * The beginning of a list. If the list is longer, also the beginning of what each filter finds, so that failures are among the items.
 * @type {<Item>(path: string, filters: string[], key_of: (item: Item) => string) => Promise<{items: Item[], is_complete: boolean}>}
 */
export async function read_excerpt(path, filters, key_of) {
  const page = (/** @type {string} */ filter) =>
    read(`${path}${path.includes("?") ? "&" : "?"}limit=${EXCERPT}${filter && `&${filter}`}`);
  const first = await page("");
  if (!first.cursor) return { items: first.items, is_complete: true };
  const all = [...(await Promise.all(filters.map(page))), first].flatMap(response => response.items);
  return { items: [...new Map(all.map(item => [key_of(item), item])).values()], is_complete: false };
}

/** The seconds between two polls of the excerpt with this name. @param {string} name */
export const excerpt_interval = name => (app.data[name]?.value?.is_complete === false ? 15 : 2);

/** The filter of a card's table, if the table is long enough to need one. @type {(id: string, what: string, rows: unknown[]) => unknown} */
export const card_search = (id, what, rows) => (rows.length > FILTERED_FROM || filter_of(id) !== "") && search(id, what);

/** Shows when the first of these lists was loaded, if it is too long to be polled. @param {string[]} names */
export const age_note = (...names) =>
  app.data[names[0]]?.value?.length > LONG_LIST &&
  loaded_at(names[0]) > 0 &&
  h(
    "p",
    { class: "soft small", key: "age" },
    "List last refreshed ",
    ago(new Date(loaded_at(names[0])).toISOString()),
    app.reported.has(names[0]) ? ". State changes appear automatically. " : ". ",
    h("button", { type: "button", class: "plain", onclick: () => reload(...names) }, "Refresh"),
  );
