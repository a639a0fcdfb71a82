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

#include "io/base/text.h"
#include "io/contract/sdwan/site_texts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/sdwan/policy_report.h"
#include "io/programs/patronusctl/sdwan/tables.h"
#include "io/protocols/sheets/cells.h"

namespace patronus::ctl {
namespace {

struct PolicyGiven {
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
    const contract::WantedPolicy& fields = policy.fields;
    rows.push_back({policy.id, fields.name, fields.enabled ? "enabled" : "disabled",
                    policy.pairs ? "tag " + fields.source_tag : name_in(sites, fields.source_site),
                    name_in(sites, fields.destination_site), fields.prefer,
                    policy.pairs ? pair_counts_text(*policy.pairs) : shown(policy.selected_path)});
  }
  return print_items(
      cluster, found,
      {"POLICY", "NAME", "STATE", "SOURCE SITE", "DESTINATION SITE", "PREFER", "SELECTED PATH"}, rows);
}

int show_policy(Cluster& cluster, const PolicyGiven& given) {
  const TableItem found = find_entity(cluster, kPolicyKind, given.id);
  const auto policy = contract::from_json<contract::PolicyView>(found.json);
  if (given.site) return report_pair(cluster, policy, find_entity(cluster, kSiteKind, *given.site));
  if (cluster.format() != Format::kJson) return report_policy(cluster, policy);
  print_line(found.json);
  return kOk;
}

int list_pairs(Cluster& cluster, const PolicyGiven& given) {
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
               "--priority is a whole number from 1 to " + shown(limits::kPolicyPriorityMax) + ", or none"};
  return static_cast<uint64_t>(priority);
}

contract::WantedPolicy changed_policy(Cluster& cluster, contract::WantedPolicy policy,
                                      const PolicyGiven& given) {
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
    if (given.source_tag && policy.source_tag.empty()) throw Stop{kUsage, "--source-tag is empty"};
    policy.source_site = given.source ? find_entity(cluster, kSiteKind, *given.source).id : "";
  }
  if (given.destination) policy.destination_site = find_entity(cluster, kSiteKind, *given.destination).id;
  return policy;
}

// A tag that no site has is probably mistyped, although sites may get it later.
void warn_of_unused_tag(Cluster& cluster, const contract::WantedPolicy& policy, const PolicyGiven& given) {
  if (!given.source_tag) return;
  const auto stored =
      contract::from_json<contract::PolicyView>(find_entity(cluster, kPolicyKind, policy.name).json);
  if (stored.pairs && stored.pairs->total == 0)
    print_warning("no site besides the destination has the tag '" + policy.source_tag +
                  "', so the policy does nothing yet");
}

int add_policy(Cluster& cluster, const PolicyGiven& given) {
  if (!given.source && !given.source_tag)
    throw Stop{kUsage, "say where the traffic begins: --source SITE or --source-tag TAG"};
  const contract::WantedPolicy policy = changed_policy(cluster, {sheets::cleaned(given.id)}, given);
  put_entity(cluster, kPolicyKind, to(contract::kCreatePolicy).with(policy));
  warn_of_unused_tag(cluster, policy, given);
  return kOk;
}

int set_policy(Cluster& cluster, const PolicyGiven& given) {
  const auto before =
      contract::from_json<contract::PolicyView>(find_entity(cluster, kPolicyKind, given.id).json);
  if (!given.name && !given.source && !given.destination && !given.prefer && !given.latency &&
      !given.jitter && !given.loss && !given.enables && !given.disables && !given.source_tag &&
      !given.networks && !given.priority)
    throw Stop{kUsage, "say what to change; patronusctl policy set --help lists the options"};
  const contract::WantedPolicy policy = changed_policy(cluster, before.fields, given);
  put_entity(cluster, kPolicyKind, to(contract::kPutPolicy, before.id).with(policy), before.mod_revision);
  warn_of_unused_tag(cluster, policy, given);
  return kOk;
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
  auto& given = top.keep<PolicyGiven>();
  const Option id("ID", given.id, "its name or id");
  const Option source("--source", given.source, "the site where the traffic begins, by name or id");
  const Option destination("--destination", given.destination, "the site where it ends");
  const Options fields{
      Option("--source-tag", given.source_tag,
             "instead of --source: every site with this tag, except the destination")
          .excludes("--source"),
      {"--networks", given.networks,
       "the destination's networks that the policy routes, such as 10.2.0.0/16,10.3.0.0/16; or all, the "
       "default"},
      {"--priority", given.priority,
       "1 to 1000, or none: of policies whose networks overlap, the lower number wins"},
      Option("--prefer", given.prefer, "what decides between usable paths: score, latency, loss or cost")
          .one_of(contract::kPreference.choices),
      {"--max-latency", given.latency, "the highest latency of a usable path, in ms; or none"},
      {"--max-jitter", given.jitter, "the highest jitter of a usable path, in ms; or none"},
      {"--max-loss", given.loss, "the highest packet loss of a usable path, in percent; or none"},
      {"--disable", given.disables, "turn the policy off, so that it selects no path"}};
  const Verb policy = top.group(
      "policy",
      "Policies, each of which selects a path from a site, or from each site with a tag, to another site.");
  policy.add("list", "All policies, by name.", list_policies);
  policy.add("show", "One policy: its limits, why it uses or doesn't use each path, and its latest switches.",
             {show_policy, given},
             {id, {"--site", given.site, "only the pair of this source site, for a policy from a tag"}});
  policy.add(
      "pairs",
      "Each policy with each of its source sites: the selected path, and what the agents have applied.",
      {list_pairs, given},
      {{"--policy", given.id, "only of this policy, by name or id"},
       {"--site", given.site, "only with this site at either end"},
       Option("--compliance", given.compliance, "only these: within, outside or unmeasured")
           .one_of(contract::kCompliance.choices),
       Option("--state", given.state,
              "only with this at either end: no_agent, silent, not_routing, applied or differs")
           .one_of(contract::kEndState.choices)});
  policy
      .add("add", "Creates a policy.", {add_policy, given},
           {{"NAME", given.id}, source, destination.required()})
      .with(fields);
  policy
      .add("set", "Changes a policy. What isn't given stays as it is.", {set_policy, given},
           {id, {"--name", given.name, "a new name"}, source, destination})
      .with(fields)
      .with({Option("--enable", given.enables, "turn the policy on again").excludes("--disable")});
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
