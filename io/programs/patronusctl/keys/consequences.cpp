#include "io/programs/patronusctl/keys/consequences.h"

#include <optional>

#include "core/base/number_text.h"
#include "core/state/accounts/api_token.h"
#include "io/base/limits.h"
#include "io/base/percent.h"
#include "io/base/values/size.h"
#include "io/programs/patronusctl/client/settings.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

std::optional<uint64_t> count_in(const picojson::value& object, const std::string& member) {
  const std::optional<int64_t> number = exact_number(text_of(object, member));
  return number ? std::optional(static_cast<uint64_t>(*number)) : std::nullopt;
}

void add_loss_of_keys(const picojson::value& space, std::optional<uint64_t> cluster_quota, Steps& steps) {
  const bool evicts = text_of(space, "eviction") != "none";
  std::optional<uint64_t> quota = count_in(space, "quota_bytes");
  if (!quota && evicts && cluster_quota) quota = *cluster_quota / limits::kEvictingShare;
  const picojson::value& usage = space.get("usage");
  if (!quota || count_in(usage, "bytes") <= quota) return;
  const std::string keys = "the " + text_of(usage, "keys") + " keys of the namespace " +
                           text_of(space, "name") + " (" + shown_size(usage, "bytes") + ")";
  steps.push_back((evicts ? "delete keys until " : "refuse new keys until ") + keys + " fit into " +
                  rounded_size(*quota));
}

}  // namespace

bool may_take_steps(const Cluster& cluster, const Steps& steps) {
  std::string all;
  for (const std::string& step : steps) all += (all.empty() ? "" : ",\nand ") + step;
  return all.empty() || may_go_on(cluster, all);
}

picojson::array visible_items(Cluster& cluster, const std::string& path) {
  picojson::array all;
  std::string query;
  for (size_t pages = 0; pages < limits::kCtlPagesMax; ++pages) {
    const picojson::value page = json_of(cluster.ask(get(path + query)));
    for (const picojson::value& item : array_of(page, "items")) all.push_back(item);
    if (text_of(page, "cursor") == "-") break;
    query = "?cursor=" + percent_encoded(text_of(page, "cursor"));
  }
  return all;
}

Steps losses_of_namespace(Cluster& cluster, const picojson::value& before, const picojson::value& after) {
  const auto changes = [&](const char* member) { return before.get(member) != after.get(member); };
  const picojson::value& usage = before.get("usage");
  const std::string space = "the namespace " + text_of(before, "name");
  Steps steps;
  if (changes("quota_bytes") || changes("eviction"))
    add_loss_of_keys(after, count_in(json_of(cluster.ask_status()), "state_quota_bytes"), steps);
  const uint64_t history = count_in(after, "history_bytes").value_or(limits::kChangeLogBytesMax);
  if (changes("history_bytes") && count_in(usage, "history_bytes") > history)
    steps.push_back("shorten the history of " + space + " from " + shown_size(usage, "history_bytes") +
                    " to " + rounded_size(history) + ", which ends watches that lag");
  if (is_true(before, "private") && !is_true(after, "private"))
    steps.push_back("open " + space + " to all viewers and operators");
  return steps;
}

Steps losses_by_quota(Cluster& cluster, uint64_t quota_bytes) {
  Steps steps;
  for (const picojson::value& space : visible_items(cluster, "/api/v1/namespaces")) {
    if (!count_in(space, "quota_bytes")) add_loss_of_keys(space, quota_bytes, steps);
  }
  if (const auto used = count_in(json_of(cluster.ask_status()), "state_bytes"); used > quota_bytes)
    steps.push_back("refuse writes that add to the state, which already takes " + rounded_size(*used));
  return steps;
}

picojson::array tokens_that_name(Cluster& cluster, const std::string& ns) {
  picojson::array tokens = visible_items(cluster, "/api/v1/tokens");
  std::erase_if(tokens, [&](const picojson::value& one) {
    const auto own = [&](const char* member) {
      return one.get(member).is<std::string>() ? text_of(one, member) : "";
    };
    ApiToken token;
    for (const picojson::value& name : array_of(one, "namespaces")) token.namespaces.push_back(name.to_str());
    token.redis_namespace = own("redis_namespace");
    token.etcd_namespace = own("etcd_namespace");
    return !token.names(ns) || text_of(one, "role") == "member";
  });
  return tokens;
}

void warn_if_open(Cluster& cluster, const std::vector<std::string>& names) {
  std::string open;
  for (const std::string& name : names) {
    const picojson::value space = json_of(cluster.ask(get(namespace_path(name))));
    if (text_of(space, "private") == "false" && count_in(space.get("usage"), "keys") > 0U) open += " " + name;
  }
  if (!open.empty())
    print_warning(
        "all viewers can read these keys; to keep them out: patronusctl namespace set --private --" + open);
}

void tell_grants_of_group(Cluster& cluster, const std::string& group) {
  for (const picojson::value& space : visible_items(cluster, "/api/v1/namespaces")) {
    for (const picojson::value& grant : array_of(space, "grants")) {
      if (text_of(grant, "group") == group)
        print_warning("the group " + group + " has a grant to " + text_of(grant, "access") +
                      " the namespace " + text_of(space, "name"));
    }
  }
}

}  // namespace patronus::ctl
