// The lists of all sites, paths, policies and agents. A short list is polled as a whole. A long list is kept, and only the
// items that events name are loaded again.
import { app } from "./state.js";
import { read, read_all } from "./api.js";
import { expire } from "./poll.js";

export const LONG_LIST = 1000; // items
const SINGLES_MAX = 40; // if more items change, the whole list is reloaded
/** The maximum age of a long list, without and with change events. Events don't cover measurements, so it still expires. */
const AGE_MS = { polled: 120_000, reported: 300_000 };
const OUTDATED_MS_PER_ITEM = 2; // after too many changes: 10 s for 5,000 sites, so that the load on a node doesn't grow with the list

/** By the list's name. `at` is when it was loaded as a whole. @type {Record<string, {at: number, is_outdated: boolean, ids: Set<string>}>} */
const changes = {};
const changes_of = (/** @type {string} */ name) => (changes[name] ??= { at: 0, is_outdated: false, ids: new Set() });
export const loaded_at = (/** @type {string} */ name) => changes_of(name).at;

/** Notes that an item has changed. Without an id, any item may have. @type {(name: string, id?: string) => void} */
export function mark_changed(name, id) {
  const known = changes_of(name);
  if (id && known.ids.size < SINGLES_MAX) known.ids.add(id);
  else known.is_outdated = true;
  expire(name);
}

/** Loads these lists as a whole at once, however long they are. @param {string[]} names */
export function reload(...names) {
  for (const name of names) delete changes[name];
  expire(...names);
}

/** @type {<Item extends {id: string}>(name: string, items: Item[], ids: string[]) => Promise<Item[]>} */
async function with_changed(name, items, ids) {
  const read_item = (/** @type {string} */ id) =>
    read(`${name}/${encodeURIComponent(id)}`).catch(problem => (problem.status === 404 ? [] : Promise.reject(problem)));
  const fresh = new Map((await Promise.all(ids.map(read_item))).flat().map(item => [item.id, item]));
  const kept = items.flatMap(item => (ids.includes(item.id) ? (fresh.get(item.id) ?? []) : item));
  return [...new Set([...kept, ...fresh.values()])];
}

/** An entry for a page's needs() that polls a whole list. `name` is also the API route. @type {<Item>(name: string, every: number, arrange?: (all: Item[]) => Item[]) => object} */
export const whole_list = (name, every, arrange = all => all) => ({
  name,
  every,
  async load() {
    const [items, known] = [app.data[name]?.value, changes_of(name)];
    const age_max = known.is_outdated ? items?.length * OUTDATED_MS_PER_ITEM : AGE_MS[app.reported.has(name) ? "reported" : "polled"];
    const is_whole = !(items?.length > LONG_LIST) || Date.now() - known.at > age_max;
    const ids = [...known.ids];
    if (!is_whole && ids.length === 0) return items;
    known.ids.clear();
    if (is_whole) known.is_outdated = false;
    try {
      const all = arrange(await (is_whole ? read_all(name) : with_changed(name, items, ids)));
      if (is_whole) known.at = Date.now();
      return all;
    } catch (problem) {
      known.is_outdated = true;
      throw problem;
    }
  },
});

/**
 * Calls `make` again only if an argument differs. Pages are drawn in each frame while they scroll.
 * @template {unknown[]} A
 * @template R
 * @param {(...inputs: A) => R} make
 * @returns {(...inputs: A) => R}
 */
export function memoized(make) {
  /** @type {?{inputs: A, result: R}} */
  let last = null;
  return (...inputs) => {
    if (!last || last.inputs.some((input, at) => input !== inputs[at])) last = { inputs, result: make(...inputs) };
    return last.result;
  };
}
