// Users, sessions, tokens of programs, signing keys, and the audit log.
import { h } from "./view.js";
import { app, notify } from "./state.js";
import { contact, explain, may, read, read_all, session, write } from "./api.js";
import { ask } from "./dialog.js";
import { ask_live, invalid, needs_version_2 } from "./forms.js";
import { factors_card, own_factors } from "./factors.js";
import { login_help } from "./installation.js";
import { own_tokens, personal_tokens_card } from "./personal_tokens.js";
import { expire } from "./poll.js";
import { user_needs, user_view } from "./reach.js";
import { expiry, last_use, revoke } from "./tokens.js";
import { ago, button, card, command, empty, pending, quoted, search, table, time_of, title, under } from "./ui.js";

const ROLES = [
  ["member", "member: may use applications, and what grants permit"],
  ["viewer", "viewer: may see everything but users and private namespaces"],
  ["operator", "operator: may also write"],
  ["admin", "admin: may do everything"],
];

const roles = () => ROLES.slice(needs_version_2() ? 1 : 0);
const DAY_MS = 86_400_000;
const LIVES = [["", "never"], ...[1, 7, 30, 90, 365].map(days => [days, `in ${days} day${days > 1 ? "s" : ""}`])];
const is_last_admin = user =>
  user?.role === "admin" &&
  !list("users").some(
    one => one.id !== user.id && one.role === "admin" && !one.disabled && !one.invited_until && !one.provider,
  );

const link_view = ({ user, token, url, expires_at }) => [
  h("p", {}, `Send this link to ${user.email}. It is shown only here, and works once until ${time_of(expires_at)}.`),
  command(url ?? new URL(`#/invitation/${token}`, document.baseURI).href, { is_elsewhere: true }),
];
const invite_user = () =>
  ask_live({
    title: "Invite a user",
    label: "Create link",
    text: "You get a link with which the user chooses a password.",
    fields: [
      { name: "name", label: "Name", required: true },
      { name: "email", label: "Email address", type: "email", required: true, autocomplete: "off" },
      { name: "role", label: "Role", options: roles(), value: "viewer" },
    ],
    command: ({ name, email, role }) =>
      `patronusctl user invite ${quoted(email || "EMAIL")} --name ${quoted(name || "NAME")} --role ${role}`,
    run: async fields => {
      const made = await write("POST", "users/invitations", fields, { keyed: false });
      expire("users");
      return link_view(made);
    },
  });
const edit_user = user =>
  ask_live({
    title: user ? `Edit ${user.name}` : "Add a user",
    label: user ? "Save" : "Add user",
    text: user ? "It is only saved if nobody has changed the user meanwhile." : null,
    fields: [
      { name: "name", label: "Name", value: user?.name, required: true },
      { name: "email", label: "Email address", type: "email", value: user?.email, required: true, autocomplete: "off" },
      user?.username && {
        name: "username",
        label: "Username",
        value: user.username,
        required: true,
        autocomplete: "off",
        hint: "Applications know the user by it, so a new one may open another account there.",
      },
      {
        name: "role",
        label: "Role",
        options: is_last_admin(user) ? ROLES.slice(-1) : roles(),
        value: user?.role ?? "viewer",
        hint: is_last_admin(user) && "The last administrator keeps this role, and can't be disabled.",
      },
      !user?.provider && {
        name: "password",
        label: user ? "New password" : "Password",
        type: "password",
        required: !user,
        autocomplete: "new-password",
        hint: user ? "Empty: unchanged. A new one ends all sessions of this user." : "At least 12 characters.",
      },
      user &&
        user.id !== session.user?.id &&
        !user.provider &&
        !needs_version_2() && {
          name: "reset",
          label: "Replace the password by a link to choose one, and end all sessions",
          type: "checkbox",
        },
      user?.factors?.length > 0 &&
        user.id !== session.user?.id && {
          name: "drops_factors",
          label: "Remove all second factors, and end all sessions (needs your login of the last ten minutes)",
          type: "checkbox",
        },
      user && !is_last_admin(user) && { name: "disabled", label: "Disabled: can't log in", type: "checkbox", value: user.disabled },
    ].filter(Boolean),
    command: ({ name, email, role }) =>
      user ? null : `patronusctl user add ${quoted(email || "EMAIL")} --name ${quoted(name || "NAME")} --role ${role}`,
    run: async ({ password, reset, drops_factors, ...fields }) => {
      if (fields.username === user?.username) delete fields.username;
      if (password && reset) throw invalid("password", "must be empty if the user is to choose one");
      const saved = await write(
        user ? "PUT" : "POST",
        user ? `users/${user.id}` : "users",
        password ? { ...fields, password } : fields,
        user ? { headers: { "If-Match": `"${user.mod_revision}"` } } : {},
      );
      expire("users");
      user &&= saved; // for another attempt, if the next request fails
      if (drops_factors) user = await write("DELETE", `users/${user.id}/factors`, undefined, { keyed: false });
      if (!reset) return;
      return link_view(await write("POST", `users/${user.id}/invitation`, undefined, { keyed: false }));
    },
  });
async function remove_user(user) {
  const report = user.username
    ? await read(`users/${user.id}/access?limit=1`).catch(problem => void notify("critical", explain(problem)))
    : { created_tokens: [] };
  if (!report) return;
  const created = report.created_tokens.map(token => token.name);
  ask({
    title: `Delete ${user.name}`,
    danger: true,
    label: "Delete user",
    confirm: user.email,
    text: "The sessions, personal tokens and invitations of this user end at once.",
    fields: created.length
      ? [{ name: "revokes", label: `Also revoke the API tokens that this user has created: ${created.join(", ")}`, type: "checkbox" }]
      : [],
    run: async ({ revokes }) => {
      await write("DELETE", `users/${user.id}${revokes ? "?revoke_tokens=1" : ""}`);
      expire("users", "tokens");
    },
  });
}
export const change_password = () =>
  ask({
    title: "Change your password",
    label: "Change password",
    fields: [
      {
        name: "current_password",
        label: "Current password",
        type: "password",
        required: true,
        autocomplete: "current-password",
      },
      {
        name: "new_password",
        label: "New password",
        type: "password",
        required: true,
        autocomplete: "new-password",
        hint: "At least 12 characters. Your other sessions end.",
      },
    ],
    run: async values => {
      await write("POST", "auth/change-password", values);
      return h("p", {}, "Your password is changed. Your other sessions have ended.");
    },
  });

const names_in = text => text.split(/[\s,]+/).filter(Boolean);
const add_token = () =>
  ask_live({
    title: "Add a token for a program",
    label: "Create token",
    fields: [
      { name: "name", label: "Name", required: true, hint: "Which program uses it." },
      { name: "role", label: "Role", options: roles(), value: "viewer" },
      { name: "days", label: "Expires", options: LIVES },
      {
        name: "namespaces",
        label: "Namespaces",
        hint: "Separated by spaces. With them, the token permits only their keys. Empty: everything that the role permits.",
      },
      !needs_version_2() && {
        name: "redis_namespace",
        label: "Own Redis databases",
        hint: "The namespace of its database 0. The token then permits only its 16 databases and the namespaces above.",
      },
      !needs_version_2() && {
        name: "etcd_namespace",
        label: "Own etcd namespace",
        hint: "For its keys of etcd's API. The token then permits only this and the namespaces above.",
      },
      app.data.status?.value?.cluster_version >= 3 && {
        name: "hosts",
        label: "Hosts of applications",
        hint: "Separated by spaces. The token passes only their login. Empty: none for a member, and otherwise all.",
      },
    ],
    command: ({ name, role, days, namespaces, redis_namespace, etcd_namespace, hosts = "" }) =>
      [
        `patronusctl token add --role ${role}`,
        days && `--expires ${days}d`,
        ...names_in(namespaces).map(one => `--namespace ${quoted(one)}`),
        redis_namespace && `--redis ${quoted(redis_namespace)}`,
        etcd_namespace && `--etcd ${quoted(etcd_namespace)}`,
        ...names_in(hosts).map(one => `--host ${quoted(one)}`),
        name.startsWith("-") && "--",
        quoted(name || "NAME"),
      ]
        .filter(Boolean)
        .join(" "),
    run: async ({ name, role, days, namespaces, redis_namespace, etcd_namespace, hosts = "" }) => {
      const only = names_in(namespaces);
      const expires_at = days ? new Date(Date.now() + contact.ahead_ms + days * DAY_MS).toISOString() : undefined;
      const own = { ...(redis_namespace && { redis_namespace }), ...(etcd_namespace && { etcd_namespace }) };
      const made = await write(
        "POST",
        "tokens",
        { name, role, expires_at, ...(only.length > 0 && { namespaces: only }), ...own, ...(hosts.trim() && { hosts: names_in(hosts) }) },
        { keyed: false },
      );
      expire("tokens");
      return [h("p", {}, "Copy the token now. It is shown only once."), command(made.token)];
    },
  });
const end_session = one =>
  ask({
    title: "End this session",
    label: "End session",
    text: `${browser(one)}, ${one.address}. The user of this session must log in again.`,
    run: async () => {
      await write("DELETE", `auth/sessions/${one.id}`);
      expire("sessions");
    },
  });
async function show_sessions(user) {
  const found = await read(`users/${user.id}/sessions`).catch(problem => void notify("critical", explain(problem)));
  if (!found) return;
  const others = found.items.filter(one => !one.current);
  const end = async chosen => {
    for (const one of others.filter(one => chosen[`session-${one.id}`]))
      await write("DELETE", `auth/sessions/${one.id}`).catch(problem => problem.status === 404 || Promise.reject(problem));
    expire("sessions");
  };
  ask({
    title: `Sessions of ${user.name}`,
    label: "End the selected sessions",
    text: others.length === 0 && (found.items.length > 0 ? "There is only this one." : "This user is not logged in."),
    fields: others.map(one => ({
      name: `session-${one.id}`,
      label: `${browser(one)}, ${one.address}, last used ${time_of(one.last_seen)}`,
      type: "checkbox",
      value: true,
    })),
    command: others.length > 0 && `patronusctl session revoke --user ${user.id}`,
    run: others.length > 0 && end,
  });
}
const rotate = () =>
  ask({
    title: "Replace the signing key",
    label: "Replace key",
    text: "New access tokens are signed with a new key. Nobody is logged out.",
    command: "patronusctl key rotate",
    run: async () => {
      await write("POST", "keys/rotate");
      return h("p", {}, "The key is replaced.");
    },
  });

const browser = one =>
  /(Edg|Firefox|Chrome|Safari|patronusctl|curl)/.exec(one.user_agent)?.[1]?.replace("Edg", "Edge") ||
  one.user_agent ||
  "unknown program";
/** @type {(token: any, unlimited: string) => string} */
const scope_of = (token, unlimited) =>
  token.role === "member"
    ? "by grants"
    : [
        ...token.namespaces,
        token.redis_namespace && `${token.redis_namespace} (its Redis databases)`,
        token.etcd_namespace && `${token.etcd_namespace} (its etcd keys)`,
      ]
        .filter(Boolean)
        .join(", ") || unlimited;
const invitation_badge = until =>
  h(
    "span",
    { class: "badge", title: time_of(until) },
    Date.parse(until) > Date.now() + contact.ahead_ms ? "invited" : "link expired",
  );
const list = name => app.data[name]?.value?.items;
const loading = name => h("div", { class: "body" }, pending(name));

const overview = {
  needs: () => [
    { name: "sessions", path: "auth/sessions", every: 5 },
    ...own_factors(),
    ...own_tokens(),
    ...(may("admin")
      ? [
          { name: "users", every: 5, load: async () => ({ items: await read_all("users", false) }) },
          { name: "tokens", path: "tokens", every: 5 },
        ]
      : []),
  ],
  view: () => [
    title(
      "Access",
      !session.user?.provider && button("Change password", change_password, { role: "viewer" }),
      may("admin") && button("Replace signing key", rotate, { role: "admin" }),
      may("admin") && h("a", { class: "button", href: "#/history?show=actions,logins" }, "Audit log"),
    ),
    may("admin") &&
      card(
        "Users",
        list("users")
          ? table("users", list("users"), [
              {
                name: "Name",
                value: user => user.name,
                view: user => [
                  h("a", { href: `#/access/${encodeURIComponent(user.id)}`, title: user.name }, user.name),
                  user.id === session.user?.id && [" ", h("span", { class: "badge" }, "you")],
                  user.disabled && [" ", h("span", { class: "badge" }, "disabled")],
                  user.invited_until && [" ", invitation_badge(user.invited_until)],
                  user.provider && [" ", h("span", { class: "badge", title: user.provider }, "SSO")],
                  user.factors?.length > 0 && [" ", h("span", { class: "badge", title: user.factors.join(", ") }, "2FA")],
                  under(`${user.email}, ${user.role}`),
                ],
              },
              { name: "Email address", class: "middle", value: user => user.email },
              { name: "Role", class: "middle", value: user => user.role, width: "12%" },
              { name: "Groups", class: "middle", value: user => user.groups?.join(", ") ?? "", width: "16%" },
              {
                name: "Sessions",
                class: "middle",
                width: "12%",
                value: () => "",
                view: user =>
                  user.invited_until !== undefined &&
                  button("Show", () => show_sessions(user), { kind: "plain", role: "admin", name: `Show the sessions of ${user.name}` }),
              },
              {
                name: "Actions",
                class: "end",
                value: () => "",
                view: user => [
                  button("Edit", () => edit_user(user), { kind: "plain", role: "admin", name: `Edit ${user.name}` }),
                  user.id !== session.user?.id &&
                    button("Delete", () => remove_user(user), {
                      kind: "plain",
                      role: "admin",
                      name: `Delete ${user.name}`,
                    }),
                ],
              },
            ])
          : loading("users"),
        search("users", "users"),
        button("Invite user", invite_user, { role: "admin", why_not: needs_version_2() }),
        button("Add user", () => edit_user(), { role: "admin" }),
      ),
    may("admin") &&
      card(
        "Tokens of programs",
        !list("tokens")
          ? loading("tokens")
          : list("tokens").length === 0
            ? empty("No tokens", "A program logs in with a token of its own instead of a user's password.")
            : table("tokens", list("tokens"), [
                {
                  name: "Name",
                  value: token => token.name,
                  view: token => [
                    h("span", { title: token.name }, token.name),
                    under(`${token.role}, ${scope_of(token, "all namespaces")}`),
                  ],
                },
                { name: "Role", class: "middle", value: token => token.role, width: "16%" },
                { name: "Namespaces", class: "middle", value: token => scope_of(token, "all") },
                { name: "Last used", class: "middle", value: token => token.last_used_at ?? "", view: last_use },
                {
                  name: "Expires",
                  value: token => token.expires_at ?? "never",
                  view: token => [expiry(token), under(["used ", last_use(token)])],
                },
                {
                  name: "Actions",
                  class: "end tight",
                  value: () => "",
                  view: token =>
                    button("Revoke", () => revoke(token), {
                      kind: "plain",
                      role: "admin",
                      name: `Revoke ${token.name}`,
                    }),
                },
              ], undefined, "Name"),
        search("tokens", "tokens"),
        button("Add token", add_token, { role: "admin" }),
      ),
    factors_card(),
    personal_tokens_card(),
    card(
      "Your sessions",
      list("sessions")
        ? table("sessions", list("sessions"), [
            {
              name: "Program",
              value: browser,
            },
            { name: "Address", class: "middle", value: one => one.address },
            { name: "Last used", value: one => one.last_seen, view: one => ago(one.last_seen) },
            {
              name: "Actions",
              class: "end",
              value: () => "",
              view: one =>
                one.current
                  ? h("span", { class: "badge" }, "this one")
                  : button("End", () => end_session(one), {
                      kind: "plain",
                      role: "viewer",
                      name: `End the session of ${browser(one)}`,
                    }),
            },
          ])
        : loading("sessions"),
      search("sessions", "sessions"),
    ),
    card("Command line", h("div", { class: "body stack" }, login_help())),
  ],
};

export const access = {
  title: () => "Access",
  needs: () => (app.id ? user_needs() : overview.needs()),
  view: () => (app.id ? user_view() : overview.view()),
};
