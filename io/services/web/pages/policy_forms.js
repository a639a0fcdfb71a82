// The dialogs that change a policy.
import { app } from "./state.js";
import { write } from "./api.js";
import { ask } from "./dialog.js";
import { LIMITS } from "./network.js";
import { expire } from "./poll.js";

/** @typedef {import("./network.js").Policy} Policy */

/** What the best path has, and why another one isn't used. @type {Record<string, string[]>} */
const PREFERENCES = {
  score: ["the highest score", "lower score"],
  latency: ["the shortest round trip", "longer round trip"],
  loss: ["the least packet loss", "more packet loss"],
  cost: ["the lowest cost", "more expensive"],
};
/** A node of a later version may know others. @param {Policy} policy */
export const preference = ({ prefer }) => PREFERENCES[prefer] ?? [prefer, "another path is better"];

/** Without a policy, it adds one. @param {Policy} [policy] */
export function edit_policy(policy) {
  const options = app.data.sites.value.map((/** @type {import("./network.js").Site} */ site) => [site.id, site.name]);
  ask({
    title: policy ? `Edit ${policy.name}` : "Add a policy",
    label: policy ? "Save" : "Add policy",
    fields: [
      { name: "name", label: "Name", value: policy?.name, required: true, dir: "auto" },
      { name: "source_site", label: "From", options, value: policy?.source_site ?? options[0]?.[0], class: "half" },
      { name: "destination_site", label: "To", options, value: policy?.destination_site ?? options[1]?.[0], class: "half" },
      {
        name: "prefer",
        label: "Prefer the path with",
        options: Object.entries(PREFERENCES).map(([id, [best]]) => [id, best]),
        value: policy?.prefer ?? "score",
      },
      ...LIMITS.map(({ limit, what, unit }, at) => ({
        name: limit,
        label: `Limit of the ${what} (${unit})`,
        type: "number",
        min: 0,
        value: policy?.[limit],
        hint: at === 0 ? "Paths above a limit are not used. Empty: no limit." : null,
      })),
      { name: "enabled", label: "Enabled", type: "checkbox", value: policy?.enabled ?? true },
    ],
    run: async (/** @type {object} */ body) => {
      if (policy) await write("PUT", `policies/${policy.id}`, body, { headers: { "If-Match": `"${policy.mod_revision}"` } });
      else await write("POST", "policies", body);
      expire("policies", "paths", "alarms");
    },
  });
}

/** @param {Policy} policy */
export const remove_policy = policy =>
  ask({
    title: `Delete ${policy.name}`,
    danger: true,
    label: "Delete policy",
    confirm: policy.name,
    command: `patronusctl policy remove ${policy.id}`,
    text: "Nothing selects a path for this traffic afterwards. Paths that no other policy needs are no longer measured.",
    run: async () => {
      await write("DELETE", `policies/${policy.id}`);
      expire("policies", "paths");
      location.hash = "#/policies";
    },
  });
