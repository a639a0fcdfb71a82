// patronusctl policy and path.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "io/base/percent.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/sdwan/tables.h"
#include "io/protocols/sheets/cells.h"

namespace patronus::ctl {
namespace {

struct PolicyGiven {
  std::string id;
  std::optional<std::string> name;
  std::optional<std::string> source;
  std::optional<std::string> destination;
  std::optional<std::string> prefer;
  std::optional<std::string> latency;
  std::optional<std::string> jitter;
  std::optional<std::string> loss;
  bool enables = false;
  bool disables = false;
  std::string status;  // of a list of paths
};

int list_policies(Cluster& cluster, const PolicyGiven&) {
  const OrExit<picojson::array> found = items_by_name(cluster, "/api/v1/policies");
  if (const int* code = std::get_if<int>(&found)) return *code;
  const auto sites = names_of_sites(cluster);
  Table rows;
  for (const picojson::value& policy : std::get<picojson::array>(found)) {
    rows.push_back(
        {text_of(policy, "id"), text_of(policy, "name"), is_true(policy, "enabled") ? "enabled" : "disabled",
         name_in(sites, text_of(policy, "source_site")), name_in(sites, text_of(policy, "destination_site")),
         text_of(policy, "prefer"), text_of(policy, "selected_path")});
  }
  print_items(cluster, std::get<picojson::array>(found),
              {"POLICY", "NAME", "STATE", "SOURCE SITE", "DESTINATION SITE", "PREFER", "SELECTED PATH"},
              rows);
  return kOk;
}

// Prints these members, with the names of the sites.
void print_with_sites(Cluster& cluster, Rows rows) {
  for (auto& [member, value] : rows) {
    if (!member.ends_with("_site")) continue;
    const HttpReply site = cluster.ask(get("/api/v1/sites/" + percent_encoded(value)));
    if (site.status == 200) value = text_of(json_of(site), "name") + " (" + value + ")";
  }
  print_rows(rows);
}

std::string reason_text(const picojson::value& change) {
  static const std::map<std::string, std::string> kTexts{{"usable", "a path became usable"},
                                                         {"down", "the path was down"},
                                                         {"latency", "latency, in ms: "},
                                                         {"jitter", "jitter, in ms: "},
                                                         {"loss", "loss, in percent: "},
                                                         {"better", "another path was clearly better"},
                                                         {"changed", "the policy or a site was changed"}};
  const std::string value = decimal_of(change, "value");
  return name_in(kTexts, text_of(change, "reason")) + (value == "-" ? "" : value);
}

int show_policy(Cluster& cluster, const PolicyGiven& given) {
  constexpr size_t kSwitchesShown = 10;
  const OrExit<picojson::value> found = find_entity(cluster, kPolicyKind, given.id);
  if (const int* code = std::get_if<int>(&found)) return *code;
  const auto& policy = std::get<picojson::value>(found);
  if (cluster.format() == Format::kJson) {
    print_line(policy.serialize());
    return kOk;
  }
  Rows facts = members_of(
      policy, {"id", "name", "enabled", "source_site", "destination_site", "prefer", "max_latency_ms",
               "max_jitter_ms", "max_packet_loss_pct", "selected_path", "created_at", "mod_revision"});
  const picojson::value past =
      json_of(cluster.ask(get("/api/v1/policies/" + text_of(policy, "id") + "/switches")));
  if (past.contains("within_limits_pct")) {
    for (const auto& [period, share] : members_of(past.get("within_limits_pct"), {"day", "week", "month"}))
      facts.emplace_back("within limits, last " + period, share == "-" ? share : share + " %");
  }
  print_with_sites(cluster, facts);
  Table rows;
  for (const picojson::value& change : array_of(past, "items")) {
    if (rows.size() == kSwitchesShown) break;
    rows.push_back(
        {text_of(change, "at"), text_of(change, "from"), text_of(change, "to"), reason_text(change)});
  }
  if (rows.empty()) return kOk;
  print_line("");
  print_table({"SWITCHED", "FROM PATH", "TO PATH", "REASON"}, rows);
  return kOk;
}

// Adds the ids of the sites that are given. Returns the exit code.
int add_site_ids(Cluster& cluster, const PolicyGiven& given, picojson::object& fields) {
  for (const auto& [field, text] :
       {std::pair("source_site", given.source), std::pair("destination_site", given.destination)}) {
    if (!text) continue;
    const OrExit<picojson::value> site = find_entity(cluster, kSiteKind, *text);
    if (const int* code = std::get_if<int>(&site)) return *code;
    fields[field] = std::get<picojson::value>(site).get("id");
  }
  return kOk;
}

int put_policy(Cluster& cluster, const PolicyGiven& given, const picojson::value* before) {
  picojson::object fields;
  for (const auto& [field, option, unit, text] :
       {std::tuple("max_latency_ms", "--max-latency", "ms", given.latency),
        std::tuple("max_jitter_ms", "--max-jitter", "ms", given.jitter),
        std::tuple("max_packet_loss_pct", "--max-loss", "%", given.loss)}) {
    if (!text) continue;
    fields[field] = picojson::value();
    if (*text == "none") continue;
    const std::optional<double> limit = number_argument(option, *text, unit, true);
    if (!limit) return kUsage;
    fields[field] = picojson::value(*limit);
  }
  if (given.name || before == nullptr)
    fields["name"] = picojson::value(sheets::cleaned(given.name.value_or(given.id)));
  if (given.prefer) fields["prefer"] = picojson::value(*given.prefer);
  if (given.enables || given.disables) fields["enabled"] = picojson::value(given.enables);
  if (const int code = add_site_ids(cluster, given, fields); code != kOk) return code;
  if (fields.empty()) {
    print_error("say what to change; patronusctl policy set --help lists the options");
    return kUsage;
  }
  for (const char* field : {"name", "enabled", "source_site", "destination_site", "prefer", "max_latency_ms",
                            "max_jitter_ms", "max_packet_loss_pct"}) {
    if (before != nullptr) fields.try_emplace(field, before->get(field));
  }
  return put_entity(cluster, kPolicyKind, before, fields);
}

int set_policy(Cluster& cluster, const PolicyGiven& given) {
  const OrExit<picojson::value> found = find_entity(cluster, kPolicyKind, given.id);
  if (const int* code = std::get_if<int>(&found)) return *code;
  return put_policy(cluster, given, &std::get<picojson::value>(found));
}

int list_paths(Cluster& cluster, const PolicyGiven& given) {
  picojson::object filters;
  if (const int code = add_site_ids(cluster, given, filters); code != kOk) return code;
  if (!given.status.empty()) filters["status"] = picojson::value(given.status);
  std::string path = "/api/v1/paths";
  for (const auto& [name, value] : filters)
    path.append(path.ends_with("paths") ? "?" : "&").append(name).append("=").append(value.to_str());
  const OrExit<picojson::array> found = items_by_name(cluster, path);
  if (const int* code = std::get_if<int>(&found)) return *code;
  const auto sites = names_of_sites(cluster);
  Table rows;
  for (const picojson::value& one : std::get<picojson::array>(found)) {
    rows.push_back({text_of(one, "id"), text_of(one, "source_endpoint"), text_of(one, "destination_endpoint"),
                    text_of(one, "status"), decimal_of(one, "latency_ms"), decimal_of(one, "jitter_ms"),
                    decimal_of(one, "packet_loss_pct"), text_of(one, "score"), text_of(one, "since"),
                    name_in(sites, text_of(one, "source_site")),
                    name_in(sites, text_of(one, "destination_site"))});
  }
  std::ranges::stable_sort(rows, {},
                           [](const auto& row) { return std::tie(row[row.size() - 2], row.back()); });
  print_items(cluster, std::get<picojson::array>(found),
              {"PATH", "FROM", "TO", "STATUS", "LATENCY MS", "JITTER MS", "LOSS %", "SCORE", "SINCE",
               "SOURCE SITE", "DESTINATION SITE"},
              rows);
  return kOk;
}

int show_path(Cluster& cluster, const PolicyGiven& given) {
  const HttpReply reply = cluster.ask(get("/api/v1/paths/" + percent_encoded(given.id)));
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  print_with_sites(
      cluster, members_of(json_of(reply),
                          {"id", "status", "since", "source_site", "source_endpoint", "destination_site",
                           "destination_endpoint", "latency_ms", "jitter_ms", "packet_loss_pct", "score"}));
  return kOk;
}

void add_policy_options(CLI::App* verb, PolicyGiven& given, bool is_new) {
  verb->add_option("--source", given.source, "the site where the traffic begins, by name or id")
      ->required(is_new);
  verb->add_option("--destination", given.destination, "the site where it ends")->required(is_new);
  verb->add_option("--prefer", given.prefer,
                   "what decides between usable paths: score, latency, loss or cost")
      ->check(CLI::IsMember({"score", "latency", "loss", "cost"}));
  verb->add_option("--max-latency", given.latency, "of a usable path, in ms; or none");
  verb->add_option("--max-jitter", given.jitter, "in ms; or none");
  verb->add_option("--max-loss", given.loss, "in percent; or none");
  auto* disable = verb->add_flag("--disable", given.disables, "it selects no path");
  if (!is_new) verb->add_flag("--enable", given.enables, "it selects a path again")->excludes(disable);
}

}  // namespace

void add_policy_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<PolicyGiven>();
  const auto does = [&](CLI::App* verb, int (*act)(Cluster&, const PolicyGiven&)) {
    let_do(verb, connection, run, [given, act](Cluster& cluster) { return act(cluster, *given); });
  };
  CLI::App* policy =
      app.add_subcommand("policy", "Policies, each of which selects a path between two sites.");
  policy->require_subcommand(1);
  does(policy->add_subcommand("list", "All policies, by name."), list_policies);
  CLI::App* verb = policy->add_subcommand("show", "One policy with its limits and latest switches.");
  verb->add_option("ID", given->id, "its name or id")->required();
  does(verb, show_policy);
  verb = policy->add_subcommand("add", "Creates a policy.");
  verb->add_option("NAME", given->id)->required();
  add_policy_options(verb, *given, true);
  does(verb,
       [](Cluster& cluster, const PolicyGiven& wanted) { return put_policy(cluster, wanted, nullptr); });
  verb = policy->add_subcommand("set", "Changes a policy. What isn't given stays as it is.");
  verb->add_option("ID", given->id, "its name or id")->required();
  verb->add_option("--name", given->name, "a new name");
  add_policy_options(verb, *given, false);
  does(verb, set_policy);
  add_shared_table_verbs(policy, kPolicyKind, connection, run);

  CLI::App* path = app.add_subcommand("path", "Measured paths between the sites of policies.");
  path->require_subcommand(1);
  verb = path->add_subcommand("list", "All paths, or some of them.");
  verb->add_option("--source", given->source, "only from this site, by name or id");
  verb->add_option("--destination", given->destination, "only to this site");
  verb->add_option("--status", given->status, "only these: up, degraded or down")
      ->check(CLI::IsMember({"up", "degraded", "down"}));
  does(verb, list_paths);
  verb = path->add_subcommand("show", "One path with its latest measurements.");
  verb->add_option("ID", given->id, "from path list")->required();
  does(verb, show_path);
}

}  // namespace patronus::ctl
