// Finds the keys of a namespace: the contents of a folder, or all keys that match a pattern.
import { read } from "./api.js";

/** @typedef {{ namespace: string, folder: string, filter: string }} Search The filter applies to what follows the folder's name. */

const ROWS = 200;
const PREVIEW_BYTES = 200;

/** As in Redis's SCAN. Any other filter is a prefix. @type {(filter: string) => boolean} */
export const is_pattern = filter => /[*?[]/.test(filter);
/** @type {(text: string) => string} */
const literal = text => text.replace(/[*?[\]\\]/g, "\\$&");
/** The pattern for all keys that the search finds, also in subfolders. @type {(search: Search) => string} */
export const pattern_of = ({ folder, filter }) => (is_pattern(filter) ? literal(folder) + filter : `${literal(folder + filter)}*`);

/** @type {(namespace: string, query: Record<string, string | number | null | undefined>) => Promise<Api.ListKeysResponse>} */
function read_page(namespace, query) {
  const parameters = Object.entries(query).flatMap(([name, value]) => (value ? `${name}=${encodeURIComponent(value)}` : []));
  return read(`state/${encodeURIComponent(namespace)}?${parameters.join("&")}`);
}

/**
 * All pages of the keys that match. A node examines only some keys for each request, so a page may be empty.
 * @param {Search} search
 * @param {Record<string, string | number | null | undefined>} query
 * @returns {AsyncGenerator<Api.ListKeysResponse>}
 */
export async function* matching_pages(search, query) {
  let { cursor } = query;
  do {
    const page = await read_page(search.namespace, { ...query, match: pattern_of(search), cursor });
    yield page;
    ({ cursor } = page);
  } while (cursor);
}

/**
 * One page of rows. `goes_on` is called with the number of keys scanned so far, and returns false to cancel the search.
 * @type {(search: Search, cursor: string | undefined, goes_on: (examined: number) => boolean) => Promise<{ rows: Api.ListKeysResponse["items"], cursor?: ?string }>}
 */
export async function find_keys(search, cursor, goes_on) {
  const { namespace, folder, filter } = search;
  const query = { limit: ROWS, cursor };
  const details = { meta: 1, value_bytes: PREVIEW_BYTES };
  if (!is_pattern(filter)) {
    const page = await read_page(namespace, { ...query, ...details, prefix: folder + filter, folders: 1 });
    return { rows: page.items, cursor: page.cursor };
  }
  const rows = [];
  let examined = 0;
  for await (const page of matching_pages(search, { ...query, ...details })) {
    rows.push(...page.items);
    examined += page.examined ?? 0;
    if (rows.length >= ROWS || !goes_on(examined)) return { rows, cursor: page.cursor };
  }
  return { rows };
}
