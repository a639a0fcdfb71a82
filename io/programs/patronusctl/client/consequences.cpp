#include "io/programs/patronusctl/client/consequences.h"

#include <optional>

#include "core/base/text.h"
#include "core/state/accounts/api_token.h"
#include "io/base/percent.h"
#include "io/base/values/size.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

void add_loss_of_keys(const contract::Namespace& space, std::optional<uint64_t> cluster_quota, Steps& steps) {
  const bool evicts = space.settings.eviction != Eviction::kNone;
  std::optional<uint64_t> quota = space.settings.quota_bytes;
  if (!quota && evicts && cluster_quota && !space.shares_quota)
    quota = *cluster_quota / limits::kEvictingShare;
  if (!quota || space.usage.bytes <= quota) return;
  const std::string keys = "the " + shown(space.usage.keys) + " keys in namespace " + space.name + " (" +
                           rounded_size(space.usage.bytes) + ")";
  steps.push_back((evicts ? "evict keys until " : "reject new keys until ") + keys + " fit within " +
                  rounded_size(*quota));
}

}  // namespace

bool may_take_steps(const Cluster& cluster, const Steps& steps) {
  return steps.empty() || may_go_on(cluster, join(steps, ",\nand "));
}

Steps losses_of_namespace(Cluster& cluster, const contract::Namespace& before,
                          const contract::Namespace& after) {
  const NamespaceSettings& was = before.settings;
  const NamespaceSettings& will = after.settings;
  const std::string space = "namespace " + before.name;
  Steps steps;
  if (was.quota_bytes != will.quota_bytes || was.eviction != will.eviction)
    add_loss_of_keys(after, status_of(cluster).result.state_quota_bytes, steps);
  const uint64_t history = will.history_bytes.value_or(limits::kChangeLogBytesMax);
  if (was.history_bytes != will.history_bytes && before.usage.history_bytes > history)
    steps.push_back("truncate the history of " + space + " from " + rounded_size(before.usage.history_bytes) +
                    " to " + rounded_size(history) + ", which cancels lagging watches");
  if (was.is_private && !will.is_private) steps.push_back("open " + space + " to all viewers and operators");
  return steps;
}

Steps losses_by_quota(Cluster& cluster, uint64_t quota_bytes) {
  Steps steps;
  for (const auto& space : items_of(cluster, to(contract::kListNamespaces), OnFailure::kSilence)) {
    if (!space.settings.quota_bytes) add_loss_of_keys(space, quota_bytes, steps);
  }
  if (const auto used = status_of(cluster).result.state_bytes; used > quota_bytes)
    steps.push_back("reject writes that grow the state, which already uses " + rounded_size(*used));
  return steps;
}

std::vector<contract::ListedToken> tokens_that_name(Cluster& cluster, const std::string& ns) {
  auto tokens = items_of(cluster, to(contract::kListTokens), OnFailure::kSilence);
  std::erase_if(tokens, [&](const contract::Token& listed) {
    ApiToken token;
    token.namespaces = listed.namespaces;
    token.redis_namespace = listed.redis_namespace;
    token.etcd_namespace = listed.etcd_namespace;
    return !token.names(ns) || listed.role == "member";
  });
  return tokens;
}

void warn_if_open(Cluster& cluster, const std::vector<std::string>& names) {
  std::string open;
  for (const std::string& name : names) {
    const auto space = attempt(cluster, to(contract::kGetNamespace, name));
    if (!space->settings.is_private && space->usage.keys > 0) open += " " + name;
  }
  if (!open.empty())
    print_warning(
        "all viewers can read these keys; to restrict access, run patronusctl namespace set --private --" +
        open);
}

void print_grants_of_group(Cluster& cluster, const std::string& group) {
  for (const auto& space : items_of(cluster, to(contract::kListNamespaces), OnFailure::kSilence)) {
    for (const contract::Grant& grant : space.grants.value_or(std::vector<contract::Grant>())) {
      if (grant.group == group)
        print_warning("group " + group + " has " + grant.access + " access to namespace " + space.name);
    }
  }
}

}  // namespace patronus::ctl
