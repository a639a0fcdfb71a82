// The nodes, and the actions on them.
import { h } from "./view.js";
import { app } from "./state.js";
import { request, write } from "./api.js";
import { balancer_card, balancer_need } from "./balancers.js";
import { chart, charts, past, range_buttons } from "./past.js";
import { ask } from "./dialog.js";
import { ask_live, needs_version_2 } from "./forms.js";
import { installed, log_command, start_command } from "./installation.js";
import { invitation_card, invitation_needs, invite } from "./invitations.js";
import { link_card } from "./links.js";
import { behind, condition, disks, node_table, outcome, verdict, why_no_transfer, zone_outlook } from "./status.js";
import { tolerance, transfer } from "./transfer.js";
import { button, bytes, card, command, count, empty, facts, pending, search, since, state, title } from "./ui.js";

// Actions on nodes.

const majority = voters => Math.floor(voters / 2) + 1;

function remove(node) {
  const status = app.data.status.value;
  const voting = status.nodes.filter(one => one.voter);
  const voters = voting.length;
  const left = voting.filter(one => one !== node);
  const spare = left.filter(one => one.healthy).length - majority(left.length);
  const path = `cluster/nodes/${encodeURIComponent(node.id)}`;
  ask_live({
    title: `Remove ${node.id} from the cluster`,
    danger: true,
    label: "Remove node",
    confirm: node.id,
    text: "The node drains, leaves and stops. Its data directory can't be used again; the machine can join again with an empty one.",
    effects: [
      ["Leader", status.leader, node.id === status.leader ? "another node" : "the same"],
      ["Voting nodes", voters, left.length],
      ["Majority", majority(voters), majority(left.length)],
      ["Nodes that may fail", status.failure_tolerance, Math.max(0, spare)],
    ],
    fields: [{ name: "revoke", label: "Revoke its certificate, so that the machine can't join again", type: "checkbox" }],
    command: ({ revoke }) => `patronusctl node remove ${node.id}${revoke ? " --revoke" : ""}`,
    check: () => request("DELETE", `${path}?dry_run=1`, { keyed: false }),
    run: async ({ revoke }) => {
      await write("DELETE", revoke ? `${path}?revoke=1` : path);
      return h("p", {}, `${node.id} leaves the cluster. It disappears from the list when it has stopped.`);
    },
  });
}

function rebuild(node) {
  const status = app.data.status.value;
  const path = `admin/reinit/${encodeURIComponent(node.id)}`;
  ask({
    title: `Rebuild ${node.id}`,
    danger: true,
    label: "Rebuild node",
    confirm: node.id,
    text: "The node moves its data aside and receives everything from the others. It has no vote until it has caught up.",
    effects: [
      ["Leader", status.leader, "the same"],
      ["Nodes that may fail", tolerance(status), "one fewer, until it has caught up"],
    ],
    command: `patronusctl node reinit ${node.id}`,
    check: () => request("POST", `${path}?dry_run=1`, { keyed: false }),
    run: async () => {
      await write("POST", path);
      return h("p", {}, `${node.id} is being rebuilt. The list of nodes shows how far it is.`);
    },
  });
}

const drain = node =>
  ask({
    title: node.draining ? `End the drain of ${node.id}` : `Drain ${node.id}`,
    label: node.draining ? "End drain" : "Drain node",
    text: node.draining
      ? "The node takes new clients again."
      : "The node takes no new clients and gives up leadership. Then you can restart its machine. A restart ends the drain.",
    command: `patronusctl node ${node.draining ? "undrain" : "drain"} ${node.id}`,
    run: async () => {
      const path = `admin/${node.draining ? "undrain" : "drain"}?node=${encodeURIComponent(node.id)}`;
      await write("POST", path, undefined, { keyed: false });
      return h("p", {}, node.draining ? `${node.id} takes part again.` : `${node.id} drains. It takes no new clients.`);
    },
  });

const weigh = node =>
  ask_live({
    title: `Change the weight of ${node.id}`,
    text: "Load balancers share new clients by the nodes' weights. With 0, they also take its present clients away. It still votes.",
    fields: [{ name: "weight", label: "Weight, 0 to 100", type: "number", value: node.weight, required: true }],
    command: ({ weight }) => `patronusctl node weight ${node.id} ${weight}`,
    label: "Save",
    run: async body => void (await write("PUT", `cluster/nodes/${encodeURIComponent(node.id)}/weight`, body)),
  });

// Containers are added by their own files, and need no token.
function add_button(status) {
  const [text, line] = installed({
    usual: [],
    compose: ["In deploy/compose, this adds a fourth node. The file says how to add more.", "docker compose -f compose.yml -f fourth-node.yml up -d"],
    kubernetes: [
      "Raise replicas in the chart's values, upgrade, and run update.sh. With the plain manifests, raise count in kustomization.yaml. Each node needs a machine of its own.",
      "helm upgrade RELEASE deploy/helm/patronus --reuse-values --set replicas=5",
    ],
  });
  if (text) return button("Add node", () => ask({ title: "Add a node", text, command: line }), { role: "" });
  const why_not = installed({
    usual: status.signs_certificates
      ? ""
      : "This cluster doesn't sign certificates, so it can't invite a node. Give the new node one from patronusctl tls issue.",
    local: "make run always has three nodes.",
    dev: "A development node stays alone.",
  });
  return button("Add node", () => invite("node"), { role: "admin", why_not });
}

const is_down = id => app.data.status?.value?.nodes?.find(node => node.id === id)?.healthy === false;

export const nodes = {
  title: () => app.id || "Nodes",
  needs: () => [
    { name: "history", path: "cluster/history", every: 5 },
    ...(app.id
      ? [
          { name: "node", path: `cluster/nodes/${encodeURIComponent(app.id)}`, every: 2, of: app.id },
          !is_down(app.id) && past(`metrics/timeseries?node=${encodeURIComponent(app.id)}`),
        ].filter(Boolean)
      : [disks, balancer_need, ...invitation_needs()]),
  ],
  view() {
    const status = app.data.status?.value;
    if (!status?.nodes) return pending("status");
    if (app.id)
      return node_view(
        status,
        status.nodes.find(node => node.id === app.id),
      );
    return [
      title(
        "Nodes",
        add_button(status),
        button("Transfer leadership", () => transfer(), { why_not: why_no_transfer(status) }),
      ),
      h(
        "section",
        { class: "card", key: "nodes" },
        h(
          "div",
          { class: "head" },
          h("p", { class: "grow" }, state(verdict(status).kind, verdict(status).text), " ", zone_outlook(status)),
          search("nodes", "nodes"),
        ),
        node_table(status),
      ),
      link_card(status),
      balancer_card(),
      invitation_card(),
    ];
  },
};

function node_view(status, node) {
  if (!node)
    return empty(`There is no node ${app.id}`, "It may have been removed.", h("a", { href: "#/nodes" }, "All nodes"));
  const is_replica = node.role === "replica";
  if (!node.healthy && !is_replica) return down_view(status, node);
  const others = node.id !== status.leader && node.voter && !node.draining;
  const voters = status.nodes.filter(one => one.voter && one !== node);
  const is_last = !node.draining && !voters.some(one => one.healthy && !one.draining);
  return [
    h("p", { key: "up" }, h("a", { href: "#/nodes" }, "Nodes")),
    title(
      [node.id, " ", node.id === status.leader && h("span", { class: "badge leader" }, "leader")],
      others && button("Make it leader", () => transfer(node.id), { key: "transfer" }),
      button(node.draining ? "End drain" : "Drain", () => drain(node), {
        key: "drain",
        why_not: is_last ? "No other node would take new clients." : "",
      }),
      node.voter && button("Weight", () => weigh(node), { role: "admin", key: "weight", why_not: needs_version_2() }),
      !is_replica && node.id !== status.leader && button("Rebuild", () => rebuild(node), { role: "admin", key: "rebuild" }),
      !is_replica &&
        button("Remove", () => remove(node), {
          role: "admin",
          key: "remove",
          why_not: voters.length ? "" : "This is the only voting node.",
        }),
    ),
    h(
      "div",
      { class: "columns", key: "facts" },
      card(
        "State",
        h(
          "div",
          { class: "body" },
          facts([
            ["State", state(...condition(status, node))],
            ["If it fails now", outcome(status, node)],
            ["Behind the leader", node.id !== status.leader && behind(status, node)],
            [
              "Space for the log",
              {
                plenty: "enough",
                low: state("warning", "nearly full"),
                none: state("critical", "full"),
                unknown: "unknown",
              }[node.log_room],
            ],
            ["Address", h("code", {}, node.address || "unknown")],
            ["Zone", node.zone],
            ["Version", node.version || "unknown"],
            ["Certificate", certificate(app.data.node?.value?.report)],
          ]),
        ),
      ),
      components(),
      memory(app.data.node?.value?.report),
    ),
    range_buttons(),
    charts(({ others }) => [
      chart("Disk: time of a write", "disk_ms", "ms"),
      chart("Time without a leader", "pause_ms", "ms"),
      others.map(other => chart(`${other.node}, reachable from here`, "reachable_pct", "%", other.samples)),
      chart("Requests", "requests_per_second", "/s"),
      chart("Processor", "cpu_pct", "%"),
    ]),
  ];
}

// Nobody can ask the node, so this says how it comes back.
const down_view = (status, node) => [
  h("p", { key: "up" }, h("a", { href: "#/nodes" }, "Nodes")),
  title(
    node.id,
    button("Remove", () => remove(node), { role: "admin" }),
  ),
  card(
    "State",
    h(
      "div",
      { class: "body stack" },
      facts([
        ["State", state(...condition(status, node))],
        ["Address", h("code", {}, node.address || "unknown")],
      ]),
      node.standing !== "expected" && [
        h("p", {}, "Start it, or see in its log why it ended:"),
        command(`${start_command([node.id])}\n${log_command(node.id)}`),
        h("p", { class: "soft" }, "Its measurements are on its own disk. They appear here when it runs again."),
      ],
    ),
  ),
];

const RENEW_DAYS = 21;
function certificate(report) {
  if (!report?.certificate_ends.length) return null;
  const days = Math.floor((Math.min(...report.certificate_ends) * 1000 - Date.now()) / 86_400_000);
  if (days < 0) return state("critical", "expired: “To do” on the Overview has the command");
  return state(days < RENEW_DAYS ? "warning" : "ok", `expires in ${count(days, "day")}`);
}

const POOLS = {
  data: "Data",
  history: "Histories of keys",
  restore: "A restore",
  staged_writes: "Large writes",
  log: "Writes in progress",
  scripts: "Lua scripts",
  verification: "Checks of backups",
  checkpoint: "Changes for the next checkpoint",
  clients: "Requests and responses",
  log_cache: "Cache of the log",
  deletions: "Deletions for watches",
  tracking: "Client tracking",
  other: "Everything else",
};

function memory(report) {
  if (!report?.memory) return null;
  const pools = Object.entries(report.memory.pools).sort((a, b) => b[1] - a[1]);
  const used = pools.reduce((sum, [, size]) => sum + size, 0);
  const total = state(used > 0.9 * report.memory_bytes ? "warning" : "ok", `${bytes(used)} of ${bytes(report.memory_bytes)}`);
  const rows = pools.filter(([, size]) => size > 0).map(([name, size]) => [POOLS[name] ?? name, bytes(size)]);
  return card("Memory", h("div", { class: "body" }, facts([["In use", total], ...rows])));
}

const COMPONENTS = {
  wal: "writes its log to disk",
  keys: "can read the signing key",
  clients: "has room for clients",
  sdwan: "probes sites",
  database: "keeps the dashboard's database",
  leader: "hears a leader",
  replication: "keeps up with the leader",
  vote: "has a vote",
  admission: "is admitted as a replica",
  clock: "has the right time",
};

function components() {
  const node = app.data.node?.value;
  if (!node?.report)
    return card(
      "Components",
      h("div", { class: "body" }, node ? h("p", { class: "soft" }, "The node has not reported lately.") : pending("node")),
    );
  return card(
    "Components",
    h(
      "ul",
      { class: "body stack", role: "list" },
      node.report.components.map(one =>
        h(
          "li",
          { key: one.name, class: "row" },
          state(one.ok ? "ok" : one.tolerated ? "warning" : "critical", one.name),
          h("span", { class: "soft small grow" }, one.ok ? COMPONENTS[one.name] : one.reason),
          !one.ok && h("span", { class: "soft small" }, "for ", since(one.since)),
        ),
      ),
    ),
  );
}
