// What the cluster's status means, in the words of an operator.
import { h } from "./view.js";
import { app } from "./state.js";
import { ask_nodes, contact, who_answers } from "./api.js";
import { completed, installed, start_command } from "./installation.js";
import { finding_link } from "./manual_links.js";
import { command, count, duration, icon, isolated, list, sentence, since, state, table } from "./ui.js";

// {kind, text, more, command}: the answer to "does it work, and what do I do?" `otherwise` is a last resort and its
// command, and `covers` lists the findings that say the same.
export function verdict(status) {
  if (app.is_stale)
    return {
      kind: "critical",
      text: "The cluster is unreachable.",
      more: `Last updated ${duration(app.age_ms)} ago. Retrying every second. Check that the nodes and the load balancer are running:`,
      command: "patronusctl doctor",
    };
  if (!status) return { kind: "unknown", text: "Connecting to the cluster…" };
  if (!status.cluster_id)
    return {
      kind: "warning",
      text: "The cluster has not formed yet.",
      more: `This node is waiting${status.waits_for ? `: ${status.waits_for}` : " for other nodes"}.`,
    };
  const voters = (status.nodes ?? []).filter(node => node.voter);
  const down = voters.filter(node => !node.healthy && !node.link_down).map(node => node.id);
  if (!status.healthy) return no_writes(status, voters, down);
  if (!status.nodes) return { kind: "ok", text: "Writes are available." };
  if (status.clients?.refused_writes?.some(({ scope }) => scope === "cluster"))
    return { kind: "warning", text: "The cluster's quota is full.", more: "Writes that need more space are refused." };
  const spare = status.failure_tolerance;
  if (voters.length === 1)
    return {
      kind: "warning",
      text: "Writes are available, but there is only one voting node.",
      more: "If this node fails, writes become unavailable. Add two more nodes.",
      covers: ["one_voter"],
    };
  const text =
    spare === 0
      ? "Writes are available, but the cluster cannot tolerate another node failure."
      : `Writes are available. The cluster tolerates ${spare} node failure${spare === 1 ? "" : "s"}.`;
  if (down.length)
    return {
      kind: "warning",
      text,
      more: `${list(down)} ${down.length === 1 ? "is" : "are"} down.`,
      command: start_command(down),
      otherwise: [`If ${down.length === 1 ? "this machine" : "a machine"} is permanently lost`, `patronusctl node remove ${down.length === 1 ? down[0] : "NAME"}`],
      covers: ["silent", "no_spare"],
    };
  return { kind: spare === 0 ? "warning" : "ok", text, more: zone_outlook(status) };
}

// Undefined if no voter has a zone.
export function zone_outlook(status) {
  if (!status.zones || !status.healthy) return undefined;
  const fatal = status.zones.filter(zone => zone.if_lost === "stops").map(zone => zone.name);
  return fatal.length ? `If zone ${fatal.join(" or ")} fails, writes become unavailable.` : "The cluster survives the loss of any zone.";
}

// Each node reports these while there is no leader.
const NO_LEADER = ["silent", "not_ready", "no_spare", "no_quorum"];

function no_writes(status, voters, down) {
  // The status says the same if a majority can't take entries because it lags.
  if (status.writes === "disks_full" && status.nodes?.every(node => node.log_room !== "none"))
    return {
      kind: "critical",
      text: "Writes are unavailable. Nodes are catching up.",
      more: "Writes resume when a majority of the nodes has caught up with the leader.",
    };
  if (status.writes === "disks_full")
    return {
      kind: "critical",
      text: "Writes are unavailable. The disks are full.",
      more: "Free up space on the nodes' data disks. No restart is required.",
      covers: ["disks_full"],
    };
  if (status.writes === "upgrade_pending")
    return {
      kind: "critical",
      text: "Writes are unavailable. The upgrade is not finished.",
      more: "Start every member with this release, or remove the lost ones. To see what the upgrade is waiting for, run:",
      command: "patronusctl upgrade status",
      covers: ["upgrade_pending"],
    };
  if (!status.nodes)
    return {
      kind: "critical",
      text: "Writes are unavailable. There is no leader.",
      more: "A majority of the nodes must be running. To see which nodes are down, run this on a node or in its container:",
      command: "patronusctl doctor",
    };
  const missing = status.quorum - (voters.length - down.length);
  const strangers = voters.filter(node => node.healthy && node.role === "nonmember").map(node => node.id);
  if (missing <= 0 && missing + strangers.length > 0)
    return {
      kind: "critical",
      text: `Writes are unavailable. ${list(strangers)} can't vote.`,
      more: "A node without its original disk doesn't count towards the quorum. For the remedy, run:",
      command: "patronusctl doctor",
    };
  if (missing <= 0)
    return {
      kind: "critical",
      text: "Writes are unavailable. A leader election is in progress.",
      more: "This usually takes a few seconds at most. Writes are held until a leader is elected.",
      covers: NO_LEADER,
    };
  return {
    kind: "critical",
    text: `Writes are unavailable. ${list(down)} ${down.length === 1 ? "is" : "are"} down.`,
    more: `${status.quorum} of ${voters.length} nodes must be running. Start ${missing === down.length ? list(down) : `${["none", "one", "two", "three"][missing]} of them`}${installed({ usual: "", kubernetes: ". To see why Kubernetes has not done so, run" })}:`,
    command: start_command(down),
    otherwise: ["If their disks are permanently lost", "patronusctl node recover --skip-unreachable"],
    covers: NO_LEADER,
  };
}

export function answer(status, ...actions) {
  const found = verdict(status);
  return h(
    "section",
    { class: `card answer ${found.kind}`, key: "answer", "aria-label": "Status" },
    icon(found.kind),
    h(
      "div",
      { class: "stack" },
      h(
        "div",
        {},
        h("h1", { tabindex: -1 }, found.text),
        found.more && h("p", {}, found.more),
        !found.command && leading(status),
      ),
      found.command &&
        h(
          "div",
          { class: "stack", key: "command" },
          command(found.command),
          found.otherwise &&
            h("p", { class: "small" }, `${found.otherwise[0]}: `, h("code", {}, completed(found.otherwise[1]))),
          h("p", { class: "small" }, finding_link(found.kind === "critical" ? "no_quorum" : "silent")),
          leading(status),
        ),
    ),
    actions.length > 0 && h("div", { class: "row", key: "actions" }, actions),
  );
}

function leading(status) {
  if (!status?.nodes) return null;
  const change = app.data.history?.value?.changes?.[0];
  const parts = [status.leader ? `${status.leader} is the leader` : "no leader"];
  if (status.leader && change?.leader === status.leader)
    parts[0] = h("span", {}, `${status.leader} has been the leader for `, since(change.time));
  return h("p", { class: "soft" }, parts, ` · term ${status.term} · page served by ${app.node ?? contact.node}`);
}

// A name at the beginning keeps its case.
const capitalized = (text, name) => (name && text.startsWith(name) ? text : sentence(text));
const with_code = text => completed(text).split("`").map((part, at) => (at % 2 ? h("code", {}, part) : part));

// The text of a finding or an event about `name`.
export const finding_text = (text, name) => isolated(capitalized(text, name));

// Its remedy. The command has a line of its own, to copy it, unless it is a last resort, such as to remove a node: that is
// not for copying in a hurry.
export function help_for({ code, remedy, command: line, last_resort = false }) {
  const has_line = line && !last_resort;
  const rest = has_line && remedy.endsWith(line) ? remedy.slice(0, -line.length) : remedy;
  return [
    rest && h("p", { class: "soft small" }, with_code(capitalized(rest, "patronusctl"))),
    // completed() has adapted it to the installation already.
    has_line && command(completed(line), { is_elsewhere: true }),
    h("p", { class: "small" }, finding_link(code)),
  ];
}

// Why leadership can't move now; empty if it can.
export const why_no_transfer = status =>
  status?.nodes?.some(node => node.voter && node.healthy && !node.draining && node.id !== status.leader)
    ? ""
    : "No other voting node is ready to become the leader.";

// What the loss of a node would mean now.
export function outcome(status, node) {
  if (!status.healthy || !node.healthy || !node.voter) return h("span", { class: "soft" }, "–");
  if (node.if_lost === "stops") return state("critical", "writes stop");
  const pause = node.id === status.leader ? "brief pause, then " : "";
  return state("ok", `${pause}writes continue`);
}

function down_for(status, node) {
  if (node.last_contact_ms >= 1000) return ` for ${duration(node.last_contact_ms)}`;
  if (node.last_contact_ms > 0) return "";
  // This leader has never heard the node.
  const change = app.data.history?.value?.changes?.[0];
  return status.leader && change?.leader === status.leader
    ? ` for over ${duration(Date.now() - Date.parse(change.time))}`
    : "";
}

export function condition(status, node) {
  if (node.standing === "expected") return ["unknown", "expected, not joined yet"];
  if (node.role === "replica")
    return !node.healthy ? ["unknown", "replica, unreachable"] : node.draining ? ["unknown", "replica, stopping"] : ["ok", "replica"];
  if (node.link_down) return ["warning", "link down"];
  if (!node.healthy) return ["critical", `down${down_for(status, node)}`];
  if (node.role === "nonmember") return ["critical", "unrecognised data disk"];
  if (node.diverged) return ["warning", "state diverged"];
  if (node.draining) return ["warning", "draining"];
  if (node.log_room === "none" || node.log_room === "low") return ["warning", "disk full"];
  if (!node.voter) return ["warning", node.standing === "leaving" ? "leaving" : "learner, catching up"];
  if (node.slow_network || node.slow_disk) return ["warning", node.slow_network ? "slow network" : "slow disk"];
  if (node.weight === 0) return ["warning", "weight 0, no client traffic"];
  if (status.leader && (node.canary || node.weight < 100)) return ["ok", `${node.canary ? "canary" : "ready"}, weight ${node.weight}`];
  return status.leader ? ["ok", "ready"] : ["unknown", "no leader"];
}

export function behind(status, node) {
  // Only a leader knows how far the others are.
  if (!node.healthy || !status.leader || node.id === status.leader || (node.role === "replica" && !node.applied_index)) return "–";
  return node.lag_entries ? count(node.lag_entries, "entry", "entries") : "up to date";
}

// The time of a write to each node's log.
export const disks = {
  name: "disks",
  get path() {
    return `disks ${who_answers()}`;
  },
  every: 10,
  load: () => ask_nodes("metrics/timeseries?points=60"),
};
const disk_ms = node =>
  node.healthy
    ? app.data.disks?.value
        ?.get(node.id)
        ?.samples.map(sample => sample.disk_ms)
        .findLast(value => value != null)
    : null;

const columns = status => [
  {
    name: "Node",
    value: node => node.id,
    view: node => [
      h("a", { href: `#/nodes/${encodeURIComponent(node.id)}` }, node.id),
      " ",
      node.id === status.leader && h("span", { class: "badge leader" }, "leader"),
    ],
    width: "20%",
  },
  ...(status.zones ? [{ name: "Zone", class: "middle", width: "12%", value: node => node.zone ?? "–" }] : []),
  { name: "State", value: node => condition(status, node)[1], view: node => state(...condition(status, node)) },
  {
    name: "Failure impact",
    class: "middle",
    width: "30%",
    value: node => node.if_lost,
    view: node => outcome(status, node),
  },
  { name: "Lag", class: "wide end", width: "10%", value: node => node.lag_entries, view: node => behind(status, node) },
  {
    name: "Disk write",
    class: "wide end",
    width: "9%",
    value: disk_ms,
    view: node => {
      const value = disk_ms(node);
      return value == null ? "–" : `${value.toFixed(1)} ms`;
    },
  },
  { name: "Version", class: "wide end", width: "9%", value: node => node.version || "–" },
];
export const node_table = status => table("nodes", status.nodes, columns(status));

// Where a node keeps backups.
/** @type {(backup: Record<string, any>) => Record<string, any>[]} */
export const places = backup => [...backup.archives, ...backup.targets];
