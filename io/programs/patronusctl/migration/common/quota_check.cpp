#include "io/programs/patronusctl/migration/common/quota_check.h"

#include <algorithm>
#include <optional>

#include "core/base/limits.h"
#include "io/base/values/size.h"
#include "io/contract/applications/applications.h"
#include "io/contract/keys/namespaces.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

struct QuotaUse {
  uint64_t limit_bytes = 0;
  uint64_t used_bytes = 0;
  bool evicts = false;
  std::string raising_command;  // without the size
  uint64_t added_bytes = 0;
};

void judge_quota(const std::string& owner, const QuotaUse& quota, CheckReport& report) {
  const uint64_t free_bytes = quota.limit_bytes - std::min(quota.limit_bytes, quota.used_bytes);
  const uint64_t total_bytes = quota.used_bytes + quota.added_bytes;
  const std::string facts = "the import adds " + rounded_size(quota.added_bytes) + ", and the quota for " +
                            owner + " has " + rounded_size(free_bytes) + " free";
  // Suggest 150% of the total, which leaves space for growth.
  const std::string remedy = "; raise it with patronusctl " + quota.raising_command + " " +
                             std::to_string((total_bytes + total_bytes / 2) / limits::kMiB + 1) + "MiB";
  if (quota.added_bytes > free_bytes) {
    report.problem("quota", facts + (quota.evicts ? ", so keys would be evicted" : "") + remedy);
  } else if (total_bytes > quota.limit_bytes - quota.limit_bytes / 10) {
    report.warning("quota", facts + ", so less than 10% will remain" + remedy);
  } else {
    report.ok("quota", facts);
  }
}

}  // namespace

void check_quotas(Cluster& cluster, MovedProtocol protocol, const AddedBytes& added, CheckReport& report) {
  const auto unknown = [&](const std::string& owner) {
    report.warning("quota_unknown", "cannot read the quota for " + owner + " with these credentials");
  };
  const auto status = status_of(cluster);
  const std::optional<uint64_t> cluster_quota = status->state_quota_bytes;
  std::map<std::string, QuotaUse> quotas;  // by their owners
  uint64_t all_bytes = 0;
  for (const auto& [ns, bytes] : added) {
    all_bytes += bytes;
    const auto space = attempt(cluster, to(contract::kGetNamespace, ns));
    std::string owner = "namespace " + ns;
    QuotaUse quota{0, space->usage.bytes, space->settings.eviction != Eviction::kNone,
                   "namespace set " + ns + " --quota"};
    std::optional<uint64_t> limit = space->settings.quota_bytes;
    if (!is_success(space)) {
      unknown(owner);
    } else if (space->shares_quota) {
      const auto application = attempt(cluster, to(contract::kGetApplication, space->application));
      owner = "application " + space->application;
      if (!is_success(application)) unknown(owner);
      limit = application->usage.limit_bytes;
      quota.used_bytes = application->usage.counted_bytes;
      quota.raising_command = "app set " + space->application + " --quota";
    } else if (!limit && quota.evicts && cluster_quota) {
      limit = *cluster_quota / limits::kEvictingShare;
    }
    if (!limit) continue;
    quota.limit_bytes = *limit;
    quotas.try_emplace(owner, quota).first->second.added_bytes += bytes;
  }
  for (const auto& [owner, quota] : quotas) judge_quota(owner, quota, report);
  if (!cluster_quota) return unknown("the cluster");
  const uint64_t reserved =
      protocol == MovedProtocol::kRedis ? *cluster_quota / limits::kEditsReservedShare : 0;
  judge_quota("the cluster",
              {*cluster_quota - reserved, status->state_bytes.value_or(0), false, "config set quota_bytes",
               all_bytes},
              report);
}

}  // namespace patronus::ctl
