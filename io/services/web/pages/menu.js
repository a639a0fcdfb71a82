// Which pages there are, and the menu that groups them by task.
import { h } from "./view.js";
import { app } from "./state.js";
import { session } from "./api.js";
import { device } from "./login.js";
import { manual_link } from "./manual_links.js";
import { on_demand } from "./on_demand.js";
import { overview } from "./overview.js";
import { application } from "./return.js";

/** `letter` opens the page after "g". `module` is the name of its file, if that isn't its id. `manual` is its page in the manual. */
const GROUPS = /** @type {[string, {letter: string, id: string, name: string, module?: string, manual: string}[]][]} */ ([
  [
    "Cluster",
    [
      { letter: "o", id: "overview", name: "Overview", manual: "reference/dashboard" },
      { letter: "n", id: "nodes", name: "Nodes", manual: "reference/operating#membership-changes" },
      { letter: "h", id: "history", name: "History", manual: "reference/dashboard#find-out-what-happened" },
    ],
  ],
  [
    "Applications",
    [
      { letter: "i", id: "applications", name: "Applications", manual: "reference/applications" },
      { letter: "k", id: "state", name: "Keys", module: "keys", manual: "reference/dashboard#browse-keys" },
      { letter: "x", id: "locks", name: "Locks", manual: "guides/run-a-job-on-one-machine" },
    ],
  ],
  [
    "Network",
    [
      { letter: "m", id: "map", name: "Map", manual: "reference/dashboard#the-map" },
      { letter: "s", id: "sites", name: "Sites", manual: "reference/sites" },
      { letter: "p", id: "paths", name: "Paths", manual: "reference/sites#probes" },
      { letter: "l", id: "policies", name: "Policies", manual: "reference/sites#policies" },
    ],
  ],
  [
    "Administration",
    [
      { letter: "b", id: "backups", name: "Backups", manual: "reference/backups" },
      { letter: "a", id: "access", name: "Access", manual: "reference/accounts" },
      { letter: "t", id: "notifications", name: "Notifications", manual: "reference/notifications" },
      { letter: "c", id: "settings", name: "Settings", manual: "reference/configuration#cluster-settings" },
      { letter: "r", id: "checklist", name: "Checklist", manual: "reference/operating#production-checklist" },
    ],
  ],
]);
export const PAGES = GROUPS.flatMap(([, pages]) => pages);

// Whether the user must add a second factor first. Stays true while the dialog shows the first factor's recovery codes.
export const is_held = () => Boolean(session.user?.lacks_factor || app.dialog?.holds_page);
export const is_member = () => session.user?.role === "member" || is_held();

const current = () => PAGES.find(({ id }) => id === app.page) ?? PAGES[0];

/** @returns {import("./on_demand.js").Page} */
export function current_page() {
  if (!is_held() && app.page === "return") return application;
  if (!is_held() && app.page === "device") return device;
  if (is_member()) return on_demand("member", "Your account");
  if (app.page === "manual") return on_demand("manual", "Manual");
  const { id, name, module = id } = current();
  return id === "overview" ? overview : on_demand(module, name);
}

export const help_link = () => [manual_link(current().manual, "Help for this page"), " · ", h("a", { href: "#/manual" }, "Manual")];

// A wide window shows the groups, and below them the pages of the current group. A narrow one shows all pages on request.
export const menu = () =>
  h(
    "nav",
    { id: "pages", class: app.menu ? "open" : "", "aria-label": "Pages" },
    GROUPS.map(([group, pages]) =>
      h(
        "div",
        { key: group, role: "group", "aria-label": group },
        h("a", { href: `#/${pages[0].id}`, "aria-current": pages.includes(current()) ? "true" : null }, group),
        h(
          "div",
          {},
          pages.map(({ id, name }) => h("a", { key: id, href: `#/${id}`, "aria-current": app.page === id ? "page" : null }, name)),
        ),
      ),
    ),
  );
