// What a visitor without a session sees: the first start, an invitation, or the login. Also the state of the
// cluster, as far as anybody may know it.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { accepts_logins, create_admin, explain, may_have_session, use_invitation } from "./api.js";
import { command, icon } from "./ui.js";
import { field } from "./dialog.js";
import { setup_token_command, where_to_run } from "./installation.js";
import { verdict } from "./status.js";
import { begin_with_password, fault, form, is_logging_in, login, submit } from "./login.js";

function first_start() {
  return h(
    "form",
    {
      class: "card",
      key: "setup",
      onsubmit: submit(values => create_admin(values.token.trim(), values.email, values.name, values.password)),
    },
    h("h1", {}, "Create the first administrator"),
    h(
      "p",
      { class: "soft" },
      `Patronus replicates your data and user sessions across several nodes, so your service stays up when a node fails. This cluster has no users yet. To prove that you own it, enter the setup token from any node's log. To find the token, run this ${where_to_run()}:`,
    ),
    command(setup_token_command()),
    field(
      { name: "token", label: "Setup token", required: true, autocomplete: "off", spellcheck: "false" },
      form.problem,
    ),
    field({ name: "name", label: "Your name", required: true, autocomplete: "name" }, form.problem),
    field(
      { name: "email", label: "Email address", type: "email", required: true, autocomplete: "username" },
      form.problem,
    ),
    field(
      {
        name: "password",
        label: "Password",
        type: "password",
        required: true,
        autocomplete: "new-password",
        hint: "At least 12 characters.",
      },
      form.problem,
    ),
    fault(),
    h(
      "button",
      { class: "main", "aria-disabled": form.busy ? "true" : null },
      form.busy ? "Creating…" : "Create and log in",
    ),
  );
}

// The link in the address, and what the cluster says of it.
let invitation = { token: null };
const ASK_AGAIN_MS = 1000;

async function look_up(one) {
  try {
    one.user = await use_invitation(one.token);
  } catch (problem) {
    if ([401, 422].includes(problem.status)) one.refusal = problem;
    else if (one === invitation) setTimeout(() => look_up(one), ASK_AGAIN_MS);
  }
  update();
}

async function accept({ password }) {
  const { token, user } = invitation;
  let problem;
  await use_invitation(token, password).catch(why => (problem = why));
  // If a node died before it answered, the password may be set. Then the link counts as used.
  if (problem && problem.status !== 401 && !problem.maybe_applied) throw problem;
  await begin_with_password(user.email, password).catch(why => Promise.reject(problem ?? why));
  invitation = { token: null };
  location.replace("#/overview");
}

function invited() {
  if (invitation.token !== app.id) look_up((invitation = { token: app.id }));
  const { user, refusal } = invitation;
  if (!user && !refusal) return h("p", { class: "soft", key: "wait" }, "Checking the link…");
  if (refusal)
    return h(
      "div",
      { class: "card", key: "refused" },
      h(
        "div",
        { class: "body stack" },
        h("h1", {}, "This link is not valid"),
        h("p", {}, explain(refusal)),
        h("a", { class: "button", href: "#/overview" }, "Log in"),
      ),
    );
  return h(
    "form",
    { class: "card", key: `invitation ${user.id}`, onsubmit: submit(accept) },
    h("h1", {}, "Choose your password"),
    h("p", { class: "soft" }, "This link is for ", h("bdi", {}, user.name), " and can be used only once."),
    field({ name: "email", label: "Email address", value: user.email, readonly: true, autocomplete: "username" }),
    field(
      {
        name: "password",
        label: "Password",
        type: "password",
        required: true,
        autocomplete: "new-password",
        hint: "At least 12 characters.",
        mounted: node => node.focus(),
      },
      form.problem,
    ),
    fault(),
    h("button", { class: "main", "aria-disabled": form.busy ? "true" : null }, form.busy ? "Saving…" : "Save and log in"),
  );
}

const is_invitation = () => app.page === "invitation";
// Then this page is shown, also to a browser that has a session.
export const is_entering = () => is_invitation() || is_logging_in();

export function entry() {
  const status = app.data.status?.value;
  const found = verdict(status);
  // This browser has a session that nobody can renew now.
  const waits = status && !accepts_logins(status) && may_have_session();
  return h(
    "main",
    { key: "entry" },
    h(
      "div",
      { class: "entry" },
      h("p", { class: "brand", key: "brand" }, h("img", { src: app.icon, alt: "" }), "Patronus"),
      found.kind === "ok"
        ? h("p", { class: "ok", key: "state" }, icon("ok"), " The cluster is operational.")
        : found.kind !== "unknown" &&
            h(
              "div",
              { key: "state", class: `note ${found.kind}`, role: "status" },
              icon(found.kind),
              h(
                "div",
                { class: "stack" },
                h("p", {}, h("b", {}, found.text), " ", found.more),
                found.command && command(found.command),
                status &&
                  !accepts_logins(status) &&
                  h(
                    "p",
                    {},
                    waits
                      ? "You are still logged in. This page will resume once a leader is elected."
                      : "You can log in once a leader is elected.",
                  ),
              ),
            ),
      !status
        ? !app.is_stale && h("p", { class: "soft", key: "wait" }, "Connecting to the cluster…")
        : status.needs_admin
          ? first_start()
          : is_invitation()
            ? invited()
            : (!waits || is_logging_in()) && login(),
    ),
  );
}
