// Off-site copies, and snapshots with restore and preview.
import { h } from "./view.js";
import { app, dismiss, notify } from "./state.js";
import { Problem, about, ask_nodes, explain, may, read, who_answers, write } from "./api.js";
import { ask } from "./dialog.js";
import { file_command, installed } from "./installation.js";
import { expire } from "./poll.js";
import { download, upload } from "./snapshot_files.js";
import { ago, button, bytes, card, command, duration, empty, facts, list, pending, state, table, title, under } from "./ui.js";

const PATIENCE_MS = 120_000;
const SNAPSHOT_MS = 75_000; // a node reads the whole snapshot before it answers
const SILENCE_MS = 30_000;
const wait = ms => new Promise(resolve => setTimeout(resolve, ms));

// Has each node that has copies do this, and shows what came of it.
async function have_done(part, result) {
  const nodes = [...app.data.backups.value].filter(([, backup]) => backup.targets.length > 0);
  const ask_one = async node => {
    const { request } = await write("POST", about(node, `backup/${part}`), undefined, { keyed: false });
    for (const began = Date.now(); Date.now() - began < PATIENCE_MS; await wait(1000)) {
      const backup = await read(about(node, "backup/status"));
      if (backup[part].request >= request) return result(backup);
    }
    return "It takes longer than two minutes and continues. This page shows the result.";
  };
  return Promise.all(
    nodes.map(async ([node]) => {
      const done = await ask_one(node).catch(problem => state("critical", explain(problem)));
      return h("p", { key: node }, `${node}: `, done);
    }),
  );
}

const back_up = () =>
  ask({
    title: "Back up now",
    label: "Back up",
    text: "Every target of every node receives everything written until now.",
    command: "patronusctl backup now",
    run: () =>
      have_done("now", ({ now }) =>
        now.problem ? state("critical", now.problem) : state("ok", "Every target has everything written until now."),
      ),
  });
const verify = () =>
  ask({
    title: "Verify the copies",
    label: "Verify",
    text: "Every copy is restored to a temporary directory and compared. The cluster isn't changed.",
    command: "patronusctl backup verify",
    run: () =>
      have_done("verify", backup =>
        backup.targets.map(target => h("span", { key: target.name }, target.name, " ", verified(target), " ")),
      ),
  });
const take = () =>
  ask({
    title: "Take a snapshot",
    label: "Take snapshot",
    text: "A snapshot is a file with the whole state. The node that takes it keeps the latest four. Download it afterwards to have it elsewhere; the command does both.",
    command: file_command("snapshot save", ">", "state.snapshot"),
    run: async () => {
      await write("POST", "snapshots", undefined, { keyed: false, timeout_ms: SNAPSHOT_MS });
      expire("snapshots");
    },
  });

// Follows a restore until it ends. If its node fails, the others know whether it was completed.
async function end_of_restore(snapshot, begun, tell) {
  let now = { ...begun, driven_here: true };
  for (let heard = Date.now(); ; await wait(500)) {
    const is_it = now?.id === snapshot.id;
    if (is_it && (now.state === "done" || now.state === "failed")) return now;
    if (is_it && now.driven_here) {
      heard = Date.now();
      tell(`Restoring: ${now.rows_done ?? 0} of ${now.rows_total ?? "?"} rows…`);
    }
    if (Date.now() - heard > SILENCE_MS)
      throw new Problem(0, { detail: `node ${snapshot.node}, which restores, doesn't answer`, maybe_applied: true });
    now = await read(about(snapshot.node, "snapshots/restore"))
      .catch(() => read("snapshots/restore"))
      .catch(() => null);
  }
}

async function restore(snapshot) {
  const path = about(snapshot.node, "snapshots/restore");
  const checking = notify("ok", "The snapshot is being checked…", 0, "restore");
  let preview;
  try {
    const wish = { id: snapshot.id, dry_run: true, other_cluster: true };
    preview = await write("POST", path, wish, { keyed: false, timeout_ms: SNAPSHOT_MS });
  } catch (problem) {
    return ask({ title: "This snapshot can't be restored", text: problem.message });
  } finally {
    dismiss(checking);
  }
  ask({
    title: "Restore a snapshot",
    danger: true,
    label: "Restore",
    confirm: "restore",
    text: [
      !preview.same_cluster && h("b", {}, "This snapshot is of another cluster. "),
      `Keys, sites and policies become those of ${duration(preview.age_ms)} ago. What was written since is lost. Users, passwords and nodes stay. Other sessions end: ${preview.sessions_end}. `,
      preview.left_out_text && h("b", {}, `Some keys are ${preview.left_out_text}. `),
      "The command needs the downloaded file.",
    ],
    effects: [
      ["Keys", preview.keys_now, preview.keys],
      ["Sites", preview.sites_now, preview.sites],
      ["Policies", preview.policies_now, preview.policies],
    ],
    command: file_command(
      `snapshot restore --into-cluster${preview.same_cluster ? "" : " --other-cluster"}`,
      "<",
      `${snapshot.id}.snapshot`,
    ),
    run: async (_, tell) => {
      const wish = { id: snapshot.id, other_cluster: !preview.same_cluster };
      const begun = await write("POST", path, wish, { keyed: false, timeout_ms: SNAPSHOT_MS });
      const now = await end_of_restore(snapshot, begun, tell);
      return now.state === "failed"
        ? state("critical", now.error)
        : h(
            "p",
            {},
            `Restored. ${now.keys_put} entries were written, ${now.keys_deleted} deleted, ${now.keys_unchanged} were equal.`,
          );
    },
  });
}

const verified = target =>
  !target.verified
    ? state("unknown", "not verified yet")
    : target.verified.ok
      ? [state("ok", "verified "), ago(target.verified.at)]
      : state("critical", `verification failed: ${target.verified.detail}`);

export const backups = {
  title: () => "Backups",
  needs: () => [
    {
      name: "backups",
      path: `backup/status of ${who_answers()}`,
      load: () => ask_nodes("backup/status"),
      every: 2,
    },
    ...(may("admin")
      ? [
          {
            name: "snapshots",
            path: `snapshots of ${who_answers()}`,
            load: () => ask_nodes("snapshots"),
            every: 10,
          },
        ]
      : []),
  ],
  view() {
    const known = app.data.backups?.value;
    if (!known?.size) return [title("Backups"), pending("backups"), exports()];
    const has_copies = [...known.values()].some(backup => backup.targets.length > 0);
    const nodes = app.data.status.value.nodes.filter(node => !["expected", "replica"].includes(node.standing));
    const options = { role: "admin", why_not: has_copies ? "" : "No node has a backup target." };
    return [
      title(
        "Backups",
        button("Verify now", verify, options),
        button("Back up now", back_up, options),
      ),
      has_copies
        ? nodes.map(({ id }) => card(`Off-site copies of ${id}`, copies(known.get(id))))
        : card("Off-site copies", no_copies()),
      may("admin") && snapshots(),
      exports(),
    ];
  },
};

function no_copies() {
  const [how, line] = installed({
    usual: [
      "On each node, install Litestream 0.3.14, copy /usr/share/doc/patronus/examples/backup.conf to /etc/patronus/backup.conf with mode 0600, write the target and its credentials there, and run:",
      "systemctl enable --now patronus-backup",
    ],
    local: ["Install Litestream or npm, and start again without PATRONUS_BACKUP_TARGETS=off:", "make stop && make run"],
    compose: ["Start the services litestream1 to 3, in deploy/compose:", "docker compose up -d"],
    kubernetes: [
      "In deploy/kubernetes, enable components/backup and create its Secret, as README.md shows. Then:",
      "kubectl apply -k . && ./update.sh",
    ],
    dev: ["A development node doesn't."],
  });
  return empty(
    "No off-site copies",
    `If all nodes are lost, so is the data. Each node can copy its database to another place every second. ${how}`,
    line && command(line),
  );
}

const copies = backup =>
  !backup
    ? h("p", { class: "body" }, state("unknown", "The node doesn't answer."))
    : [
        backup.problem && h("p", { class: "body" }, state("critical", backup.problem)),
        backup.targets.map(target),
        !backup.problem &&
          backup.targets.length === 0 &&
          h("p", { class: "body" }, state("warning", "The node has no off-site copy.")),
      ];

const target = one =>
  h(
    "div",
    { class: "body", key: one.name },
    facts([
      ["Target", h("code", {}, one.url)],
      [
        "Behind",
        one.lag_ms == null
          ? "first copy under way"
          : state(one.lag_ms > 60_000 ? "critical" : "ok", duration(one.lag_ms)),
      ],
      ["Keys of namespaces", one.state_problem ? state("critical", one.state_problem) : ["copied ", ago(one.state_at)]],
      ["Restore", verified(one)],
    ]),
  );

function snapshots() {
  const known = app.data.snapshots?.value;
  if (!known?.size) return card("Snapshots", h("div", { class: "body" }, pending("snapshots")));
  const kept = [...known].flatMap(([node, { items }]) => items.map(one => ({ ...one, node })));
  return card(
    "Snapshots",
    kept.length === 0
      ? empty(`No snapshots on ${list([...known.keys()])}`, "Take one before a change that you may want to undo.")
      : table(
          "snapshots",
          kept,
          [
            {
              name: "Taken",
              value: one => -one.made_ms,
              view: one => [ago(new Date(one.made_ms).toISOString()), under(`${one.node}, ${bytes(one.bytes)}`)],
            },
            { name: "Node", class: "middle", value: one => one.node },
            { name: "Size", class: "middle", value: one => one.bytes, view: one => bytes(one.bytes) },
            { name: "Revision", class: "middle", value: one => one.revision },
            {
              name: "Actions",
              class: "end pair",
              value: () => "",
              view: one => [
                button("Download", () => download(one), { kind: "plain", role: "" }),
                button("Restore…", () => restore(one), { kind: "plain", role: "admin" }),
              ],
            },
          ],
          one => `${one.node} ${one.id}`,
          "Taken",
        ),
    button("Upload", upload, { role: "admin" }),
    button("Take a snapshot", take, { role: "admin" }),
  );
}

const report = one => state(one.lags ? "warning" : "ok", `${one.lags ? "lags: " : ""}${duration(one.age_seconds * 1000 || 1000)} ago`);
function exports() {
  const all = app.data.status?.value?.exports;
  return card(
    "Exports to PostgreSQL",
    all
      ? table(
          "exports",
          all,
          [
            { name: "Place", width: "55%", value: one => one.place, view: one => h("bdi", { title: one.place }, one.place) },
            { name: "Revision", class: "middle", value: one => one.revision },
            { name: "Last report", value: one => one.age_seconds, view: report },
          ],
          one => one.key,
        )
      : h(
          "div",
          { class: "body stack" },
          h("p", { class: "soft" }, "None. With your database's URL, this keeps a copy there for reports:"),
          command("patronusctl export postgres postgres://USER@HOST/DATABASE --follow"),
        ),
  );
}
