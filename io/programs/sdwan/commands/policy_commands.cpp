// patronusctl policy and path.
#include "core/base/result.h"
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/contract/sdwan/site_texts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/sdwan/commands/policy_report.h"
#include "io/programs/sdwan/commands/tables.h"
#include "io/protocols/sheets/cells.h"

namespace patronus::ctl {
namespace {

struct PolicyOptions {
  std::string id;
  std::optional<std::string> name;
  std::optional<std::string> source;
  std::optional<std::string> source_tag;
  std::optional<std::string> destination;
  std::optional<std::string> networks;
  std::optional<std::string> priority;
  std::optional<std::string> site;
  std::optional<std::string> prefer;
  std::optional<std::string> latency;
  std::optional<std::string> jitter;
  std::optional<std::string> loss;
  bool enables = false;
  bool disables = false;
  std::string status;      // of a list of paths
  std::string compliance;  // of a list of pairs, like the next
  std::string state;
};

int list_policies(Cluster& cluster) {
  const std::vector<TableItem> found = items_by_name(cluster, to(contract::kListPolicies));
  const auto sites = names_of_sites(cluster);
  Table rows;
  for (const TableItem& item : found) {
    const auto policy = contract::from_json<contract::PolicyView>(item.json);
    const contract::DesiredPolicy& fields = policy.fields;
    rows.push_back({policy.id, fields.name, fields.enabled ? "enabled" : "disabled",
                    policy.pairs ? "tag " + fields.source_tag : name_in(sites, fields.source_site),
                    name_in(sites, fields.destination_site), fields.prefer,
                    policy.pairs ? pair_counts_text(*policy.pairs) : shown(policy.selected_path)});
  }
  return print_items(
      cluster, found,
      {"POLICY", "NAME", "STATE", "SOURCE SITE", "DESTINATION SITE", "PREFER", "SELECTED PATH"}, rows);
}

int show_policy(Cluster& cluster, const PolicyOptions& given) {
  const TableItem found = find_entity(cluster, kPolicyKind, given.id);
  const auto policy = contract::from_json<contract::PolicyView>(found.json);
  if (given.site) return report_pair(cluster, policy, find_entity(cluster, kSiteKind, *given.site));
  return cluster.printer().result(found.json, [&] { return report_policy(cluster, policy); });
}

int list_pairs(Cluster& cluster, const PolicyOptions& given) {
  auto list = given.id.empty()
                  ? to(contract::kListPairs)
                  : to(contract::kListPolicyPairs, find_entity(cluster, kPolicyKind, given.id).id);
  list.query("compliance", given.compliance).query("state", given.state).query("limit", "1000");
  if (given.site) list.query("site", find_entity(cluster, kSiteKind, *given.site).id);
  return print_list(cluster, list, pair_row);
}

std::vector<std::string> networks_argument(const std::string& text) {
  const Result<std::vector<Network>> read =
      typed::networks_in(ascii_lower(sheets::cleaned(text)) == "all" ? "" : text);
  if (!read.ok()) throw Stop{kUsage, "--networks: " + read.message()};
  std::vector<std::string> texts;
  for (const Network& network : *read) texts.push_back(network.text());
  return texts;
}

uint64_t priority_argument(const std::string& text) {
  const double priority = number_argument("--priority", text, "", true).value_or(0);
  if (priority < 0 || priority > limits::kPolicyPriorityMax || priority != std::floor(priority))
    throw Stop{kUsage,
               "--priority must be an integer from 1 to " + shown(limits::kPolicyPriorityMax) + ", or none"};
  return static_cast<uint64_t>(priority);
}

contract::DesiredPolicy changed_policy(Cluster& cluster, contract::DesiredPolicy policy,
                                       const PolicyOptions& given) {
  if (given.latency) policy.max_latency_ms = number_argument("--max-latency", *given.latency, "ms", true);
  if (given.jitter) policy.max_jitter_ms = number_argument("--max-jitter", *given.jitter, "ms", true);
  if (given.loss) policy.max_packet_loss_pct = number_argument("--max-loss", *given.loss, "%", true);
  if (given.name) policy.name = sheets::cleaned(*given.name);
  if (given.prefer) policy.prefer = *given.prefer;
  if (given.enables || given.disables) policy.enabled = given.enables;
  if (given.networks) policy.networks = networks_argument(*given.networks);
  if (given.priority) policy.priority = priority_argument(*given.priority);
  if (given.source || given.source_tag) {
    policy.source_tag = sheets::cleaned(given.source_tag.value_or(""));
    if (given.source_tag && policy.source_tag.empty()) throw Stop{kUsage, "--source-tag must not be empty"};
    policy.source_site = given.source ? find_entity(cluster, kSiteKind, *given.source).id : "";
  }
  if (given.destination) policy.destination_site = find_entity(cluster, kSiteKind, *given.destination).id;
  return policy;
}

// A tag that no site has is probably mistyped, although sites may get it later.
void warn_of_unused_tag(Cluster& cluster, const contract::DesiredPolicy& policy,
                        const PolicyOptions& given) {
  if (!given.source_tag) return;
  const auto stored =
      contract::from_json<contract::PolicyView>(find_entity(cluster, kPolicyKind, policy.name).json);
  if (stored.pairs && stored.pairs->total == 0)
    print_warning("no site other than the destination has the tag '" + policy.source_tag +
                  "', so the policy has no effect yet");
}

int add_policy(Cluster& cluster, const PolicyOptions& given) {
  if (!given.source && !given.source_tag)
    throw Stop{kUsage, "specify the traffic source with --source SITE or --source-tag TAG"};
  const contract::DesiredPolicy policy = changed_policy(cluster, {sheets::cleaned(given.id)}, given);
  put_entity(cluster, kPolicyKind, to(contract::kCreatePolicy).with(policy));
  warn_of_unused_tag(cluster, policy, given);
  return kOk;
}

int set_policy(Cluster& cluster, const PolicyOptions& given) {
  const auto before =
      contract::from_json<contract::PolicyView>(find_entity(cluster, kPolicyKind, given.id).json);
  if (!given.name && !given.source && !given.destination && !given.prefer && !given.latency &&
      !given.jitter && !given.loss && !given.enables && !given.disables && !given.source_tag &&
      !given.networks && !given.priority)
    throw Stop{kUsage, "no changes specified; see patronusctl policy set --help"};
  const contract::DesiredPolicy policy = changed_policy(cluster, before.fields, given);
  put_entity(cluster, kPolicyKind, to(contract::kPutPolicy, before.id).with(policy), before.mod_revision);
  warn_of_unused_tag(cluster, policy, given);
  return kOk;
}

int list_paths(Cluster& cluster, const PolicyOptions& given) {
  auto list = to(contract::kListPaths).query("status", given.status);
  if (given.source) list.query("source_site", find_entity(cluster, kSiteKind, *given.source).id);
  if (given.destination)
    list.query("destination_site", find_entity(cluster, kSiteKind, *given.destination).id);
  const std::vector<TableItem> found = items_by_name(cluster, list);
  const auto sites = names_of_sites(cluster);
  Table rows;
  for (const TableItem& item : found) {
    const auto path = contract::from_json<contract::PathView>(item.json);
    rows.push_back({path.id, path.source_endpoint, path.destination_endpoint, shown(path.status),
                    decimal_of(path.latency_ms), decimal_of(path.jitter_ms), decimal_of(path.packet_loss_pct),
                    shown(path.score), shown(path.since), name_in(sites, path.source_site),
                    name_in(sites, path.destination_site)});
  }
  std::ranges::stable_sort(rows, {},
                           [](const auto& row) { return std::tie(row[row.size() - 2], row.back()); });
  return print_items(cluster, found,
                     {"PATH", "FROM", "TO", "STATUS", "LATENCY MS", "JITTER MS", "LOSS %", "SCORE", "SINCE",
                      "SOURCE SITE", "DESTINATION SITE"},
                     rows);
}

int show_path(Cluster& cluster, const PolicyOptions& given) {
  const auto path = call(cluster, to(contract::kGetPath, given.id));
  return tell_rows(cluster, path,
                   {{"id", path->id},
                    {"status", shown(path->status)},
                    {"reason", shown(path->reason)},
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
  auto& given = top.keep<PolicyOptions>();
  const Option id("ID", given.id, "policy name or ID");
  const Option source("--source", given.source, "source site name or ID");
  const Option destination("--destination", given.destination, "destination site name or ID");
  const Options fields{
      Option("--source-tag", given.source_tag,
             "use all sites with this tag, except the destination, as sources instead of --source")
          .excludes("--source"),
      {"--networks", given.networks,
       "destination networks to route, such as 10.2.0.0/16,10.3.0.0/16; or all (the default)"},
      {"--priority", given.priority,
       "1 to 1000, or none; if the networks of two policies overlap, the lower number wins"},
      Option("--prefer", given.prefer,
             "criterion for choosing between usable paths: score, latency, loss or cost")
          .one_of(contract::kPreference.choices),
      {"--max-latency", given.latency, "maximum latency of a usable path, in ms; or none"},
      {"--max-jitter", given.jitter, "maximum jitter of a usable path, in ms; or none"},
      {"--max-loss", given.loss, "maximum packet loss of a usable path, in percent; or none"},
      {"--disable", given.disables, "disable the policy so that it selects no path"}};
  const Verb policy = top.group(
      "policy",
      "Manage policies, which select the path from a site, or from all sites with a tag, to another site.");
  policy.add("list", "List all policies, sorted by name.", list_policies);
  policy.add(
      "show", "Show a policy's limits, why each path is or is not used, and its recent path changes.",
      {show_policy, given},
      {id, {"--site", given.site, "for a tag-based policy, show only the pair with this source site"}});
  policy.add(
      "pairs", "List each policy's site pairs, with the selected path and the state applied by the agents.",
      {list_pairs, given},
      {{"--policy", given.id, "filter by policy name or ID"},
       {"--site", given.site, "filter by site at either end"},
       Option("--compliance", given.compliance, "filter by compliance: within, outside or unmeasured")
           .one_of(contract::kCompliance.choices),
       Option("--state", given.state,
              "filter by state at either end: no_agent, silent, not_routing, applied or differs")
           .one_of(contract::kEndState.choices)});
  policy
      .add("add", "Create a policy.", {add_policy, given},
           {{"NAME", given.id}, source, destination.required()})
      .with(fields);
  policy
      .add("set", "Update a policy. Unspecified settings are left unchanged.", {set_policy, given},
           {id, {"--name", given.name, "new policy name"}, source, destination})
      .with(fields)
      .with({Option("--enable", given.enables, "re-enable the policy").excludes("--disable")});
  add_shared_table_verbs(policy, kPolicyKind);

  const Verb path = top.group("path", "View the measured paths between sites that policies connect.");
  path.add("list", "List paths, optionally filtered.", {list_paths, given},
           {{"--source", given.source, "filter by source site name or ID"},
            {"--destination", given.destination, "filter by destination site"},
            Option("--status", given.status, "filter by status: up, degraded or down")
                .one_of(contract::kPathStatus.choices)});
  path.add("show", "Show a path and its latest measurements.", {show_path, given},
           {{"ID", given.id, "path ID, from path list"}});
}

}  // namespace patronus::ctl
