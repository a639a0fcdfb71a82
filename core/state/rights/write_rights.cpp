#include "core/state/rights/write_rights.h"

#include <algorithm>
#include <variant>

#include "core/state/kv/leases/leases.h"

namespace patronus {
namespace {

// A comparison with a lock's fencing token needs the right to read the lock.
bool permits_compares(const Registry& registry, const Principal& who, const BatchOp& batch) {
  const auto permits_all = [&](const std::vector<Compare>& all) {
    return std::ranges::all_of(all, [&](const Compare& compare) {
      return compare.target != CompareTarget::kLock ||
             registry.permits(who, Action::kRead, namespace_of_lock(compare.key));
    });
  };
  return permits_all(batch.compare) &&
         std::ranges::all_of(batch.branches, permits_all, &BatchBranch::compare);
}

bool permits_lease(const Registry& registry, const Principal& who, const LeaseOp& op) {
  return std::visit(
      [&](const auto& concrete) {
        if constexpr (requires { concrete.lock; }) {
          return registry.permits(who, Action::kWrite, namespace_of_lock(concrete.lock));
        } else {
          return registry.permits_anywhere(who, Action::kWrite);
        }
      },
      op);
}

}  // namespace

std::optional<bool> permits(const Registry& registry, const Principal& who, const WriteOp& op) {
  if (const auto* lease = std::get_if<LeaseOp>(&op)) return permits_lease(registry, who, *lease);
  // Each command is checked when it runs.
  if (std::holds_alternative<RedisOp>(op) || std::holds_alternative<StagePieceOp>(op)) return true;
  const std::string* ns = namespace_of(op);
  if (ns == nullptr || role_for(op) == UserRole::kAdmin) return std::nullopt;
  const auto* batch = std::get_if<BatchOp>(&op);
  return !is_system_namespace(*ns) && registry.permits(who, Action::kWrite, *ns) &&
         (batch == nullptr || permits_compares(registry, who, *batch));
}

}  // namespace patronus
