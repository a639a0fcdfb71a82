// The dialogs that change a site, and the one with its responder's command.
import { h } from "./view.js";
import { update } from "./state.js";
import { read, write } from "./api.js";
import { ask, field } from "./dialog.js";
import { invalid, needs_version_2 } from "./forms.js";
import { cluster_now, maintenance_of, named } from "./network.js";
import { expire } from "./poll.js";
import { local_text, typed_time } from "./range.js";
import { button, command } from "./ui.js";

/** @typedef {import("./network.js").Site} Site */

const ENDPOINTS_MAX = 8;
const UNITS_MS = { m: 60_000, h: 3_600_000, d: 86_400_000 };

/** As they are written, where an unknown cost is null. @type {(site: Site) => any[]} */
const endpoints_of = site =>
  site.endpoints.map(({ address, interface_type, ...more }) => ({ address, interface_type, cost_per_gb: more.cost_unknown ? null : more.cost_per_gb }));

/** A site is replaced as a whole, unless somebody has changed it meanwhile. @type {(site: Site, changes: object) => Promise<void>} */
async function change(site, changes) {
  const endpoints = endpoints_of(site);
  const headers = { "If-Match": `"${site.mod_revision}"` };
  await write("PUT", `sites/${site.id}`, { name: site.name, endpoints, ...changes }, { headers });
  expire("sites", "site", "paths", "alarms");
}

/** A field of a dialog, with a row for each endpoint. @param {Partial<import("./network.js").Endpoint>[]} endpoints */
function endpoint_rows(endpoints) {
  let rows = endpoints.map((endpoint, key) => ({ ...endpoint, key }));
  let next_key = rows.length;
  const add = () => {
    rows.push({ key: next_key++ });
    update();
  };
  /** @type {(row: typeof rows[0], at: number, errors: {field: string}[]) => object} */
  const row_view = (row, at, errors) => {
    /** @type {(member: "address" | "interface_type" | "cost_per_gb", label: string, more: object) => object} */
    const input = (member, label, more) =>
      field(/** @type {any} */ ({
        name: `${member}_${row.key}`,
        label,
        value: row[member] ?? "",
        "aria-label": `${label} of line ${at + 1}`,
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
      input("cost_per_gb", "Cost per GB", { type: "number", min: 0, placeholder: "unknown" }),
      h("button", { type: "button", class: "plain", onclick: remove, "aria-label": `Remove line ${at + 1}` }, "Remove"),
    );
  };
  return {
    name: "endpoints",
    view: (/** @type {any} */ problem) =>
      h(
        "fieldset",
        { class: "endpoints", key: "endpoints" },
        h("legend", {}, "Endpoints"),
        h("p", { class: "hint" }, "One for each internet connection, with the address and UDP port of its responder."),
        rows.map((row, at) => row_view(row, at, problem?.errors ?? [])),
        button("Add endpoint", add, { role: "", why_not: rows.length < ENDPOINTS_MAX ? "" : `A site has at most ${ENDPOINTS_MAX} endpoints.` }),
      ),
    read: (/** @type {HTMLFormElement} */ form) =>
      rows.map(({ key }) => ({
        address: form[`address_${key}`].value.trim(),
        interface_type: form[`interface_type_${key}`].value.trim(),
        cost_per_gb: form[`cost_per_gb_${key}`].value === "" ? null : Number(form[`cost_per_gb_${key}`].value),
      })),
  };
}

/** Without a site, it adds one. @param {Site} [site] */
export function edit_site(site) {
  const too_old = needs_version_2();
  const disabled = Boolean(too_old);
  const tags_text = site?.tags?.join(", ") ?? "";
  /** @type {(name: "latitude" | "longitude", label: string, max: number) => object} */
  const degrees = (name, label, max) => ({ name, label, type: "number", min: -max, max, value: site?.[name], disabled, class: "half" });
  ask({
    title: site ? `Edit ${site.name}` : "Add a site",
    label: site ? "Save" : "Add site",
    fields: [
      { name: "name", label: "Name", value: site?.name, required: true, dir: "auto" },
      endpoint_rows(site ? endpoints_of(site) : [{}]),
      { name: "tags", label: "Tags", value: tags_text, disabled, hint: too_old || "With commas, such as europe, hub. The map groups sites by them." },
      degrees("latitude", "Latitude", 90),
      degrees("longitude", "Longitude", 180),
    ],
    run: async (/** @type {Record<string, any>} */ { name, endpoints, tags, latitude, longitude }) => {
      const details = { tags: tags.split(",").map((/** @type {string} */ tag) => tag.trim()).filter(Boolean), latitude, longitude };
      // Older nodes refuse fields that they don't know.
      const body = { name, endpoints, ...(!too_old && details) };
      if (site) return change(site, body);
      const { id } = await write("POST", "sites", body);
      expire("sites");
      location.hash = `#/sites/${id}`;
    },
  });
}

/** @param {Site} site */
export function plan_maintenance(site) {
  const window = maintenance_of(site);
  const [from, until] = window ? [window.from, window.until].map(iso => local_text(Date.parse(iso))) : ["", "2h"];
  ask({
    title: `Maintenance of ${site.name}`,
    label: "Set maintenance",
    text: "During this time the site and its policies raise no alarms. Measurements and path selection continue.",
    fields: [
      { name: "from", label: "Begin", value: from, placeholder: "now", hint: "Empty, or a time such as 2030-01-31 22:00, in this browser's time zone." },
      { name: "until", label: "Duration or end", value: until, required: true, hint: "Such as 30m, 2h, 1d, or a time." },
      { name: "reason", label: "Reason", value: window?.reason, dir: "auto" },
    ],
    command: `patronusctl site set ${site.id} --maintenance 2h`,
    run: async (/** @type {Record<string, string>} */ typed) => {
      const begin = typed.from.trim() ? typed_time("from", typed.from) : null;
      const [, number, unit] = typed.until.trim().match(/^(\d{1,4}) *(m|h|d)(?:in|ours?|ays?)?$/) ?? [];
      const end = unit ? (begin ?? cluster_now()) + Number(number) * UNITS_MS[/** @type {"m"} */ (unit)] : typed_time("until", typed.until);
      if (end <= Math.max(begin ?? 0, cluster_now())) throw invalid("until", "must be in the future, and after the beginning");
      const maintenance = { from: begin === null ? undefined : new Date(begin), until: new Date(end), reason: typed.reason.trim() || undefined };
      await change(site, { maintenance });
    },
  });
}

/** @param {Site} site */
export const end_maintenance = site =>
  ask({
    title: `End the maintenance of ${site.name}`,
    label: "End maintenance",
    text: "Failures of the site and its policies raise alarms again.",
    command: `patronusctl site set ${site.id} --maintenance off`,
    run: () => change(site, { maintenance: null }),
  });

/** @param {Site} site */
export const remove_site = site =>
  ask({
    title: `Delete ${site.name}`,
    danger: true,
    label: "Delete site",
    confirm: site.name,
    text: "Its endpoints are no longer probed. A site that a policy uses can't be deleted.",
    command: `patronusctl site remove ${site.id}`,
    run: async () => {
      await write("DELETE", `sites/${site.id}`);
      expire("sites");
      location.hash = "#/sites";
    },
  });

/** @param {Site} site */
export const show_responder = site =>
  ask({
    title: `Responder of ${site.name}`,
    text: "Run this at each endpoint of the site. The key proves to the nodes that the answers come from there. Keep it secret.",
    label: "Show with the key",
    run: async () => {
      const { key } = await read(`sites/${site.id}/probe-key`);
      const start = (/** @type {string} */ address) =>
        command(
          `(umask 077; echo ${key} > site.key)\npatronusctl probe-responder --site ${site.id} --key-file site.key --listen 0.0.0.0:${address.split(":").at(-1)}`,
          { is_elsewhere: true },
        );
      if (site.endpoints.length < 2) return start(site.endpoints[0]?.address ?? "7700");
      return [
        h("p", {}, "Start one responder for each line. If they run on one machine, give each its line's own address instead of 0.0.0.0. Otherwise all lines are measured through the same one."),
        site.endpoints.map(one => [h("h2", {}, named(one.interface_type), ` (${one.address})`), start(one.address)]),
      ];
    },
  });
