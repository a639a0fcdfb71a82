// patronusctl policy and path.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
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
  std::string status;      // filter of `path list`
  std::string compliance;  // filter of `policy pairs`, like `state`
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

int show_policy(Cluster& cluster, const PolicyOptions& options) {
  const TableItem found = find_entity(cluster, kPolicyKind, options.id);
  const auto policy = contract::from_json<contract::PolicyView>(found.json);
  if (options.site) return report_pair(cluster, policy, find_entity(cluster, kSiteKind, *options.site));
  return cluster.printer().result(found.json, [&] { return report_policy(cluster, policy); });
}

int list_pairs(Cluster& cluster, const PolicyOptions& options) {
  auto list = options.id.empty()
                  ? to(contract::kListPairs)
                  : to(contract::kListPolicyPairs, find_entity(cluster, kPolicyKind, options.id).id);
  list.query("compliance", options.compliance).query("state", options.state).query("limit", "1000");
  if (options.site) list.query("site", find_entity(cluster, kSiteKind, *options.site).id);
  return print_list(cluster, list, pair_row);
}

std::vector<std::string> networks_argument(const std::string& text) {
  const std::vector<Network> networks = or_stop(
      typed::networks_in(ascii_lower(sheets::cleaned(text)) == "all" ? "" : text), "--networks: ", kUsage);
  std::vector<std::string> texts;
  texts.reserve(networks.size());
  for (const Network& network : networks) texts.push_back(network.text());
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
                                       const PolicyOptions& options) {
  if (options.latency) policy.max_latency_ms = number_argument("--max-latency", *options.latency, "ms", true);
  if (options.jitter) policy.max_jitter_ms = number_argument("--max-jitter", *options.jitter, "ms", true);
  if (options.loss) policy.max_packet_loss_pct = number_argument("--max-loss", *options.loss, "%", true);
  if (options.name) policy.name = sheets::cleaned(*options.name);
  if (options.prefer) policy.prefer = *options.prefer;
  if (options.enables || options.disables) policy.enabled = options.enables;
  if (options.networks) policy.networks = networks_argument(*options.networks);
  if (options.priority) policy.priority = priority_argument(*options.priority);
  if (options.source || options.source_tag) {
    policy.source_tag = sheets::cleaned(options.source_tag.value_or(""));
    if (options.source_tag && policy.source_tag.empty()) throw Stop{kUsage, "--source-tag must not be empty"};
    policy.source_site = options.source ? find_entity(cluster, kSiteKind, *options.source).id : "";
  }
  if (options.destination) policy.destination_site = find_entity(cluster, kSiteKind, *options.destination).id;
  return policy;
}

// Warns if no site has the policy's source tag. The tag is probably mistyped, but that is allowed: sites may
// get it later.
void warn_of_unused_tag(Cluster& cluster, const contract::DesiredPolicy& policy,
                        const PolicyOptions& options) {
  if (!options.source_tag) return;
  const auto stored =
      contract::from_json<contract::PolicyView>(find_entity(cluster, kPolicyKind, policy.name).json);
  if (stored.pairs && stored.pairs->total == 0)
    print_warning("no site other than the destination has the tag '" + policy.source_tag +
                  "', so the policy has no effect yet");
}

int add_policy(Cluster& cluster, const PolicyOptions& options) {
  if (!options.source && !options.source_tag)
    throw Stop{kUsage, "specify the traffic source with --source SITE or --source-tag TAG"};
  const contract::DesiredPolicy policy = changed_policy(cluster, {sheets::cleaned(options.id)}, options);
  put_entity(cluster, kPolicyKind, to(contract::kCreatePolicy).with(policy));
  warn_of_unused_tag(cluster, policy, options);
  return kOk;
}

int set_policy(Cluster& cluster, const PolicyOptions& options) {
  const auto before =
      contract::from_json<contract::PolicyView>(find_entity(cluster, kPolicyKind, options.id).json);
  if (!options.name && !options.source && !options.destination && !options.prefer && !options.latency &&
      !options.jitter && !options.loss && !options.enables && !options.disables && !options.source_tag &&
      !options.networks && !options.priority)
    throw Stop{kUsage, "no changes specified; see patronusctl policy set --help"};
  const contract::DesiredPolicy policy = changed_policy(cluster, before.fields, options);
  put_entity(cluster, kPolicyKind, to(contract::kPutPolicy, before.id).with(policy), before.mod_revision);
  warn_of_unused_tag(cluster, policy, options);
  return kOk;
}

int list_paths(Cluster& cluster, const PolicyOptions& options) {
  auto list = to(contract::kListPaths).query("status", options.status);
  if (options.source) list.query("source_site", find_entity(cluster, kSiteKind, *options.source).id);
  if (options.destination)
    list.query("destination_site", find_entity(cluster, kSiteKind, *options.destination).id);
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

int show_path(Cluster& cluster, const PolicyOptions& options) {
  const auto path = call(cluster, to(contract::kGetPath, options.id));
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
  auto& options = top.keep<PolicyOptions>();
  const Option id("ID", options.id, "policy name or ID");
  const Option source("--source", options.source, "source site name or ID");
  const Option destination("--destination", options.destination, "destination site name or ID");
  const Options fields{
      Option("--source-tag", options.source_tag,
             "use all sites with this tag, except the destination, as sources instead of --source")
          .excludes("--source"),
      {"--networks", options.networks,
       "destination networks to route, such as 10.2.0.0/16,10.3.0.0/16; or all (the default)"},
      {"--priority", options.priority,
       "1 to 1000, or none; if the networks of two policies overlap, the lower number wins"},
      Option("--prefer", options.prefer,
             "criterion for choosing between usable paths: score, latency, loss or cost")
          .one_of(contract::kPreference.choices),
      {"--max-latency", options.latency, "maximum latency of a usable path, in ms; or none"},
      {"--max-jitter", options.jitter, "maximum jitter of a usable path, in ms; or none"},
      {"--max-loss", options.loss, "maximum packet loss of a usable path, in percent; or none"},
      {"--disable", options.disables, "disable the policy so that it selects no path"}};
  const Verb policy = top.group(
      "policy",
      "Manage policies, which select the path from a site, or from all sites with a tag, to another site.");
  policy.add("list", "List all policies, sorted by name.", list_policies);
  policy.add(
      "show", "Show a policy's limits, why each path is or is not used, and its recent path changes.",
      {show_policy, options},
      {id, {"--site", options.site, "for a tag-based policy, show only the pair with this source site"}});
  policy.add(
      "pairs", "List each policy's site pairs, with the selected path and the state applied by the agents.",
      {list_pairs, options},
      {{"--policy", options.id, "filter by policy name or ID"},
       {"--site", options.site, "filter by site at either end"},
       Option("--compliance", options.compliance, "filter by compliance: within, outside or unmeasured")
           .one_of(contract::kCompliance.choices),
       Option("--state", options.state,
              "filter by state at either end: no_agent, silent, not_routing, applied or differs")
           .one_of(contract::kEndState.choices)});
  policy
      .add("add", "Create a policy.", {add_policy, options},
           {{"NAME", options.id}, source, destination.required()})
      .with(fields);
  policy
      .add("set", "Update a policy. Unspecified settings are left unchanged.", {set_policy, options},
           {id, {"--name", options.name, "new policy name"}, source, destination})
      .with(fields)
      .with({Option("--enable", options.enables, "re-enable the policy").excludes("--disable")});
  add_shared_table_verbs(policy, kPolicyKind);

  const Verb path = top.group("path", "View the measured paths between sites that policies connect.");
  path.add("list", "List paths, optionally filtered.", {list_paths, options},
           {{"--source", options.source, "filter by source site name or ID"},
            {"--destination", options.destination, "filter by destination site"},
            Option("--status", options.status, "filter by status: up, degraded or down")
                .one_of(contract::kPathStatus.choices)});
  path.add("show", "Show a path and its latest measurements.", {show_path, options},
           {{"ID", options.id, "path ID, from path list"}});
}

}  // namespace patronus::ctl
