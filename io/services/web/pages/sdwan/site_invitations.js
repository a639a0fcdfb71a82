// Invitations, with which the machines of sites join as their agents.
import { h } from "./view.js";
import { app, update } from "./state.js";
import { may, write } from "./api.js";
import { ask } from "./dialog.js";
import { invalid } from "./forms.js";
import { expire } from "./poll.js";
import { subject } from "./site_forms.js";
import { button, command, count, isolated, quoted, time_of } from "./ui.js";

/**
 * @typedef {import("./network.js").Site} Site
 * @typedef {{id: string, site_count: number, open_count: number, open_sites: string[], expires_at: string}} Invitation
 */

const PATH = "site-invitations";
const NAMES_IN_COMMAND = 10;
const LIFETIMES = [["3600", "1 hour"], ["86400", "1 day"], ["604800", "7 days"], ["2592000", "30 days"]];
const ISSUERS = [["cluster", "this cluster's own authority"], ["system", "a public authority, as with ACME"], ["file", "the authority in a file"]];

export const invitation_needs = () => (may("admin") ? [{ name: "site_invitations", path: PATH, every: 10 }] : []);

/** @param {Invitation & {invitation: string}} made */
function join_steps({ invitation, site_count, expires_at }) {
  const is_one = site_count === 1;
  const where = is_one ? "the site's Linux machine" : `the Linux machine of each of the ${count(site_count, "site")}`;
  return [
    h(
      "p",
      {},
      `Install Patronus on ${where}, and run this there as root before ${time_of(expires_at)}. `,
      !is_one && "A machine that doesn't have the address of one of its site's lines, as behind NAT, also needs --site NAME. ",
      "A site can be claimed once. Keep the command secret; it is shown only now.",
    ),
    h("div", { class: "long" }, command(`patronusctl site join ${quoted(invitation)}`, { is_elsewhere: true })),
    h("p", { class: "soft small" }, "The agent answers probes on all lines of its site. It sets routes only if you add --route with the networks that it may route. See patronusctl site join --help."),
  ];
}

/** @param {string} text */
function typed_addresses(text) {
  const addresses = text.split(/[\s,;]+/).filter(Boolean).map(one => (one.includes("://") ? one : `https://${one}`));
  const is_wrong = (/** @type {string} */ address) => !URL.canParse(address) || !/^https?:\/\/[^/?#@]+\/*$/i.test(address);
  if (addresses.length === 0 || addresses.some(is_wrong)) throw invalid("addresses", "must be such as https://patronus.example.org:8440, without a path");
  return addresses.map(address => new URL(address).origin);
}

/** The certificates that agents are to trust, in PEM; nothing for those of their system. @type {(issuer: string, file?: File) => Promise<string | undefined>} */
async function authorities_of(issuer, file) {
  if (issuer === "system") return undefined;
  if (issuer === "file") {
    // A file may also have a private key, which must not leave this machine.
    const found = (await file?.text())?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
    if (!found) throw invalid("file", "has no certificate in PEM; choose the authority's, such as ca.crt");
    return found.join("\n");
  }
  const response = await fetch(new URL("pki/ca.crt", document.baseURI)).catch(() => null);
  if (response?.ok) return response.text();
  if (response?.status !== 404) throw invalid("issuer", "can't be read from a node now; try again");
  throw invalid("issuer", 'must be another: this cluster keeps no authority. Choose "the authority in a file", and its ca.crt');
}

/** @param {string} issuer */
function invitation_fields(issuer) {
  const onchange = (/** @type {{target: HTMLSelectElement}} */ { target }) => {
    Object.assign(app.dialog, { fields: invitation_fields(target.value), problem: null });
    update();
  };
  const file = {
    name: "file",
    view: () => h("label", { key: "file" }, "The authority's certificate", h("input", { type: "file", name: "file", required: true })),
    read: (/** @type {HTMLFormElement} */ form) => form.file.files[0],
  };
  return [
    { name: "addresses", label: "Addresses of this cluster", value: location.origin, required: true, hint: "As the sites reach it. Separate several with commas." },
    { name: "issuer", label: "Issuer of the certificate at these addresses", value: issuer, options: ISSUERS, onchange },
    ...(issuer === "file" ? [file] : []),
    { name: "expires", label: "Valid for", value: "604800", options: LIFETIMES },
  ];
}

/** Sites that have an agent are left out, unless all have one. @type {(sites: Site[], has_agent: (site: Site) => boolean) => void} */
export function invite(sites, has_agent) {
  const fresh = sites.filter(site => !has_agent(site));
  const replace = fresh.length === 0;
  const ids = (replace ? sites : fresh).map(site => site.id);
  const left_out = sites.length - ids.length;
  ask({
    title: `Invite ${subject(sites)}`,
    label: "Create invitation",
    text: [
      replace ? "An agent has already joined. The machine that joins with this invitation replaces it." : "This gives the one command that installs the agent on a site's machine.",
      left_out > 0 && ` ${count(left_out, "site has an agent, and is", "sites have an agent, and are")} left out.`,
    ],
    fields: invitation_fields(location.protocol === "https:" ? "cluster" : "system"),
    command: ids.length <= NAMES_IN_COMMAND && `patronusctl site invite ${replace ? "--replace " : ""}${ids.join(" ")}`,
    run: async (/** @type {Record<string, any>} */ typed) => {
      const reach = { addresses: typed_addresses(typed.addresses), authorities: await authorities_of(typed.issuer, typed.file) };
      const made = await write("POST", PATH, { sites: ids, replace, expires_in_seconds: Number(typed.expires), ...reach }, { keyed: false });
      expire("site_invitations");
      return join_steps(made);
    },
  });
}

/** @param {Invitation} invitation */
const withdraw = ({ id }) =>
  ask({
    title: "Withdraw the invitation",
    danger: true,
    label: "Withdraw invitation",
    text: "No other machine can join with it. The agents that have joined stay.",
    command: `patronusctl site uninvite ${id.startsWith("-") ? "-- " : ""}${quoted(id)}`,
    run: async () => {
      await write("DELETE", `${PATH}/${encodeURIComponent(id)}`);
      expire("site_invitations");
    },
  });

/** @param {Invitation} invitation */
function invitation_row(invitation) {
  const { id, open_count, open_sites, expires_at } = invitation;
  const more = open_count - open_sites.length;
  return h(
    "li",
    { class: "row", key: id },
    h("span", {}, "For ", isolated(open_sites.join(", ")), more > 0 && ` and ${count(more, "other")}`, `, until ${time_of(expires_at)}`),
    button("Withdraw", () => withdraw(invitation), /** @type {any} */ ({ role: "admin", kind: "plain", name: `Withdraw the invitation ${id}` })),
  );
}

/** Those that can still claim a site. Nothing while there are none. */
export function open_invitations() {
  /** @type {Invitation[]} */
  const open = app.data.site_invitations?.value?.items.filter((/** @type {Invitation} */ one) => one.open_count > 0) ?? [];
  return (
    open.length > 0 &&
    h("details", { key: "invitations" }, h("summary", {}, count(open.length, "open invitation")), h("ul", { role: "list" }, open.map(invitation_row)))
  );
}
