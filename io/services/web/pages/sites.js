// Sites and their endpoints.
import { h } from "./view.js";
import { app } from "./state.js";
import { all_sites, is_in_maintenance, link, maintenance_of, rank, site_condition, tag_badges } from "./network.js";
import { last_answer, site_needs, site_view } from "./site.js";
import { edit_site } from "./site_forms.js";
import { export_button, import_button } from "./table_files.js";
import { button, count, empty, pending, search, state, table, time_of, title } from "./ui.js";

function site_state(site) {
  const window = maintenance_of(site);
  return [
    state(...site_condition(site), window && `Maintenance from ${time_of(window.from)} until ${time_of(window.until)}`),
    window && !is_in_maintenance(site) && h("span", { class: "soft" }, " · maintenance planned"),
  ];
}

const COLUMNS = [
  { name: "Site", value: site => site.name, view: site => link("sites", site), width: "26%" },
  { name: "State", value: site => rank(site_condition(site)[0]), view: site_state },
  {
    name: "Endpoints",
    class: "middle",
    width: "15%",
    value: site => site.endpoints.map(one => one.interface_type).join(", "),
    view: site => `${site.endpoints.filter(one => one.reachable).length} of ${site.endpoints.length} reachable`,
  },
  { name: "Tags", class: "middle", value: site => site.tags?.join(" ") || null, view: tag_badges },
  { name: "Last answer", class: "wide", width: "12%", value: site => site.last_seen ?? "", view: last_answer },
];

export const sites = {
  title: () => app.data.site?.value?.name ?? "Sites",
  needs: () => (app.id ? site_needs() : [all_sites]),
  view() {
    if (app.id) return site_view();
    const all = app.data.sites?.value;
    const add = button("Add site", () => edit_site());
    if (!all) return [title("Sites"), pending("sites")];
    if (all.length === 0)
      return [
        title("Sites"),
        h(
          "section",
          { class: "card", key: "none" },
          empty(
            "No sites yet",
            "A site is a location with one or more internet connections. The nodes measure whether they can be reached, and how good the paths between sites are.",
            h("div", { class: "row" }, add, import_button("sites")),
          ),
        ),
      ];
    return [
      title(
        "Sites",
        h("span", { class: "soft" }, count(all.length, "site")),
        search("sites", "sites"),
        import_button("sites"),
        export_button("sites"),
        add,
      ),
      h("section", { class: "card", key: "sites" }, table("sites", all, COLUMNS, site => site.id, "State")),
    ];
  },
};
