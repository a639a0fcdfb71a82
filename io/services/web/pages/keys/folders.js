// The keys of a namespace as folders, split at "/". The API has only flat lists, so large folders are skipped by cursors.
import { read } from "./api.js";

const ROWS = 200;
const REQUESTS_MAX = 40;
const PEEK = 10; // keys to ask for after a large folder, since another one is likely to follow
const CURSOR_BYTES_MAX = 440; // that nodes of every version accept

// Here a key is a string with one character for each byte, since it need not be UTF-8.
/** @type {(text: string) => string} */
const bytes_of = text => String.fromCharCode(...new TextEncoder().encode(text));

/** @type {(bytes: string) => { key?: string, key_base64?: string }} */
function name_from(bytes) {
  try {
    return { key: decodeURIComponent(escape(bytes)) };
  } catch {
    return { key_base64: btoa(bytes) };
  }
}

// Nodes of release 20a673b don't list when keys expire.
/** @type {(path: string) => Promise<any>} */
const read_list = path =>
  read(`${path}&meta=1`).catch(problem => (problem.code === "unknown_parameter" ? read(path) : Promise.reject(problem)));

// A page of the keys and subfolders of `folder` that begin with `start`. Each row has `id`, and its name within the folder
// as `name`. A subfolder has `keys`, the number that was seen, and `has_more` if the rest was skipped.
/** @type {(namespace: string, folder: string, start: string, cursor?: string) => Promise<{ rows: any[], cursor?: string }>} */
export async function list_folder(namespace, folder, start, cursor) {
  const path = `state/${encodeURIComponent(namespace)}?consistency=stale&prefix=${encodeURIComponent(folder + start)}`;
  const from = bytes_of(folder).length;
  const rows = /** @type {any[]} */ ([]);
  let limit = ROWS;
  for (let requests = 0; requests < REQUESTS_MAX && rows.length < ROWS; ++requests) {
    const page = await read_list(`${path}&limit=${limit}${cursor ? `&cursor=${cursor}` : ""}`);
    let key = "";
    for (const item of page.items) {
      key = item.key == null ? atob(item.key_base64) : bytes_of(item.key);
      const id = key.slice(0, key.indexOf("/", from) + 1);
      if (!id) rows.push({ ...item, id: key, name: name_from(key.slice(from)) });
      else if (rows.at(-1)?.id === id) ++rows.at(-1).keys;
      else rows.push({ ...name_from(id), id, name: name_from(id.slice(from)), keys: 1 });
    }
    ({ cursor } = page);
    if (!cursor) break;
    const last = rows.at(-1);
    const end = `${last?.id}\xff\xff\xff\xff`;
    limit = ROWS;
    if (key && last.keys && key < end && end.length <= CURSOR_BYTES_MAX) {
      cursor = btoa(end).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
      last.has_more = true;
      if (last.keys >= PEEK) limit = PEEK;
    }
  }
  return { rows, cursor };
}
