// The link matrix, on the Nodes page.
import { h } from "./view.js";
import { card, state, table } from "./ui.js";

/** @param {number} us */
const in_ms = us => `${(Math.ceil(us / 100) / 10).toFixed(1)} ms`;

/** @param {Api.Link | undefined} link */
function link_view(link) {
  if (!link || link.state === "unknown") return state("unknown", "unknown");
  if (link.state === "down") return state("critical", "down");
  const time = in_ms(link.round_trip_us ?? 0);
  return link.state === "slow" ? state("warning", `${time}, ${link.stalled_percent} % stalled`) : state("ok", time);
}

/** @param {With<Api.ClusterStatus, "nodes">} status */
export function link_card({ nodes, network }) {
  const members = nodes.filter(node => node.role !== "replica" && node.role !== "expected");
  if (!network || members.length < 2) return null;
  /** @type {(from: Api.Node, to: Api.Node) => Api.Link | undefined} */
  const link = (from, to) => network.find(row => row.node === from.id)?.links.find(candidate => candidate.peer === to.id);
  const columns = members.map(to => ({
    name: `To ${to.id}`,
    value: (/** @type {Api.Node} */ from) => link(from, to)?.round_trip_us ?? 0,
    view: (/** @type {Api.Node} */ from) => (from === to ? "–" : link_view(link(from, to))),
  }));
  return card("Links between nodes", [
    table("links", members, [{ name: "From", value: (/** @type {Api.Node} */ from) => from.id }, ...columns]),
    h("p", { class: "body soft small" }, "Mean round-trip time over the last 30 probes. Links between followers are required for leader elections."),
  ]);
}
