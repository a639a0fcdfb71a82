// The transfer of leadership, which the Overview and the Nodes page offer.
import { h } from "./view.js";
import { app } from "./state.js";
import { write } from "./api.js";
import { ask } from "./dialog.js";

/** @param {With<Api.ClusterStatus, "nodes">} status */
export const tolerance = status =>
  `${status.failure_tolerance} of ${status.nodes.filter(node => node.voter).length} voting nodes`;

/** @param {string} [target] */
export function transfer(target) {
  const status = app.data.status.value;
  ask({
    title: target ? `Transfer leadership to ${target}` : "Transfer leadership",
    text: "Writes pause briefly while the new leader takes over. No writes are lost.",
    effects: [
      ["Leader", status.leader, target ?? "another ready node"],
      ["Failure tolerance", tolerance(status), "unchanged"],
    ],
    command: `patronusctl leader transfer${target ? ` --to ${target}` : ""}`,
    label: "Transfer leadership",
    run: async () => {
      /** @type {Api.ForceElectionResponse} */
      const done = await write("POST", "admin/force-election", target ? { target } : {}, { keyed: false });
      return h("p", {}, `Transferred leadership from ${done.old_leader} to ${done.new_leader} in ${done.took_ms} ms.`);
    },
  });
}
