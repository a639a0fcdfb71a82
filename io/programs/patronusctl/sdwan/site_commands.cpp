// patronusctl site and alarm.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/sdwan/tables.h"
#include "io/protocols/sheets/cells.h"

namespace patronus::ctl {
namespace {

struct SiteGiven {
  std::string site;
  std::optional<std::string> name;
  std::string tag;  // of a list
  std::vector<std::string> endpoints;
  std::vector<std::string> removed_endpoints;
  std::optional<std::string> tags;
  std::optional<std::string> latitude;
  std::optional<std::string> longitude;
  std::optional<std::string> maintenance;
  std::string maintenance_from;
  std::string reason;
};

std::string line_addresses(const auto& lines) {
  std::string text;
  for (const auto& line : lines) text += (text.empty() ? "" : ", ") + line.address;
  return shown(text);
}

int list_sites(Cluster& cluster, const SiteGiven& given) {
  std::vector<TableItem> sites;
  Table rows;
  for (TableItem& item :
       items_by_name(cluster, to(contract::kListSites).query("name", given.name.value_or("")))) {
    const auto site = contract::from_json<contract::SiteView>(item.json);
    if (given.name == "" || (!given.tag.empty() && std::ranges::count(site.tags, given.tag) == 0)) continue;
    rows.push_back({site.id, site.name, site.status, line_addresses(site.endpoints), shown(site.last_seen),
                    shown(site.tags)});
    sites.push_back(std::move(item));
  }
  return print_items(cluster, sites, {"SITE", "NAME", "STATUS", "ENDPOINTS", "LAST SEEN", "TAGS"}, rows);
}

int show_site(Cluster& cluster, const SiteGiven& given) {
  const TableItem found = find_entity(cluster, kSiteKind, given.site);
  if (cluster.format() == Format::kJson) {
    print_line(found.json);
    return kOk;
  }
  const auto site = contract::from_json<contract::SiteView>(found.json);
  Rows facts{{"id", site.id},
             {"name", site.name},
             {"status", site.status},
             {"last_seen", shown(site.last_seen)},
             {"key_generation", shown(site.key_generation)},
             {"created_at", shown(site.created_at)},
             {"mod_revision", shown(site.mod_revision)},
             {"latitude", decimal_of(site.latitude)},
             {"longitude", decimal_of(site.longitude)},
             {"tags", shown(site.tags)}};
  if (const auto& window = site.maintenance)
    facts.emplace_back("maintenance", trimmed(rfc3339(window->from.unix_ms) + " to " + shown(window->until) +
                                              " " + window->reason));
  print_rows(facts);
  Table rows;
  for (const contract::LineView& one : site.endpoints) {
    const char* reachable = one.reachable.value_or(false) ? "true" : "false";
    rows.push_back({one.address, one.interface_type, one.cost_unknown ? "-" : decimal_of(one.cost_per_gb),
                    one.reachable.has_value() ? reachable : "-"});
  }
  if (rows.empty()) return kOk;
  print_line("");
  print_table({"ENDPOINT", "INTERFACE", "COST PER GB", "REACHABLE"}, rows);
  return kOk;
}

void change_endpoints(const SiteGiven& given, std::vector<contract::WantedLine>& endpoints) {
  const auto find = [&](const std::string& address) {
    return std::ranges::find(endpoints, address, &contract::WantedLine::address);
  };
  for (const std::string& address : given.removed_endpoints) {
    if (find(address) == endpoints.end())
      throw Stop{kUsage, "the site has no endpoint " + address + "; it has " + line_addresses(endpoints)};
    endpoints.erase(find(address));
  }
  for (const std::string& text : given.endpoints) {
    const size_t first = text.find(',');
    if (first == std::string::npos)
      throw Stop{kUsage,
                 "--endpoint '" + text + "' lacks the kind of line; write for example " + text + ",fiber"};
    const size_t second = std::min(text.find(',', first + 1), text.size());
    const std::string address(trimmed(text.substr(0, first)));
    if (find(address) == endpoints.end()) endpoints.push_back({address});
    contract::WantedLine& endpoint = *find(address);
    endpoint.interface_type = sheets::cleaned(text.substr(first + 1, second - first - 1));
    if (second == text.size()) continue;
    const std::string cost = text.substr(second + 1);
    endpoint.cost_per_gb.emplace();
    if (trimmed(cost) != "unknown")
      *endpoint.cost_per_gb = number_argument("the cost of --endpoint", cost, "", true, "unknown");
  }
}

void change_place(const SiteGiven& given, contract::WantedSite& site) {
  if (given.tags) {
    site.tags.emplace();
    for (size_t at = 0; at < given.tags->size();) {
      const size_t end = std::min(given.tags->find(',', at), given.tags->size());
      const std::string tag = sheets::cleaned(given.tags->substr(at, end - at));
      if (!tag.empty()) site.tags->push_back(tag);
      at = end + 1;
    }
  }
  if (given.latitude) site.latitude.emplace(number_argument("--latitude", *given.latitude, "\u00B0", false));
  if (given.longitude)
    site.longitude.emplace(number_argument("--longitude", *given.longitude, "\u00B0", false));
}

void change_maintenance(const SiteGiven& given, contract::WantedSite& site) {
  if (!given.maintenance) return;
  auto& window = site.maintenance.emplace();
  if (*given.maintenance == "off") return;
  const std::optional<int64_t> from =
      given.maintenance_from.empty() ? wall_now_ms() : parse_time(given.maintenance_from);
  // A number alone could mean hours as well as seconds.
  const bool has_unit = given.maintenance->find_first_not_of("0123456789. ") != std::string::npos;
  const std::optional<Duration> length = has_unit ? parse_duration(*given.maintenance) : std::nullopt;
  const std::optional<int64_t> until =
      length ? std::optional(from.value_or(0) + in_ms(*length)) : parse_time(*given.maintenance);
  if (!from || !until)
    throw Stop{kUsage,
               std::string(from ? "--maintenance takes off, a duration such as 2h, or" : "--from takes") +
                   " a time with its zone, such as 2030-01-31T22:00:00+01:00"};
  window = contract::WantedMaintenance{.until = {*until}, .reason = given.reason};
  if (!given.maintenance_from.empty()) window->from = contract::Time{*from};
}

bool may_take_paths(Cluster& cluster, const std::string& site) {
  std::vector<std::string> names;
  for (const auto& one :
       items_of(cluster, to(contract::kListPolicies).query("limit", "1000"), OnFailure::kSilence)) {
    if (one.fields.source_site == site || one.fields.destination_site == site)
      names.push_back(one.fields.name);
  }
  return names.empty() || may_go_on(cluster, "take paths from these policies: " + shown(names));
}

contract::WantedSite changed_site(const contract::SiteView& before, const SiteGiven& given) {
  contract::WantedSite site{given.name ? sheets::cleaned(*given.name) : before.name};
  for (const contract::LineView& line : before.endpoints) {
    site.endpoints.push_back({line.address, line.interface_type, line.cost_per_gb});
    if (line.cost_unknown) site.endpoints.back().cost_per_gb.emplace();
  }
  change_endpoints(given, site.endpoints);
  change_place(given, site);
  change_maintenance(given, site);
  return site;
}

int add_site(Cluster& cluster, const SiteGiven& given) {
  const contract::WantedSite site = changed_site({.name = sheets::cleaned(given.site)}, given);
  return put_entity(cluster, kSiteKind, to(contract::kCreateSite).with(site));
}

int set_site(Cluster& cluster, const SiteGiven& given) {
  if (!given.name && !given.tags && !given.latitude && !given.maintenance && given.endpoints.empty() &&
      given.removed_endpoints.empty())
    throw Stop{kUsage, "say what to change; patronusctl site set --help lists the options"};
  const auto before =
      contract::from_json<contract::SiteView>(find_entity(cluster, kSiteKind, given.site).json);
  const contract::WantedSite site = changed_site(before, given);
  if (!given.removed_endpoints.empty() && !may_take_paths(cluster, before.id)) return kUsage;
  return put_entity(cluster, kSiteKind, to(contract::kPutSite, before.id).with(site), before.mod_revision);
}

int list_alarms(Cluster& cluster) {
  const auto alarms = diagnose(cluster, to(contract::kListAlarms).query("limit", "1000"));
  Table rows;
  for (const contract::AlarmView& one : alarms->items)
    rows.push_back({one.severity, shown(one.since), one.text});
  if (!rows.empty() && cluster.format() != Format::kJson) print_table({"SEVERITY", "SINCE", "ALARM"}, rows);
  return tell(
      cluster, alarms,
      "alarms: " + shown(alarms->total) + "; sites in maintenance: " + shown(alarms->sites_in_maintenance));
}

}  // namespace

void add_site_commands(const Verb& top) {
  auto& given = top.keep<SiteGiven>();
  const Option id("ID", given.site, "its name or id");
  const Options fields{
      Option("--endpoint", given.endpoints,
             "a line: ADDRESS,KIND or ADDRESS,KIND,COST, such as 192.0.2.1:7700,lte,0.5; COST may be "
             "unknown. May be repeated. One with the same address is changed"),
      {"--tags", given.tags, "with commas, such as europe,hub; '' removes them"},
      Option("--latitude", given.latitude, "in degrees, such as 46.95; or none").needs("--longitude"),
      Option("--longitude", given.longitude, "in degrees, such as 7.45; or none").needs("--latitude"),
      {"--maintenance", given.maintenance,
       "silences its alarms for a duration such as 2h, or until a time; or off"},
      Option("--from", given.maintenance_from, "when the maintenance begins [now]").needs("--maintenance"),
      Option("--reason", given.reason, "of the maintenance").needs("--maintenance")};
  const Verb site = top.group("site");
  site.add("list", "All sites, by name.", {list_sites, given},
           {{"--name", given.name, "only the site with this name"},
            {"--tag", given.tag, "only sites with this tag"}});
  site.add("show", "One site with its endpoints.", {show_site, given}, {id});
  site.add("add", "Creates a site.", {add_site, given}, {{"NAME", given.site}}).with(fields);
  site.add("set", "Changes a site. What isn't given stays as it is.", {set_site, given},
           {id, {"--name", given.name, "a new name"}})
      .with(fields)
      .with({Option("--remove-endpoint", given.removed_endpoints, "by its address; may be repeated")});
  add_shared_table_verbs(site, kSiteKind);

  top.group("alarm", "What is wrong with sites, lines and policies.")
      .add_diagnostic("list", "The most serious first, one for each cause.", list_alarms);
}

}  // namespace patronus::ctl
