// patronusctl site and alarm.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/keys/consequences.h"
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

std::string joined(const picojson::array& items, const char* member) {
  std::string text;
  for (const picojson::value& item : items)
    text += (text.empty() ? "" : ", ") + (member == nullptr ? item.to_str() : text_of(item, member));
  return text.empty() ? "-" : text;
}

int list_sites(Cluster& cluster, const SiteGiven& given) {
  OrExit<picojson::array> found =
      items_by_name(cluster, "/api/v1/sites" + (given.name ? "?name=" + percent_encoded(*given.name) : ""));
  if (const int* code = std::get_if<int>(&found)) return *code;
  auto& sites = std::get<picojson::array>(found);
  std::erase_if(sites, [&](const picojson::value& site) {
    return !given.tag.empty() && std::ranges::count(array_of(site, "tags"), picojson::value(given.tag)) == 0;
  });
  Table rows;
  for (const picojson::value& site : sites) {
    rows.push_back({text_of(site, "id"), text_of(site, "name"), text_of(site, "status"),
                    joined(array_of(site, "endpoints"), "address"), text_of(site, "last_seen"),
                    joined(array_of(site, "tags"), nullptr)});
  }
  print_items(cluster, sites, {"SITE", "NAME", "STATUS", "ENDPOINTS", "LAST SEEN", "TAGS"}, rows);
  return kOk;
}

int show_site(Cluster& cluster, const SiteGiven& given) {
  const OrExit<picojson::value> found = find_entity(cluster, kSiteKind, given.site);
  if (const int* code = std::get_if<int>(&found)) return *code;
  const auto& site = std::get<picojson::value>(found);
  if (cluster.format() == Format::kJson) {
    print_line(site.serialize());
    return kOk;
  }
  Rows facts = members_of(site, {"id", "name", "status", "last_seen", "key_generation", "created_at",
                                 "mod_revision", "latitude", "longitude"});
  facts.emplace_back("tags", joined(array_of(site, "tags"), nullptr));
  if (text_of(site, "maintenance") != "-") {
    const picojson::value& window = site.get("maintenance");
    facts.emplace_back("maintenance",
                       std::string(trimmed(text_of(window, "from") + " to " + text_of(window, "until") + " " +
                                           text_of(window, "reason"))));
  }
  print_rows(facts);
  Table rows;
  for (const picojson::value& one : array_of(site, "endpoints")) {
    rows.push_back({text_of(one, "address"), text_of(one, "interface_type"),
                    is_true(one, "cost_unknown") ? "-" : decimal_of(one, "cost_per_gb"),
                    text_of(one, "reachable")});
  }
  if (rows.empty()) return kOk;
  print_line("");
  print_table({"ENDPOINT", "INTERFACE", "COST PER GB", "REACHABLE"}, rows);
  return kOk;
}

// These print what is wrong with an option, and return false then.

bool change_endpoints(const SiteGiven& given, picojson::array& endpoints) {
  const auto find = [&](const std::string& address) {
    return std::ranges::find_if(endpoints,
                                [&](const auto& one) { return text_of(one, "address") == address; });
  };
  for (const std::string& address : given.removed_endpoints) {
    if (find(address) == endpoints.end()) {
      print_error("the site has no endpoint " + address + "; it has " + joined(endpoints, "address"));
      return false;
    }
    endpoints.erase(find(address));
  }
  for (const std::string& text : given.endpoints) {
    const size_t first = text.find(',');
    if (first == std::string::npos) {
      print_error("--endpoint '" + text + "' lacks the kind of line; write for example " + text + ",fiber");
      return false;
    }
    const size_t second = std::min(text.find(',', first + 1), text.size());
    const std::string address(trimmed(text.substr(0, first)));
    if (find(address) == endpoints.end())
      endpoints.emplace_back(picojson::object{{"address", picojson::value(address)}});
    auto& endpoint = find(address)->get<picojson::object>();
    endpoint["interface_type"] = picojson::value(sheets::cleaned(text.substr(first + 1, second - first - 1)));
    if (second == text.size()) continue;
    endpoint.erase("cost_unknown");
    endpoint["cost_per_gb"] = picojson::value();
    if (trimmed(text.substr(second + 1)) == "unknown") continue;
    const std::optional<double> cost =
        number_argument("the cost of --endpoint", text.substr(second + 1), "", true);
    if (!cost) return false;
    endpoint["cost_per_gb"] = picojson::value(*cost);
  }
  for (picojson::value& endpoint : endpoints) {
    if (is_true(endpoint, "cost_unknown")) endpoint.get("cost_per_gb") = picojson::value();
    for (const char* read_only : {"reachable", "cost_unknown"})
      endpoint.get<picojson::object>().erase(read_only);
  }
  return true;
}

bool change_place(const SiteGiven& given, picojson::object& fields) {
  if (given.tags) {
    picojson::array tags;
    for (size_t at = 0; at < given.tags->size();) {
      const size_t end = std::min(given.tags->find(',', at), given.tags->size());
      const std::string tag = sheets::cleaned(given.tags->substr(at, end - at));
      if (!tag.empty()) tags.emplace_back(tag);
      at = end + 1;
    }
    fields["tags"] = picojson::value(tags);
  }
  for (const auto& [name, text] :
       {std::pair("latitude", given.latitude), std::pair("longitude", given.longitude)}) {
    if (!text) continue;
    fields[name] = picojson::value();
    if (*text == "none") continue;
    const std::optional<double> degrees = number_argument(std::string("--") + name, *text, "\u00B0", false);
    if (!degrees) return false;
    fields[name] = picojson::value(*degrees);
  }
  return true;
}

bool change_maintenance(const SiteGiven& given, picojson::object& fields) {
  if (!given.maintenance) return true;
  fields["maintenance"] = picojson::value();
  if (*given.maintenance == "off") return true;
  const std::optional<int64_t> from =
      given.maintenance_from.empty() ? wall_now_ms() : parse_time(given.maintenance_from);
  // A number alone could mean hours as well as seconds.
  const bool has_unit = given.maintenance->find_first_not_of("0123456789. ") != std::string::npos;
  const std::optional<Duration> length = has_unit ? parse_duration(*given.maintenance) : std::nullopt;
  const std::optional<int64_t> until =
      length ? std::optional(from.value_or(0) + in_ms(*length)) : parse_time(*given.maintenance);
  if (!from || !until) {
    print_error(std::string(from ? "--maintenance takes off, a duration such as 2h, or" : "--from takes") +
                " a time with its zone, such as 2030-01-31T22:00:00+01:00");
    return false;
  }
  picojson::object window{{"until", picojson::value(rfc3339(*until))},
                          {"reason", picojson::value(given.reason)}};
  if (!given.maintenance_from.empty()) window["from"] = picojson::value(rfc3339(*from));
  fields["maintenance"] = picojson::value(window);
  return true;
}

bool may_take_paths(Cluster& cluster, const picojson::value& site) {
  picojson::array policies = visible_items(cluster, "/api/v1/policies");
  std::erase_if(policies, [id = text_of(site, "id")](const picojson::value& one) {
    return text_of(one, "source_site") != id && text_of(one, "destination_site") != id;
  });
  return policies.empty() ||
         may_go_on(cluster, "take paths from these policies: " + joined(policies, "name"));
}

int put_site(Cluster& cluster, const SiteGiven& given, const picojson::value* before) {
  picojson::array endpoints = before == nullptr ? picojson::array() : array_of(*before, "endpoints");
  picojson::object fields;
  if (!change_endpoints(given, endpoints) || !change_place(given, fields) ||
      !change_maintenance(given, fields))
    return kUsage;
  if (before != nullptr && !given.removed_endpoints.empty() && !may_take_paths(cluster, *before))
    return kUsage;
  fields["endpoints"] = picojson::value(endpoints);
  fields["name"] = before != nullptr && !given.name
                       ? before->get("name")
                       : picojson::value(sheets::cleaned(given.name.value_or(given.site)));
  return put_entity(cluster, kSiteKind, before, fields);
}

int set_site(Cluster& cluster, const SiteGiven& given) {
  if (!given.name && !given.tags && !given.latitude && !given.maintenance && given.endpoints.empty() &&
      given.removed_endpoints.empty()) {
    print_error("say what to change; patronusctl site set --help lists the options");
    return kUsage;
  }
  const OrExit<picojson::value> found = find_entity(cluster, kSiteKind, given.site);
  if (const int* code = std::get_if<int>(&found)) return *code;
  return put_site(cluster, given, &std::get<picojson::value>(found));
}

int list_alarms(Cluster& cluster, const SiteGiven&) {
  const HttpReply reply = cluster.ask_diagnostic("/api/v1/alarms?limit=1000");
  if (reply.status != 200) return explain_diagnostic(cluster, reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const picojson::value alarms = json_of(reply);
  Table rows;
  for (const picojson::value& one : array_of(alarms, "items"))
    rows.push_back({text_of(one, "severity"), text_of(one, "since"), text_of(one, "text")});
  if (!rows.empty()) print_table({"SEVERITY", "SINCE", "ALARM"}, rows);
  print_line("alarms: " + text_of(alarms, "total") +
             "; sites in maintenance: " + text_of(alarms, "sites_in_maintenance"));
  return kOk;
}

void add_site_options(CLI::App* verb, SiteGiven& given) {
  verb->add_option("--endpoint", given.endpoints,
                   "a line: ADDRESS,KIND or ADDRESS,KIND,COST, such as 192.0.2.1:7700,lte,0.5; COST may be "
                   "unknown. May be "
                   "repeated. One with the same address is changed")
      ->allow_extra_args(false);
  verb->add_option("--tags", given.tags, "with commas, such as europe,hub; '' removes them");
  auto* latitude = verb->add_option("--latitude", given.latitude, "in degrees, such as 46.95; or none");
  auto* longitude = verb->add_option("--longitude", given.longitude, "in degrees, such as 7.45; or none");
  latitude->needs(longitude);
  longitude->needs(latitude);
  auto* window = verb->add_option("--maintenance", given.maintenance,
                                  "silences its alarms for a duration such as 2h, or until a time; or off");
  verb->add_option("--from", given.maintenance_from, "when the maintenance begins [now]")->needs(window);
  verb->add_option("--reason", given.reason, "of the maintenance")->needs(window);
}

}  // namespace

void add_site_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<SiteGiven>();
  const auto does = [&](CLI::App* verb, int (*act)(Cluster&, const SiteGiven&)) {
    let_do(verb, connection, run, [given, act](Cluster& cluster) { return act(cluster, *given); });
  };
  CLI::App* site = app.get_subcommand("site");
  CLI::App* verb = site->add_subcommand("list", "All sites, by name.");
  verb->add_option("--name", given->name, "only the site with this name");
  verb->add_option("--tag", given->tag, "only sites with this tag");
  does(verb, list_sites);
  verb = site->add_subcommand("show", "One site with its endpoints.");
  verb->add_option("ID", given->site, "its name or id")->required();
  does(verb, show_site);
  verb = site->add_subcommand("add", "Creates a site.");
  verb->add_option("NAME", given->site)->required();
  add_site_options(verb, *given);
  does(verb, [](Cluster& cluster, const SiteGiven& wanted) { return put_site(cluster, wanted, nullptr); });
  verb = site->add_subcommand("set", "Changes a site. What isn't given stays as it is.");
  verb->add_option("ID", given->site, "its name or id")->required();
  verb->add_option("--name", given->name, "a new name");
  add_site_options(verb, *given);
  verb->add_option("--remove-endpoint", given->removed_endpoints, "by its address; may be repeated")
      ->allow_extra_args(false);
  does(verb, set_site);
  add_shared_table_verbs(site, kSiteKind, connection, run);

  CLI::App* alarm = app.add_subcommand("alarm", "What is wrong with sites, lines and policies.");
  alarm->require_subcommand(1);
  let_diagnose(alarm->add_subcommand("list", "The most serious first, one for each cause."), connection, run,
               [given](Cluster& cluster) { return list_alarms(cluster, *given); });
}

}  // namespace patronus::ctl
