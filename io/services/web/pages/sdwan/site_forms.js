// The dialogs that change sites, and the one with a responder's command. The server parses the fields as they were typed.
import { h } from "./view.js";
import { notify, update } from "./state.js";
import { read, write } from "./api.js";
import { ask, field } from "./dialog.js";
import { invalid } from "./forms.js";
import { mark_changed, reload } from "./lists.js";
import { grouped, named } from "./network.js";
import { expire } from "./poll.js";
import { button, command, compare, count } from "./ui.js";

/** @typedef {import("./network.js").Site} Site */

const ENDPOINTS_MAX = 8;
const USUAL_PORT = 7700;
const TAGS_NAMED = 12;

/** A site's endpoints in the form of a request, where an unknown cost is null. @param {Site} site */
const endpoints_of = site =>
  site.endpoints.map(line => ({
    address: line.address,
    interface_type: line.interface_type,
    cost_per_gb: line.cost_unknown ? null : line.cost_per_gb,
    gateway: line.gateway,
    interface: line.interface,
  }));

/** Adds the default port to a host such as 192.0.2.1, 192.0.2.1/30 or 2001:db8::1. The server validates the result. @param {string} text */
function with_port(text) {
  const host = text.trim().replace(/\/\d+$/, "");
  if (host.startsWith("auto@")) return host;
  if (/^[^:]+$|\]$/.test(host)) return `${host}:${USUAL_PORT}`;
  return /^[^[]*:.*:/.test(host) ? `[${host}]:${USUAL_PORT}` : host;
}

/** @param {HTMLInputElement} input */
const number_in = ({ value }) => (value.trim() === "" ? null : value);

/** Replaces the whole site. Fails if it has changed since it was loaded. @type {(site: Site, changes: object) => Promise<void>} */
async function change(site, changes) {
  const endpoints = endpoints_of(site);
  const headers = { "If-Match": `"${site.mod_revision}"` };
  await write("PUT", `sites/${site.id}`, { name: site.name, endpoints, ...changes }, { headers });
  mark_changed("sites", site.id);
  expire("site", "own_paths", "pairs", "paths", "alarms");
}

/** @param {Site[]} sites */
export const subject = sites => (sites.length === 1 ? sites[0].name : count(sites.length, "site"));
/** The equivalent command for a single site; "" for several sites. @type {(sites: Site[], options: string) => string} */
export const set_command = (sites, options) => (sites.length === 1 ? `patronusctl site set ${sites[0].id} ${options}` : "");

/** Changes the tags or maintenance of all these sites atomically. @type {(sites: Site[], changes: object) => Promise<void>} */
export async function change_sites(sites, changes) {
  /** @type {Api.ChangeSitesResponse} */
  const { changed, unchanged } = await write("POST", "sites/change", { sites: sites.map(site => site.id), ...changes });
  expire("site", "alarms");
  if (sites.length === 1) return mark_changed("sites", sites[0].id);
  reload("sites", "policies");
  notify("ok", `Updated ${count(changed, "site")}.${unchanged ? ` ${count(unchanged, "site was", "sites were")} already up to date.` : ""}`);
}

/** @param {Site[]} sites */
export function change_tags(sites) {
  const uses = [...grouped(sites.flatMap(site => site.tags ?? []), tag => tag)].sort((a, b) => b[1].length - a[1].length || compare(a[0], b[0]));
  const present = uses.slice(0, TAGS_NAMED).map(([tag, { length }]) => `${tag} (${length.toLocaleString("en")})`);
  ask({
    title: `Edit tags for ${subject(sites)}`,
    label: "Change tags",
    text: "Other tags are kept. Changes affect tag-based policies immediately.",
    fields: [
      { name: "add_tags", label: "Tags to add", hint: "Comma-separated, for example: europe, shop." },
      { name: "remove_tags", label: "Tags to remove", hint: present.length ? `Current tags: ${present.join(", ")}.` : "No tags are set." },
    ],
    run: async (/** @type {Record<string, string>} */ typed) => {
      const changes = Object.entries(typed).filter(([, text]) => text.trim());
      if (changes.length === 0) throw invalid("add_tags", "or remove_tags must contain at least one tag");
      await change_sites(sites, Object.fromEntries(changes));
    },
  });
}

/** A field of a dialog, with a row for each endpoint. @param {Partial<ReturnType<typeof endpoints_of>[number]>[]} endpoints */
function endpoint_rows(endpoints) {
  let rows = endpoints.map((endpoint, key) => ({ ...endpoint, key }));
  let next_key = rows.length;
  const add = () => {
    rows.push({ key: next_key++ });
    update();
  };
  /** @type {(row: typeof rows[0], at: number, errors: {field: string}[]) => object} */
  const row_view = (row, at, errors) => {
    /** @type {(member: "address" | "interface_type" | "cost_per_gb" | "gateway" | "interface", label: string, more: object) => object} */
    const input = (member, label, more) =>
      field(/** @type {any} */ ({
        name: `${member}_${row.key}`,
        label,
        value: row[member] ?? "",
        "aria-label": `${label} of uplink ${at + 1}`,
        "aria-invalid": errors.some(error => error.field === `endpoints[${at}].${member}`) ? "true" : null,
        ...more,
      }));
    const remove = () => {
      rows = rows.filter(other => other !== row);
      /** @type {?HTMLElement} */ (document.querySelector(".endpoints > button"))?.focus();
      update();
    };
    const mounted = (/** @type {HTMLElement} */ node) => row.key >= endpoints.length && node.focus();
    return h(
      "div",
      { key: row.key },
      input("address", "Address", { required: true, placeholder: "198.51.100.7:7700", mounted }),
      input("interface_type", "Type", { required: true, placeholder: "fiber" }),
      input("cost_per_gb", "Cost per GB", { placeholder: "unknown" }),
      input("gateway", "Gateway", { placeholder: "optional" }),
      input("interface", "Interface", { placeholder: "optional" }),
      h("button", { type: "button", class: "plain", onclick: remove, "aria-label": `Remove uplink ${at + 1}` }, "Remove"),
    );
  };
  return {
    name: "endpoints",
    view: (/** @type {?Partial<RequestError>} */ problem) =>
      h(
        "fieldset",
        { class: "endpoints lines", key: "endpoints" },
        h("legend", {}, "Uplinks"),
        h("p", { class: "hint" }, `Add one uplink per internet connection, with the address and UDP port on which it responds to probes (default port ${USUAL_PORT}).`, " For an uplink without a static address, enter auto@eth1. The agent routes traffic through the uplink's gateway or interface."),
        rows.map((row, at) => row_view(row, at, problem?.errors ?? [])),
        button("Add uplink", add, { role: "", why_not: rows.length < ENDPOINTS_MAX ? "" : `A site can have at most ${ENDPOINTS_MAX} uplinks.` }),
      ),
    read: (/** @type {HTMLFormElement} */ form) =>
      rows.map(({ key }) => ({
        address: with_port(form[`address_${key}`].value),
        interface_type: form[`interface_type_${key}`].value.trim(),
        cost_per_gb: number_in(form[`cost_per_gb_${key}`]),
        gateway: form[`gateway_${key}`].value,
        interface: form[`interface_${key}`].value,
      })),
  };
}

/** Without `site`, adds a new site. @param {Site} [site] */
export function edit_site(site) {
  const tags_text = site?.tags?.join(", ") ?? "";
  /** @type {(name: "latitude" | "longitude", label: string) => object} */
  const degrees = (name, label) => ({ name, label, value: site?.[name], class: "half" });
  ask({
    title: site ? `Edit ${site.name}` : "Add a site",
    label: site ? "Save" : "Add site",
    fields: [
      { name: "name", label: "Name", value: site?.name, required: true, dir: "auto" },
      endpoint_rows(site ? endpoints_of(site) : [{}]),
      {
        name: "networks",
        label: "Networks",
        value: site?.networks?.join(", "),
        hint: "The site's local networks, such as 10.1.0.0/24. Agents at other sites route traffic to them over the selected path.",
      },
      { name: "tags", label: "Tags", value: tags_text, hint: "Comma-separated, for example: europe, hub. A policy can apply to all sites with a given tag." },
      degrees("latitude", "Latitude"),
      degrees("longitude", "Longitude"),
    ],
    run: async (/** @type {Record<string, unknown>} */ { name, endpoints, networks, tags, latitude, longitude }) => {
      const body = { name, endpoints, networks, tags, latitude, longitude };
      if (site) return change(site, body);
      const { id } = await write("POST", "sites", body);
      mark_changed("sites", id);
      location.hash = `#/sites/${id}`;
    },
  });
}

/** @param {Site} site */
export const remove_site = site =>
  ask({
    title: `Delete ${site.name}`,
    danger: true,
    label: "Delete site",
    confirm: site.name,
    text: "The site's uplinks will no longer be probed. A site can't be deleted while a policy uses it.",
    command: `patronusctl site remove ${site.id}`,
    run: async () => {
      await write("DELETE", `sites/${site.id}`);
      mark_changed("sites", site.id);
      location.hash = "#/sites";
    },
  });

/** @param {Site} site */
export const show_responder = site =>
  ask({
    title: `Probe responder for ${site.name}`,
    text: "If the site has no agent, run a responder on each uplink. The key authenticates the site's probe responses, so keep it secret.",
    label: "Show command and key",
    run: async () => {
      const { key } = await read(`sites/${site.id}/probe-key`);
      const start = (/** @type {string} */ address) =>
        command(
          `(umask 077; echo ${key} > site.key)\npatronusctl probe-responder --site ${site.id} --key-file site.key --listen 0.0.0.0:${address.split(":").at(-1)}`,
          { is_elsewhere: true },
        );
      if (site.endpoints.length < 2) return start(site.endpoints[0]?.address ?? "7700");
      return [
        h("p", {}, "Start one responder per uplink. If they run on the same machine, replace 0.0.0.0 with each uplink's own address. Otherwise, all measurements go through the same uplink."),
        site.endpoints.map(endpoint => [h("h2", {}, named(endpoint.interface_type), ` (${endpoint.address})`), start(endpoint.address)]),
      ];
    },
  });
