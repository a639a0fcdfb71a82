// The hosts at which users log in to an application, and who may open each path.
import { h } from "./view.js";
import { update } from "./state.js";
import { change } from "./application_forms.js";
import { ask, field } from "./dialog.js";
import { button, card, table } from "./ui.js";

/** @type {Record<string, string>} */
const AUDIENCES = {
  public: "everyone (no login)",
  member: "all logged-in users",
  viewer: "viewers and above",
  operator: "operators and above",
  admin: "administrators",
};
/** @type {LoginRule} */
const DEFAULT_RULE = { path: "/", public: false, role: "member", groups: [] };

const audience_of = (/** @type {LoginRule} */ rule) => (rule.public ? "public" : rule.role);
const split = (/** @type {string} */ text) => text.split(/[\s,]+/).filter(Boolean);

const AS_ENCLOSING = "as the enclosing rule";

/** @type {(rule: LoginRule) => string} */
const conditions_of = ({ methods, networks, second_factor }) =>
  [methods?.length && ` using ${methods.join(" or ")}`, networks?.length && ` from ${networks.join(" or ")}`, second_factor && " with a second factor"]
    .filter(Boolean)
    .join("");

/** A field of a dialog, with a row for each rule. The empty fields of a new row are inherited from the enclosing rule. @param {LoginRule[]} rules */
function rule_rows(rules) {
  let rows = rules.map((rule, key) => ({ ...rule, key }));
  let next_key = rows.length;
  let has_widened = false;
  const is_new = (/** @type {number} */ key) => key >= rules.length;
  const add = () => {
    rows.push({ ...DEFAULT_RULE, path: "", key: next_key++ });
    update();
  };
  /** @type {(row: typeof rows[0], at: number) => object} */
  const row_view = (row, at) => {
    /** @type {(name: string, label: string, more: object) => object} */
    const input = (name, label, more) =>
      field(/** @type {any} */ ({ name: `${name}_${row.key}`, label, "aria-label": `${label} of rule ${at + 1}`, ...more }));
    const remove = () => {
      rows = rows.filter(other => other !== row);
      /** @type {?HTMLElement} */ (document.querySelector(".rules > button"))?.focus();
      update();
    };
    const mounted = (/** @type {HTMLElement} */ node) => is_new(row.key) && node.focus();
    const inherited = is_new(row.key) ? [["", AS_ENCLOSING]] : [];
    const blank = (/** @type {string} */ text) => (is_new(row.key) ? AS_ENCLOSING : text);
    return h(
      "div",
      { key: row.key },
      input("path", "Path", { value: row.path, required: true, placeholder: "/admin", mounted }),
      input("who", "Access", { value: is_new(row.key) ? "" : audience_of(row), options: [...inherited, ...Object.entries(AUDIENCES)] }),
      input("groups", "Groups", { value: row.groups.join(", "), placeholder: blank("any") }),
      h("button", { type: "button", class: "plain", onclick: remove, "aria-label": `Remove rule ${at + 1}` }, "Remove"),
      input("methods", "Methods", { value: row.methods?.join(", "), placeholder: blank("any") }),
      input("networks", "Networks", { value: row.networks?.join(", "), placeholder: blank("anywhere") }),
      input("factor", "Second factor", { value: row.second_factor ? "needed" : "", options: [["", blank("not required")], ["needed", "required"]] }),
    );
  };
  return {
    name: "rules",
    view: (/** @type {?Partial<RequestError>} */ problem) =>
      h(
        "fieldset",
        { class: "endpoints rules", key: "rules" },
        h("legend", {}, "Rules"),
        h("p", { class: "hint" }, "The rules with the longest matching path apply, and a request must satisfy at least one of them. Separate multiple values with commas."),
        rows.map(row_view),
        button("Add rule", add, { role: "" }),
        (has_widened ||= problem?.code === "rule_widens") &&
          field(/** @type {any} */ ({ name: "widen", label: "Widen access: admit users who are refused so far", type: "checkbox" })),
      ),
    read: (/** @type {HTMLFormElement} */ form) =>
      rows.map(({ key }) => {
        const who = form[`who_${key}`].value;
        const is_public = who === "public";
        const is_left_out = (/** @type {string} */ name) => is_new(key) && !is_public && !form[`${name}_${key}`].value.trim();
        const list = (/** @type {string} */ name) => (is_left_out(name) ? undefined : split(form[`${name}_${key}`].value));
        return {
          path: form[`path_${key}`].value.trim(),
          public: is_public,
          role: is_public ? "member" : who || undefined,
          groups: list("groups"),
          methods: list("methods"),
          networks: list("networks"),
          second_factor: is_left_out("factor") ? undefined : form[`factor_${key}`].value !== "",
          widen: form.widen?.checked || undefined,
        };
      }),
  };
}

/** Without `host`, adds a host, starting from the settings of the first host. @type {(application: Application, host?: LoginHost) => void} */
const edit_host = (application, host) =>
  ask({
    title: host ? `Login rules for ${host.host}` : `Add a host to ${application.name}`,
    label: "Save",
    text: "Changes take effect immediately, without restarting the load balancer.",
    fields: [
      { name: "host", label: "Host", value: host?.host, required: true, placeholder: "wiki.example.org", autocomplete: "off" },
      {
        name: "upstreams",
        label: "Upstream servers",
        value: (host ?? application.hosts[0])?.upstreams.join(", "),
        hint: "Comma-separated, for example 10.0.0.7:3000 or https://wiki.internal. Applies only to the HAProxy bundled with Patronus.",
      },
      rule_rows((host ?? application.hosts[0])?.rules ?? [DEFAULT_RULE]),
    ],
    run: async (/** @type {{host: string, upstreams: string, rules: Api.LoginRule[]}} */ values) => {
      const edited = { host: values.host.trim(), upstreams: split(values.upstreams), rules: values.rules };
      await change(application, { hosts: host ? application.hosts.map(each => (each === host ? edited : each)) : [...application.hosts, edited] });
    },
  });

/** @type {(application: Application, host: LoginHost) => void} */
const remove_host = (application, host) =>
  ask({
    title: `Remove ${host.host}`,
    danger: true,
    label: "Remove host",
    confirm: host.host,
    text: "The host's rules and upstream servers will be deleted. If it remains in the app_hosts setting, it is protected only by the load balancer's own rules.",
    run: () => change(application, { hosts: application.hosts.filter(each => each !== host) }),
  });

/** @type {Column<LoginRule>[]} */
const COLUMNS = [
  { name: "Path", width: "33%", value: rule => rule.path },
  {
    name: "Access",
    class: "wrap",
    value: rule => `${AUDIENCES[audience_of(rule)] ?? rule.role}${rule.groups.length ? ` in group ${rule.groups.join(" or ")}` : ""}${conditions_of(rule)}`,
  },
];

/** @type {(application: Application, host: LoginHost) => object} */
function host_card(application, host) {
  const rules = host.rules.some(rule => rule.path === "/") ? host.rules : [DEFAULT_RULE, ...host.rules];
  return card(
    `Login rules for ${host.host}`,
    table(`rules of ${host.host}`, rules, COLUMNS, rule => rule.path + conditions_of(rule), "Path"),
    host.upstreams.length > 0 && h("span", { class: "soft small" }, `served by ${host.upstreams.join(", ")}`),
    button("Edit", () => edit_host(application, host), /** @type {any} */ ({ role: "admin", name: `Edit ${host.host}` })),
    button("Remove", () => remove_host(application, host), /** @type {any} */ ({ role: "admin", name: `Remove ${host.host}` })),
  );
}

/** @type {(application: Application) => unknown} */
export function host_cards(application) {
  const add = button("Add host", () => edit_host(application), { role: "admin" });
  return application.hosts.length
    ? [application.hosts.map(host => host_card(application, host)), h("div", { key: "add host" }, add)]
    : card("Login", h("p", { class: "body soft" }, "Add a host to have the load balancer restrict the application's pages to this cluster's users."), add);
}
