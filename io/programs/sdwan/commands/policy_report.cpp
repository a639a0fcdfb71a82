#include "io/programs/sdwan/commands/policy_report.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "io/base/text.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/shown.h"

namespace patronus::ctl {
namespace {

constexpr size_t kSwitchesShown = 10;
constexpr size_t kFailingPairsShown = 20;

std::string switch_reason(const contract::SwitchView& change) {
  static const std::map<std::string, std::string> kTexts{{"usable", "a path became usable"},
                                                         {"down", "the path was down"},
                                                         {"better", "another path was clearly better"},
                                                         {"changed", "the policy or a site was changed"}};
  if (change.value == 0) return name_in(kTexts, change.reason);
  return change.reason + " of " + decimal_of(change.value) + (change.reason == "loss" ? " %" : " ms") +
         " exceeded the limit";
}

Rows policy_facts(Cluster& cluster, const contract::PolicyView& policy) {
  const contract::DesiredPolicy& fields = policy.fields;
  return {{"id", policy.id},
          {"name", fields.name},
          {"enabled", fields.enabled ? "true" : "false"},
          {policy.pairs ? "source_tag" : "source_site",
           policy.pairs ? fields.source_tag : site_with_name(cluster, fields.source_site)},
          {"destination_site", site_with_name(cluster, fields.destination_site)},
          {"networks", fields.networks ? shown(*fields.networks) : "all destination networks"},
          {"priority", shown(fields.priority)},
          {"prefer", fields.prefer},
          {"max_latency_ms", decimal_of(fields.max_latency_ms)},
          {"max_jitter_ms", decimal_of(fields.max_jitter_ms)},
          {"max_packet_loss_pct", decimal_of(fields.max_packet_loss_pct)},
          {"created_at", shown(policy.created_at)},
          {"mod_revision", shown(policy.mod_revision)}};
}

// Describes a path by the types of its two uplinks, such as "fiber > lte". Uses their addresses instead if
// another path of the pair has the same types.
std::string lines_of_choice(const contract::PairView& pair, const contract::PathChoice& choice) {
  const auto is_alike = [&](const contract::PathChoice& other) {
    return other.source_type == choice.source_type && other.destination_type == choice.destination_type;
  };
  if (std::ranges::count_if(pair.paths, is_alike) > 1)
    return choice.path.source_endpoint + " > " + choice.path.destination_endpoint;
  return choice.source_type + " > " + choice.destination_type;
}

// Returns the path's id, followed by its uplinks if the path still exists in the pair.
std::string path_title(const contract::PairView& pair, const std::string& id) {
  const auto known = std::ranges::find(pair.paths, id, [](const auto& choice) { return choice.path.id; });
  return known == pair.paths.end() ? shown(id) : id + " (" + lines_of_choice(pair, *known) + ")";
}

void add_pair_facts(Rows& facts, const contract::PairView& pair) {
  facts.emplace_back("compliance",
                     pair.compliance + (pair.since.unix_ms == 0 ? "" : " since " + shown(pair.since)));
  facts.emplace_back("selected_path",
                     pair.selected_path.empty() ? "none: " + pair.why : path_title(pair, pair.selected_path));
  for (const contract::PairEndView* end : {&pair.source, &pair.destination}) {
    const bool is_other = !end->applied_path.empty() && end->applied_path != pair.selected_path;
    facts.emplace_back("applied at " + end->name,
                       end->text + (is_other ? ": " + path_title(pair, end->applied_path) : ""));
  }
}

void print_path_choices(const contract::PairView& pair) {
  Table rows;
  for (const contract::PathChoice& choice : pair.paths) {
    const contract::PathView& path = choice.path;
    const auto measured = [&](std::optional<double> value) {
      return path.status == "down" ? "-" : decimal_of(value);
    };
    const bool adds_reason = path.status == "degraded" && choice.use != "unusable";
    rows.push_back(
        {path.id, lines_of_choice(pair, choice), shown(path.status), measured(path.latency_ms),
         measured(path.jitter_ms), decimal_of(path.packet_loss_pct), shown(path.score),
         choice.use + ": " + choice.why + (adds_reason ? "; degraded because " + path.reason : "")});
  }
  print_table_section({"PATH", "UPLINKS", "STATUS", "LATENCY MS", "JITTER MS", "LOSS %", "SCORE", "USE"},
                      rows);
}

void print_policy_alarms(Cluster& cluster, const contract::PolicyView& policy, const std::string& source) {
  const auto alarms = attempt(cluster, to(contract::kListAlarms).query("limit", "1000"));
  if (!is_success(alarms)) return;
  Table rows;
  for (const contract::AlarmView& alarm : alarms->items) {
    const bool is_concerned =
        alarm.site ? alarm.site->id == source || alarm.site->id == policy.fields.destination_site
                   : alarm.code == "probes_cut_off" ||
                         std::ranges::contains(alarm.policies, policy.id, &contract::NamedEntity::id);
    if (is_concerned) rows.push_back({alarm.severity, alarm.text + "; " + alarm.remedy});
  }
  print_table_section({"ALARM", "CAUSE"}, rows);
}

int print_pair_report(Cluster& cluster, const contract::PolicyView& policy, const contract::PairView& pair) {
  Rows facts = policy_facts(cluster, policy);
  if (policy.pairs) facts.emplace_back("source_site", pair.source.name + " (" + pair.source.site + ")");
  add_pair_facts(facts, pair);
  const auto past = attempt(
      cluster, to(contract::kGetSwitches, policy.id).query("site", policy.pairs ? pair.source.site : ""));
  if (is_success(past)) {
    const auto& [day, week, month] = past->within_limits_pct;
    for (const auto& [period, share] : {std::pair("day", day), {"week", week}, {"month", month}})
      facts.emplace_back(std::string("within limits, last ") + period,
                         share ? decimal_of(share) + " %" : "-");
  }
  print_rows(facts);
  print_path_choices(pair);
  print_policy_alarms(cluster, policy, policy.pairs ? pair.source.site : policy.fields.source_site);
  Table rows;
  for (const contract::SwitchView& change : past->items) {
    if (rows.size() == kSwitchesShown) break;
    rows.push_back({shown(change.at), path_title(pair, change.from), path_title(pair, change.to),
                    switch_reason(change)});
  }
  print_table_section({"CHANGED", "FROM PATH", "TO PATH", "REASON"}, rows);
  return kOk;
}

int print_tag_report(Cluster& cluster, const contract::PolicyView& policy) {
  Rows facts = policy_facts(cluster, policy);
  facts.emplace_back("pairs", pair_counts_text(policy.pairs.value_or(contract::PairCounts{})));
  print_rows(facts);
  Table rows;
  bool has_more = false;
  for (const auto& [filter, value] :
       {std::pair("compliance", "outside"), {"state", "differs"}, {"state", "silent"}}) {
    const auto page = call(cluster, to(contract::kListPolicyPairs, policy.id)
                                        .query(filter, value)
                                        .query("limit", shown(kFailingPairsShown)));
    has_more = has_more || !page->cursor.empty();
    for (const contract::PairView& pair : page->items) {
      const contract::PairEndView& end = pair.source.state == value ? pair.source : pair.destination;
      rows.push_back(
          {pair.source.name, pair.compliance == value ? pair.why : "at " + end.name + ": " + end.text});
    }
  }
  std::ranges::sort(rows);
  print_table_section({"SOURCE SITE", "PROBLEM"}, rows);
  print_policy_alarms(cluster, policy, "");
  const std::string name = shell_quoted(policy.fields.name);
  print_line("");
  if (has_more)
    print_line("More pairs have problems. To list all pairs, run: patronusctl policy pairs --policy " + name);
  print_line("For details on a pair, run: patronusctl policy show " + name + " --site SITE");
  return kOk;
}

}  // namespace

int report_policy(Cluster& cluster, const contract::PolicyView& policy) {
  if (policy.pairs) return print_tag_report(cluster, policy);
  const auto page = call(
      cluster,
      to(contract::kListPolicyPairs, policy.id).query("paths", "1").query("consistency", "linearizable"));
  if (page->items.empty()) throw Stop{kConflict, "the policy changed while it was being read; try again"};
  return print_pair_report(cluster, policy, page->items.front());
}

int report_pair(Cluster& cluster, const contract::PolicyView& policy, const TableItem& source) {
  const auto no_source = [&] {
    return Stop{kError, "site " + shell_quoted(source.name) + " is not a source for this policy" +
                            (policy.pairs ? "; its sources are the sites tagged '" +
                                                policy.fields.source_tag + "', except the destination"
                                          : "")};
  };
  if (source.id == policy.fields.destination_site) throw no_source();
  const auto page = call(cluster, to(contract::kListPolicyPairs, policy.id)
                                      .query("site", source.id)
                                      .query("paths", "1")
                                      .query("consistency", "linearizable"));
  if (page->items.empty()) throw no_source();
  const contract::PairView& pair = page->items.front();
  return cluster.printer().result(contract::to_json(pair),
                                  [&] { return print_pair_report(cluster, policy, pair); });
}

Rows pair_row(const contract::PairView& pair) {
  return {{"POLICY", pair.policy_name},
          {"SOURCE SITE", pair.source.name},
          {"DESTINATION SITE", pair.destination.name},
          {"COMPLIANCE", pair.compliance},
          {"AT SOURCE", pair.source.state},
          {"AT DESTINATION", pair.destination.state},
          {"SELECTED PATH", pair.selected_path.empty()
                                ? "none: " + pair.why
                                : pair.source_endpoint + " > " + pair.destination_endpoint}};
}

std::string pair_counts_text(const contract::PairCounts& counts) {
  return shown(counts.within) + " of " + shown(counts.total) + " have a path" +
         (counts.outside == 0 ? "" : ", " + shown(counts.outside) + " failing") +
         (counts.unmeasured == 0 ? "" : ", " + shown(counts.unmeasured) + " not measured");
}

std::string site_with_name(Cluster& cluster, const std::string& id) {
  if (cluster.printer().is_json()) return id;
  const auto site = attempt(cluster, to(contract::kGetSite, id));
  return is_success(site) ? site->name + " (" + id + ")" : id;
}

}  // namespace patronus::ctl
