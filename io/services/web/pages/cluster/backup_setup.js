// The dialog that turns backups on by setting the first backup target.
import { h } from "./view.js";
import { write } from "./api.js";
import { ask_live, invalid } from "./forms.js";
import { manual_link } from "./manual_links.js";
import { expire } from "./poll.js";
import { command, quoted, state } from "./ui.js";

const TEST_MS = 75_000; // the node writes to the target before it responds

/** @type {(values: { url: string, key: string, secret: string }) => Promise<unknown>} */
async function turn_on(values) {
  const [url, key, secret] = [values.url, values.key, values.secret].map(text => text.trim());
  if (key && !secret) throw invalid("secret", "is required with an access key ID");
  const target = { url, ...(key && { key }), ...(secret && { secret }) };
  const stored = await write("PUT", "backup/targets", { targets: [target] }, { timeout_ms: TEST_MS });
  expire("backups", "backup", "checklist");
  return [
    h("p", {}, "The target is saved. The Backups page shows when the first backup is complete."),
    stored.warnings?.map((/** @type {string} */ text) => h("p", {}, state("advice", text))),
    h("p", {}, "To restore after losing all nodes, you need a recovery kit. Create it now, and keep it outside the cluster:"),
    command("patronusctl backup kit recovery.kit"),
  ];
}

export const turn_on_backups = () =>
  ask_live({
    title: "Turn on backups",
    label: "Turn on",
    text: ["The cluster continuously archives every change to this target, encrypted, and keeps 7 days by default. ", manual_link("reference/backups#targets", "Supported targets")],
    fields: [
      {
        name: "url",
        label: "Target URL",
        required: true,
        autocomplete: "off",
        placeholder: "s3://BUCKET/patronus?region=REGION",
        hint: "An S3 bucket, an Azure container (abs://), or a directory that all nodes share (file:///).",
      },
      { name: "key", label: "Access key ID", autocomplete: "off", hint: "For S3 only." },
      {
        name: "secret",
        label: "Secret key",
        type: "password",
        autocomplete: "new-password",
        hint: "It is stored encrypted. Leave empty to use each node's environment or machine role.",
      },
    ],
    command: ({ url }) => `patronusctl backup set ${quoted(url.trim() || "URL")}`,
    run: turn_on,
  });
