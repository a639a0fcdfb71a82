// What the cluster's status means, in the words of an operator.
import { h } from "./view.js";
import { app } from "./state.js";
import { ask_nodes, contact, who_answers } from "./api.js";
import { completed, installed, start_command } from "./installation.js";
import { command, count, duration, icon, isolated, list, sentence, since, state, table } from "./ui.js";

const NUMBERS = ["No", "One", "Two", "Three"];

// {kind, text, more, command}: the answer to "does it work, and what do I do?" `otherwise` is a last resort and its
// command, and `covers` lists the findings that say the same.
export function verdict(status) {
  if (app.is_stale)
    return {
      kind: "critical",
      text: "No node answers.",
      more: `What you see is ${duration(app.age_ms)} old. The page tries again every second. See whether the nodes and the load balancer run:`,
      command: "patronusctl doctor",
    };
  if (!status) return { kind: "unknown", text: "Asking the cluster…" };
  if (!status.cluster_id)
    return {
      kind: "warning",
      text: "There is no cluster yet.",
      more: `This node waits: ${status.waits_for ?? "for other nodes"}.`,
    };
  const voters = (status.nodes ?? []).filter(node => node.voter);
  const down = voters.filter(node => !node.healthy && !node.link_down).map(node => node.id);
  if (!status.healthy) return no_writes(status, voters, down);
  if (!status.nodes) return { kind: "ok", text: "Writes work." };
  const spare = status.failure_tolerance;
  if (voters.length === 1)
    return {
      kind: "warning",
      text: "Writes work. This is the only voting node.",
      more: "If it fails, nobody can write. Add two more nodes.",
      covers: ["one_voter"],
    };
  const text =
    spare === 0
      ? "Writes work. No other node may fail."
      : `Writes work. ${NUMBERS[spare] ?? spare} more node${spare === 1 ? "" : "s"} can fail.`;
  if (down.length)
    return {
      kind: "warning",
      text,
      more: `${list(down)} ${down.length === 1 ? "is" : "are"} down.`,
      command: start_command(down),
      otherwise: [`If ${down.length === 1 ? "this machine" : "a machine"} is lost for good`, `patronusctl node remove ${down.length === 1 ? down[0] : "NAME"}`],
      covers: ["silent", "no_spare"],
    };
  return { kind: spare === 0 ? "warning" : "ok", text, more: zone_outlook(status) };
}

// Undefined if no voter has a zone.
export function zone_outlook(status) {
  if (!status.zones || !status.healthy) return undefined;
  const fatal = status.zones.filter(zone => zone.if_lost === "stops").map(zone => zone.name);
  return fatal.length ? `If zone ${fatal.join(" or ")} fails, nobody can write.` : "The cluster survives the loss of any zone.";
}

// Each node reports these while there is no leader.
const NO_LEADER = ["silent", "not_ready", "no_spare", "no_quorum"];

function no_writes(status, voters, down) {
  if (status.writes === "disks_full")
    return {
      kind: "critical",
      text: "Nobody can write. The disks are full.",
      more: "Free space on the nodes' data disks. Nothing has to be restarted.",
      covers: ["disks_full"],
    };
  if (!status.nodes)
    return {
      kind: "critical",
      text: "Nobody can write. There is no leader.",
      more: "A majority of the nodes must run. On a node, or in its container, this shows which are down:",
      command: "patronusctl doctor",
    };
  const missing = status.quorum - (voters.length - down.length);
  if (missing <= 0)
    return {
      kind: "critical",
      text: "Nobody can write. The nodes elect a leader.",
      more: "This usually takes less than a few seconds. Writes wait meanwhile.",
      covers: NO_LEADER,
    };
  return {
    kind: "critical",
    text: `Nobody can write. ${list(down)} ${down.length === 1 ? "is" : "are"} down.`,
    more: `${status.quorum} of ${voters.length} nodes must run. Start ${missing === down.length ? list(down) : `${["none", "one", "two", "three"][missing]} of them`}${installed({ usual: "", kubernetes: ". This shows why Kubernetes can't" })}:`,
    command: start_command(down),
    otherwise: ["If their disks are lost for good", "patronusctl node recover --skip-unreachable"],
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
          leading(status),
        ),
    ),
    actions.length > 0 && h("div", { class: "row", key: "actions" }, actions),
  );
}

function leading(status) {
  if (!status?.nodes) return null;
  const change = app.data.history?.value?.changes?.[0];
  const parts = [status.leader ? `${status.leader} leads` : "no leader"];
  if (status.leader && change?.leader === status.leader)
    parts[0] = h("span", {}, `${status.leader} has led for `, since(change.time));
  return h("p", { class: "soft" }, parts, ` · term ${status.term} · page served by ${app.node ?? contact.node}`);
}

// A name at the beginning keeps its case.
const capitalized = (text, name) => (name && text.startsWith(name) ? text : sentence(text));
const with_code = text => completed(text).split("`").map((part, at) => (at % 2 ? h("code", {}, part) : part));

// The text of a finding or an event about `name`.
export const finding_text = (text, name) => isolated(capitalized(text, name));

// Its remedy. The command has a line of its own, to copy it, unless it is a last resort, such as to remove a node: that is
// not for copying in a hurry.
export function help_for({ remedy, command: line, last_resort = false }) {
  const has_line = line && !last_resort;
  const rest = has_line && remedy.endsWith(line) ? remedy.slice(0, -line.length) : remedy;
  return [
    rest && h("p", { class: "soft small" }, with_code(capitalized(rest, "patronusctl"))),
    // completed() has adapted it to the installation already.
    has_line && command(completed(line), { is_elsewhere: true }),
  ];
}

// Why leadership can't move now; empty if it can.
export const why_no_transfer = status =>
  status?.nodes?.some(node => node.voter && node.healthy && !node.draining && node.id !== status.leader)
    ? ""
    : "No other voting node is ready to lead.";

// What the loss of a node would mean now.
export function outcome(status, node) {
  if (!status.healthy || !node.healthy || !node.voter) return h("span", { class: "soft" }, "–");
  if (node.if_lost === "stops") return state("critical", "nobody can write");
  const pause = node.id === status.leader ? "short pause, then " : "";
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
  if (node.standing === "expected") return ["unknown", "expected, has not joined yet"];
  if (node.role === "replica")
    return !node.healthy ? ["unknown", "replica, not reached"] : node.draining ? ["unknown", "replica, stops"] : ["ok", "replica"];
  if (node.link_down) return ["warning", "link down"];
  if (!node.healthy) return ["critical", `down${down_for(status, node)}`];
  if (node.role === "nonmember") return ["critical", "has another disk than the cluster knows"];
  if (node.diverged) return ["warning", "state differs"];
  if (node.draining) return ["warning", "draining"];
  if (node.log_room === "none" || node.log_room === "low") return ["warning", "disk full"];
  if (!node.voter) return ["warning", node.standing === "leaving" ? "leaving" : "catching up, no vote yet"];
  if (node.slow_network || node.slow_disk) return ["warning", node.slow_network ? "slow network" : "slow disk"];
  if (node.weight === 0) return ["warning", "weight 0, gets no clients"];
  if (status.leader && (node.canary || node.weight < 100)) return ["ok", `${node.canary ? "canary" : "ready"}, weight ${node.weight}`];
  return status.leader ? ["ok", "ready"] : ["unknown", "has no leader"];
}

export function behind(status, node) {
  if (!node.healthy || node.id === status.leader) return "–";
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
    name: "If it fails now",
    class: "middle",
    width: "30%",
    value: node => node.if_lost,
    view: node => outcome(status, node),
  },
  { name: "Behind", class: "wide end", width: "10%", value: node => node.lag_entries, view: node => behind(status, node) },
  {
    name: "Disk",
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

// Where a node keeps backups. Nodes of earlier releases report no archives.
/** @type {(backup: Record<string, any>) => Record<string, any>[]} */
export const places = backup => [...(backup.archives ?? []), ...backup.targets];
