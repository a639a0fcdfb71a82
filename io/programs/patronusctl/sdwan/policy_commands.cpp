// patronusctl policy and path.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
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

int list_policies(Cluster& cluster) {
  const std::vector<TableItem> found = items_by_name(cluster, to(contract::kListPolicies));
  const auto sites = names_of_sites(cluster);
  Table rows;
  for (const TableItem& item : found) {
    const auto policy = contract::from_json<contract::PolicyView>(item.json);
    const contract::WantedPolicy& fields = policy.fields;
    rows.push_back({policy.id, fields.name, fields.enabled ? "enabled" : "disabled",
                    name_in(sites, fields.source_site), name_in(sites, fields.destination_site),
                    fields.prefer, shown(policy.selected_path)});
  }
  return print_items(
      cluster, found,
      {"POLICY", "NAME", "STATE", "SOURCE SITE", "DESTINATION SITE", "PREFER", "SELECTED PATH"}, rows);
}

std::string site_with_name(Cluster& cluster, const std::string& id) {
  if (cluster.format() == Format::kJson) return id;
  const auto site = attempt(cluster, to(contract::kGetSite, id));
  return is_success(site) ? site->name + " (" + id + ")" : id;
}

std::string reason_text(const contract::SwitchView& change) {
  static const std::map<std::string, std::string> kTexts{{"usable", "a path became usable"},
                                                         {"down", "the path was down"},
                                                         {"latency", "latency, in ms: "},
                                                         {"jitter", "jitter, in ms: "},
                                                         {"loss", "loss, in percent: "},
                                                         {"better", "another path was clearly better"},
                                                         {"changed", "the policy or a site was changed"}};
  return name_in(kTexts, change.reason) + (change.value == 0 ? "" : decimal_of(change.value));
}

int show_policy(Cluster& cluster, const PolicyGiven& given) {
  constexpr size_t kSwitchesShown = 10;
  const TableItem found = find_entity(cluster, kPolicyKind, given.id);
  if (cluster.format() == Format::kJson) {
    print_line(found.json);
    return kOk;
  }
  const auto policy = contract::from_json<contract::PolicyView>(found.json);
  const contract::WantedPolicy& fields = policy.fields;
  Rows facts{{"id", policy.id},
             {"name", fields.name},
             {"enabled", fields.enabled ? "true" : "false"},
             {"source_site", site_with_name(cluster, fields.source_site)},
             {"destination_site", site_with_name(cluster, fields.destination_site)},
             {"prefer", fields.prefer},
             {"max_latency_ms", decimal_of(fields.max_latency_ms)},
             {"max_jitter_ms", decimal_of(fields.max_jitter_ms)},
             {"max_packet_loss_pct", decimal_of(fields.max_packet_loss_pct)},
             {"selected_path", shown(policy.selected_path)},
             {"created_at", shown(policy.created_at)},
             {"mod_revision", shown(policy.mod_revision)}};
  const auto past = attempt(cluster, to(contract::kGetSwitches, policy.id));
  if (is_success(past)) {
    const auto& [day, week, month] = past->within_limits_pct;
    for (const auto& [period, share] : {std::pair("day", day), {"week", week}, {"month", month}})
      facts.emplace_back(std::string("within limits, last ") + period,
                         share ? decimal_of(share) + " %" : "-");
  }
  print_rows(facts);
  Table rows;
  for (const contract::SwitchView& change : past->items) {
    if (rows.size() == kSwitchesShown) break;
    rows.push_back({shown(change.at), shown(change.from), shown(change.to), reason_text(change)});
  }
  if (rows.empty()) return kOk;
  print_line("");
  print_table({"SWITCHED", "FROM PATH", "TO PATH", "REASON"}, rows);
  return kOk;
}

contract::WantedPolicy changed_policy(Cluster& cluster, contract::WantedPolicy policy,
                                      const PolicyGiven& given) {
  if (given.latency) policy.max_latency_ms = number_argument("--max-latency", *given.latency, "ms", true);
  if (given.jitter) policy.max_jitter_ms = number_argument("--max-jitter", *given.jitter, "ms", true);
  if (given.loss) policy.max_packet_loss_pct = number_argument("--max-loss", *given.loss, "%", true);
  if (given.name) policy.name = sheets::cleaned(*given.name);
  if (given.prefer) policy.prefer = *given.prefer;
  if (given.enables || given.disables) policy.enabled = given.enables;
  if (given.source) policy.source_site = find_entity(cluster, kSiteKind, *given.source).id;
  if (given.destination) policy.destination_site = find_entity(cluster, kSiteKind, *given.destination).id;
  return policy;
}

int add_policy(Cluster& cluster, const PolicyGiven& given) {
  const contract::WantedPolicy policy = changed_policy(cluster, {sheets::cleaned(given.id)}, given);
  return put_entity(cluster, kPolicyKind, to(contract::kCreatePolicy).with(policy));
}

int set_policy(Cluster& cluster, const PolicyGiven& given) {
  const auto before =
      contract::from_json<contract::PolicyView>(find_entity(cluster, kPolicyKind, given.id).json);
  if (!given.name && !given.source && !given.destination && !given.prefer && !given.latency &&
      !given.jitter && !given.loss && !given.enables && !given.disables)
    throw Stop{kUsage, "say what to change; patronusctl policy set --help lists the options"};
  const contract::WantedPolicy policy = changed_policy(cluster, before.fields, given);
  return put_entity(cluster, kPolicyKind, to(contract::kPutPolicy, before.id).with(policy),
                    before.mod_revision);
}

int list_paths(Cluster& cluster, const PolicyGiven& given) {
  auto list = to(contract::kListPaths).query("status", given.status);
  if (given.source) list.query("source_site", find_entity(cluster, kSiteKind, *given.source).id);
  if (given.destination)
    list.query("destination_site", find_entity(cluster, kSiteKind, *given.destination).id);
  const std::vector<TableItem> found = items_by_name(cluster, list);
  const auto sites = names_of_sites(cluster);
  Table rows;
  for (const TableItem& item : found) {
    const auto one = contract::from_json<contract::PathView>(item.json);
    rows.push_back({one.id, one.source_endpoint, one.destination_endpoint, shown(one.status),
                    decimal_of(one.latency_ms), decimal_of(one.jitter_ms), decimal_of(one.packet_loss_pct),
                    shown(one.score), shown(one.since), name_in(sites, one.source_site),
                    name_in(sites, one.destination_site)});
  }
  std::ranges::stable_sort(rows, {},
                           [](const auto& row) { return std::tie(row[row.size() - 2], row.back()); });
  return print_items(cluster, found,
                     {"PATH", "FROM", "TO", "STATUS", "LATENCY MS", "JITTER MS", "LOSS %", "SCORE", "SINCE",
                      "SOURCE SITE", "DESTINATION SITE"},
                     rows);
}

int show_path(Cluster& cluster, const PolicyGiven& given) {
  const auto path = call(cluster, to(contract::kGetPath, given.id));
  return tell_rows(cluster, path,
                   {{"id", path->id},
                    {"status", shown(path->status)},
                    {"since", shown(path->since)},
                    {"source_site", site_with_name(cluster, path->source_site)},
                    {"source_endpoint", path->source_endpoint},
                    {"destination_site", site_with_name(cluster, path->destination_site)},
                    {"destination_endpoint", path->destination_endpoint},
                    {"latency_ms", decimal_of(path->latency_ms)},
                    {"jitter_ms", decimal_of(path->jitter_ms)},
                    {"packet_loss_pct", decimal_of(path->packet_loss_pct)},
                    {"score", shown(path->score)}});
}

}  // namespace

void add_policy_commands(const Verb& top) {
  auto& given = top.keep<PolicyGiven>();
  const Option id("ID", given.id, "its name or id");
  const Option source("--source", given.source, "the site where the traffic begins, by name or id");
  const Option destination("--destination", given.destination, "the site where it ends");
  const Options fields{
      Option("--prefer", given.prefer, "what decides between usable paths: score, latency, loss or cost")
          .one_of(contract::kPreference.choices),
      {"--max-latency", given.latency, "of a usable path, in ms; or none"},
      {"--max-jitter", given.jitter, "in ms; or none"},
      {"--max-loss", given.loss, "in percent; or none"},
      {"--disable", given.disables, "it selects no path"}};
  const Verb policy = top.group("policy", "Policies, each of which selects a path between two sites.");
  policy.add("list", "All policies, by name.", list_policies);
  policy.add("show", "One policy with its limits and latest switches.", {show_policy, given}, {id});
  policy
      .add("add", "Creates a policy.", {add_policy, given},
           {{"NAME", given.id}, source.required(), destination.required()})
      .with(fields);
  policy
      .add("set", "Changes a policy. What isn't given stays as it is.", {set_policy, given},
           {id, {"--name", given.name, "a new name"}, source, destination})
      .with(fields)
      .with({Option("--enable", given.enables, "it selects a path again").excludes("--disable")});
  add_shared_table_verbs(policy, kPolicyKind);

  const Verb path = top.group("path", "Measured paths between the sites of policies.");
  path.add("list", "All paths, or some of them.", {list_paths, given},
           {{"--source", given.source, "only from this site, by name or id"},
            {"--destination", given.destination, "only to this site"},
            Option("--status", given.status, "only these: up, degraded or down")
                .one_of(contract::kPathStatus.choices)});
  path.add("show", "One path with its latest measurements.", {show_path, given},
           {{"ID", given.id, "from path list"}});
}

}  // namespace patronus::ctl
