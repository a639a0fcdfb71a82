#include "io/contract/findings/quotas.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "io/base/values/size.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

// The command line would take a name that begins with '-' for an option.
std::string set_command(const std::string& group, const std::string& names, const std::string& options) {
  const bool has_dash = names.starts_with('-') || names.contains(" -");
  return "patronusctl " + group + " set " + (has_dash ? options + " -- " + names : names + " " + options);
}

void look_at_exposed(const std::vector<std::string>& exposed, std::vector<Finding>& findings) {
  if (exposed.empty()) return;
  findings.push_back(finding_of(
      Severity::kOk, "keys_exposed", "",
      "viewers, operators or their unrestricted tokens can read Redis or etcd client keys in namespace" +
          std::string(exposed.size() == 1 ? " " : "s ") + join(exposed),
      {"use `patronusctl token list` to check that each client has a token scoped to its "
       "namespace, because other tokens will lose access. Then restrict access",
       set_command("namespace", join(exposed, " "), "--private")}));
}

void look_at_near_quota(const contract::NearQuota& space, bool is_application,
                        std::vector<Finding>& findings) {
  const auto& [name, bytes, quota] = space;
  if (quota == 0) return;
  findings.push_back(finding_of(
      Severity::kWarning, is_application ? "application_fills" : "namespace_fills", "",
      (is_application ? "application " : "namespace ") + name + " is using " + rounded_size(bytes) +
          " of its " + rounded_size(quota) + " quota; writes that exceed the quota are rejected",
      {"delete unneeded keys, enable eviction for a cache with --eviction oldest, or raise the quota",
       command_to_raise_quota(is_application, name, std::max(bytes, quota))}));
  findings.back().subject = {
      is_application ? contract::SubjectKind::kApplication : contract::SubjectKind::kNamespace, name};
}

std::optional<Finding> memory_pressure(const std::string& node, uint64_t limit,
                                       const contract::MemoryUse& use) {
  const Help help{"add memory to the node or delete unneeded keys. To list the namespaces, run",
                  "patronusctl namespace list"};
  const std::string of_limit = " of its " + rounded_size(limit);
  if (is_quota_near(use.used_bytes(), limit) && !use.pools.empty()) {
    const auto& [pool, bytes] =
        *std::ranges::max_element(use.pools, {}, [](const auto& entry) { return entry.second; });
    return finding_of(Severity::kOk, "memory_full", node,
                      "node " + node + " is using " + rounded_size(use.used_bytes()) + of_limit +
                          " memory limit and may be killed; the largest pool is " + pool + " at " +
                          rounded_size(bytes),
                      help);
  }
  if (!is_quota_near(use.needed_bytes, limit)) return std::nullopt;
  return finding_of(Severity::kOk, "memory_fills", node,
                    "node " + node + " needs " + rounded_size(use.needed_bytes) + of_limit +
                        " memory limit to serve its current data",
                    help);
}

}  // namespace

std::string command_to_raise_quota(bool is_application, const std::string& name, uint64_t bytes) {
  const uint64_t doubled_mib = (2 * bytes + limits::kMiB - 1) / limits::kMiB;
  const uint64_t higher = std::min<uint64_t>(doubled_mib * limits::kMiB, limits::kQuotaBytesMax);
  return set_command(is_application ? "app" : "namespace", name, "--quota " + format_size(higher));
}

std::optional<NodeMemory> memory_in(const contract::NodeReport& report) {
  if (report.memory_bytes == 0) return std::nullopt;
  return NodeMemory{report.memory_bytes, report.addresses_limited};
}

std::optional<Finding> memory_shortage(const std::string& node, const NodeMemory& memory,
                                       uint64_t quota_bytes, uint64_t needed_bytes) {
  const bool is_above_default = quota_bytes > limits::kStateBytesMax;
  if (memory.is_address_space_limited && is_above_default) {
    return finding_of(
        Severity::kWarning, "memory_low", node,
        "node " + node + " can't reserve enough address space for a quota above " +
            rounded_size(limits::kStateBytesMax),
        {"remove the address space limit (ulimit -v, LimitAS=) and restart the node, or lower the quota"});
  }
  if (memory.bytes >= needed_bytes) return std::nullopt;
  // Many small clusters never come near the default quota.
  return finding_of(
      is_above_default ? Severity::kWarning : Severity::kOk, "memory_low", node,
      "node " + node + " has " + rounded_size(memory.bytes) + " of memory, but a quota of " +
          rounded_size(quota_bytes) + " requires " + rounded_size(needed_bytes),
      {"add memory to the node, or lower the quota with `patronusctl config set quota_bytes SIZE`"});
}

void look_at_memory(const std::vector<Examined>& examined, const contract::ClusterStatus& status,
                    std::vector<Finding>& findings) {
  const std::optional<uint64_t> quota =
      status.configured_quota_bytes ? status.configured_quota_bytes : status.state_quota_bytes;
  const std::optional<uint64_t> needed = status.memory_needed_bytes;
  for (const Examined& entry : examined) {
    const std::optional<NodeMemory> memory = memory_in(entry.report);
    if (memory && entry.report.memory) {
      if (auto pressure = memory_pressure(entry.node, memory->bytes, *entry.report.memory))
        findings.push_back(std::move(*pressure));
    }
    if (!memory || !quota || !needed) continue;
    std::optional<Finding> shortage = memory_shortage(entry.node, *memory, *quota, *needed);
    if (!shortage) continue;
    if (status.configured_quota_bytes && status.state_quota_bytes)
      shortage->text += "; the quota in effect is " + rounded_size(*status.state_quota_bytes);
    const contract::NodeView* member = status.node(entry.node);
    if (member != nullptr && member->awaits_vote() && entry.report.memory &&
        entry.report.memory->needed_bytes > memory->bytes) {
      shortage->severity = Severity::kWarning;
      shortage->text += ". The node is too small to become a voter";
    }
    findings.push_back(std::move(*shortage));
  }
}

void look_at_namespaces(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  look_at_exposed(status.exposed_namespaces, findings);
  if (status.open_access) look_at_open_access(*status.open_access, findings);
  for (const std::string& overlap : status.overlapping_names) {
    findings.push_back(finding_of(
        Severity::kOk, "names_overlap", "",
        overlap + ", so each application can read and delete the other's keys",
        {"switch one of the applications to a token with a different name, then revoke its old token"}));
  }
  for (const std::string& name : status.tokens_without_hosts) {
    findings.push_back(finding_of(
        Severity::kOk, "token_without_hosts", "",
        "token " + name +
            " can access every web application from before release 0.5.0 that allows the member role",
        {"replace it using `patronusctl token add NAME --role member`, with --host for each "
         "application it needs"}));
  }
  for (const contract::NearQuota& space : status.namespaces_near_quota)
    look_at_near_quota(space, false, findings);
  for (const contract::NearQuota& space : status.applications_near_quota)
    look_at_near_quota(space, true, findings);
}

}  // namespace patronus::findings
