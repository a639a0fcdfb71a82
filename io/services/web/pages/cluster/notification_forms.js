// The dialogs of the Notifications page.
import { h } from "./view.js";
import { app, notify, update } from "./state.js";
import { explain, write } from "./api.js";
import { ask } from "./dialog.js";
import { ask_live } from "./forms.js";
import { expire } from "./poll.js";
import { command, icon, isolated, list, quoted } from "./ui.js";

const TEST_TIMEOUT_MS = 20_000; // the node waits for the target, and then writes the result
const PAUSES = [
  { id: "30m", name: "30 minutes", seconds: 1800 },
  { id: "2h", name: "2 hours", seconds: 7200 },
  { id: "8h", name: "8 hours", seconds: 28_800 },
  { id: "24h", name: "1 day", seconds: 86_400 },
  { id: "168h", name: "7 days", seconds: 604_800 },
];

const SECRET = { name: "secret", type: "password", autocomplete: "new-password" };
const LOGIN = [
  { name: "user", label: "Username (optional)", autocomplete: "off", class: "half" },
  { ...SECRET, label: "Password or token", class: "half" },
];
/** `fields` are those that only some kinds have. @type {Record<string, {name: string, example: string, hint: string, fields: object[]}>} */
export const KINDS = {
  webhook: {
    name: "Webhook",
    example: "https://hooks.example.org/patronus",
    hint: "This URL receives signed JSON payloads.",
    fields: [{ ...SECRET, label: "Signing secret (optional)", hint: "Leave empty to generate a secret, which is shown only once." }],
  },
  slack: { name: "Slack", example: "https://hooks.slack.com/services/…", hint: "The URL of an incoming webhook.", fields: [] },
  teams: { name: "Teams", example: "https://….logic.azure.com/workflows/…", hint: "The URL of a workflow that posts to a channel.", fields: [] },
  ntfy: { name: "ntfy", example: "https://ntfy.example.org/topic", hint: "The server URL, followed by the topic.", fields: LOGIN },
  alertmanager: { name: "Alertmanager", example: "https://alertmanager.example.org:9093", hint: "The base URL of Alertmanager.", fields: LOGIN },
  mail: {
    name: "Email",
    example: "smtps://mail.example.org",
    hint: "The mail server URL, starting with smtp:// or smtps://.",
    fields: [
      { name: "to", label: "To", required: true, hint: "Separate multiple addresses with commas." },
      { name: "from", label: "From (optional)" },
      LOGIN[0],
      { ...LOGIN[1], label: "Password (optional)" },
    ],
  },
  heartbeat: {
    name: "Heartbeat",
    example: "https://watchdog.example.org/ping/…",
    hint: "The cluster pings this URL regularly, so that an external monitor can detect when all nodes are down.",
    fields: [],
  },
};

const path_of = (/** @type {string} */ name) => `notifications/targets/${encodeURIComponent(name)}`;
const addresses = (/** @type {string} */ text = "") => text.split(/[\s,;]+/).filter(Boolean);

/** @type {<Response>(method: string, path: string, body?: object, options?: object) => Promise<Response>} */
const change = (method, path, body, options) => write(method, path, body, { keyed: false, ...options }).finally(() => expire("notifications"));

/** Never throws, since a new secret is shown with the result. @type {(name: string) => Promise<[string, string]>} */
async function send_test(name) {
  try {
    /** @type {Api.NotificationTest} */
    const { delivered, node, error } = await change("POST", `${path_of(name)}/test`, undefined, { timeout_ms: TEST_TIMEOUT_MS });
    return delivered ? ["ok", `Delivered a test notification from ${node} to ${name}.`] : ["critical", `Failed to deliver a test notification from ${node} to ${name}: ${error}`];
  } catch (problem) {
    return ["critical", `Could not complete the test of ${name}. ${explain(problem)}`];
  }
}

/** @param {Api.NotificationTarget} target */
export async function test_target({ name }) {
  notify("advice", `Sending a test notification to ${name}…`, 0, `test ${name}`);
  const [kind, text] = await send_test(name);
  notify(kind, text, kind === "ok" ? 8 : 30, `test ${name}`);
}

/** The command omits the URL and the secret, to keep them out of the shell's history. @param {Record<string, string | undefined>} values */
const add_command = ({ name, kind, to, from, user, secret, authority, test }) =>
  [
    `patronusctl notify add ${name ? quoted(name) : "NAME"} URL --kind ${kind}`,
    ...addresses(to).map(address => `--to ${quoted(address)}`),
    from && `--from ${quoted(from)}`,
    user && `--user ${quoted(user)}`,
    secret && !user && "--secret-file FILE", // with a user, it asks for the password
    authority && "--target-ca FILE",
    test && "--test",
  ]
    .filter(Boolean)
    .join(" ");

/** The form's values, without the empty fields. @param {HTMLFormElement} form */
const entered = form =>
  Object.fromEntries(
    [...new FormData(form)].map(([name, value]) => [name, name === "secret" ? value : String(value).trim()]).filter(([, value]) => value),
  );

/** @param {string} kind */
function fields_of(kind) {
  const { example, hint, fields } = KINDS[kind];
  const oninput = (/** @type {{target: HTMLInputElement & {form: HTMLFormElement}}} */ { target }) => {
    if (target.name === "kind") {
      // A secret that was typed for one kind means something else for another.
      if (target.form.secret) target.form.secret.value = "";
      Object.assign(app.dialog, { fields: fields_of(target.value), problem: null });
    }
    app.dialog.command = add_command(entered(target.form));
    update();
  };
  const authority = h(
    "details",
    { key: "authority", oninput },
    h("summary", {}, "The target uses a certificate from a private CA"),
    h("label", {}, "CA certificate (PEM)", h("textarea", { name: "authority", spellcheck: "false" })),
  );
  return [
    { name: "name", label: "Name", required: true, placeholder: "ops", autocomplete: "off", class: "half" },
    { name: "kind", label: "Type", value: kind, options: Object.entries(KINDS).map(([id, { name }]) => [id, name]), class: "half" },
    { name: "url", label: "URL", required: true, placeholder: example, autocomplete: "off", spellcheck: "false", hint: `${hint} Only the host name is displayed after saving.` },
    ...fields,
    { name: "entered", view: () => authority, read: entered },
    { name: "test", label: "Send a test notification", type: "checkbox", value: true },
  ].map(field => ({ ...field, oninput }));
}

export const add_target = () =>
  ask({
    title: "Add a target",
    label: "Add target",
    fields: fields_of("webhook"),
    command: add_command({ kind: "webhook", test: "on" }),
    run: async (/** @type {{entered: Record<string, string>}} */ { entered: { test, to, ...target } }, /** @type {(text: string) => void} */ progress) => {
      /** @type {Api.NotificationTarget} */
      const { name, secret } = await change("POST", "notifications/targets", { ...target, ...(to && { to: addresses(to) }) });
      if (test) progress("Sending a test notification…");
      const [kind, text] = test ? await send_test(name) : [];
      return [
        h("p", {}, `Added target ${name}.`),
        secret && [h("p", {}, "Use this secret to verify signatures on the receiver. Copy it now; it won't be shown again:"), command(secret, { is_elsewhere: true })],
        kind && h("div", { class: `note ${kind}` }, icon(kind), h("span", {}, isolated(text))),
      ];
    },
  });

/** @param {Api.NotificationTarget} target */
export const remove_target = ({ name }) =>
  ask({
    title: `Remove target ${name}`,
    danger: true,
    label: "Remove target",
    confirm: name,
    text: "This target will receive no further notifications, even when open events are resolved. Its URL and secret will be deleted.",
    command: `patronusctl notify remove ${quoted(name)}`,
    run: async () => void (await change("DELETE", path_of(name))),
  });

export const pause = () =>
  ask_live({
    title: "Pause notifications",
    label: "Pause",
    text: "Pause notifications during planned maintenance. Heartbeats continue. When the pause ends, targets are notified of any unresolved problems.",
    fields: [{ name: "duration", label: "Duration", value: "2h", options: PAUSES.map(({ id, name }) => [id, name]) }],
    command: ({ duration }) => `patronusctl notify pause ${duration}`,
    run: async (/** @type {{duration: string}} */ { duration }) =>
      void (await change("PUT", "notifications/pause", { seconds: PAUSES.find(({ id }) => id === duration)?.seconds })),
  });

export const resume = () =>
  change("DELETE", "notifications/pause").then(
    () => notify("ok", "Notifications resumed."),
    problem => notify("critical", explain(problem, true)),
  );

/** @param {Api.Notifications} all */
export const confirm_targets = ({ targets, paused_until }) =>
  ask({
    title: "Confirm targets",
    label: "Send notifications",
    text:
      `This cluster will start sending notifications to ${list(targets.filter(target => target.needs_confirmation).map(target => target.name))}${paused_until ? ", and the pause will end" : ""}. ` +
      "Confirm if this cluster replaces the original. If it is a test copy, remove the targets instead.",
    command: "patronusctl notify resume",
    run: async () => void (await change("DELETE", "notifications/pause")),
  });
