// Which pages there are, and the menu that groups them by task.
import { h } from "./view.js";
import { app } from "./state.js";
import { session } from "./api.js";
import { device } from "./login.js";
import { on_demand } from "./on_demand.js";
import { overview } from "./overview.js";
import { application } from "./return.js";

/** `letter` opens the page after "g". `module` is the name of its file, if that isn't its id. */
const GROUPS = /** @type {[string, {letter: string, id: string, name: string, module?: string}[]][]} */ ([
  [
    "Cluster",
    [
      { letter: "o", id: "overview", name: "Overview" },
      { letter: "n", id: "nodes", name: "Nodes" },
      { letter: "h", id: "history", name: "History" },
    ],
  ],
  [
    "Applications",
    [
      { letter: "i", id: "applications", name: "Applications" },
      { letter: "k", id: "state", name: "Keys", module: "keys" },
      { letter: "x", id: "locks", name: "Locks" },
    ],
  ],
  [
    "Network",
    [
      { letter: "m", id: "map", name: "Map" },
      { letter: "s", id: "sites", name: "Sites" },
      { letter: "p", id: "paths", name: "Paths" },
      { letter: "l", id: "policies", name: "Policies" },
    ],
  ],
  [
    "Administration",
    [
      { letter: "b", id: "backups", name: "Backups" },
      { letter: "a", id: "access", name: "Access" },
      { letter: "t", id: "notifications", name: "Notifications" },
      { letter: "c", id: "settings", name: "Settings" },
    ],
  ],
]);
export const PAGES = GROUPS.flatMap(([, pages]) => pages);

// Whether the user must add a second factor first. That lasts while the first factor's recovery codes are shown.
export const is_held = () => Boolean(session.user?.lacks_factor || app.dialog?.holds_page);
export const is_member = () => session.user?.role === "member" || is_held();

const current = () => PAGES.find(({ id }) => id === app.page) ?? PAGES[0];

/** @returns {import("./on_demand.js").Page} */
export function current_page() {
  if (!is_held() && app.page === "return") return application;
  if (!is_held() && app.page === "device") return device;
  if (is_member()) return on_demand("member", "Your account");
  const { id, name, module = id } = current();
  return id === "overview" ? overview : on_demand(module, name);
}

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
