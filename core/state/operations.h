// The operations of the log; io/api/operations.h has those of the HTTP API. Each has one row in
// operation_table.h, lists its fields in serialize(), and is applied by one component.
#pragma once

#include <variant>

#include "core/base/protocol.h"
#include "core/state/accounts/account_ops.h"
#include "core/state/kv/edit_ops.h"
#include "core/state/kv/key_ops.h"
#include "core/state/kv/lease_ops.h"
#include "core/state/members/member_ops.h"
#include "core/state/restore/restore_ops.h"
#include "core/state/result.h"
#include "core/state/tables/table_ops.h"

namespace patronus {

// The only operation of protocol::kNext. It does nothing. Tests write it to upgrade a cluster.
struct UpgradeTestOp {
  void serialize(auto&) {}
  friend bool operator==(const UpgradeTestOp&, const UpgradeTestOp&) = default;
};

// In the log, an operation begins with its position here. For a variant such as AccountOp, the position in
// that variant follows. So add new ones at the end of either list, here before UpgradeTestOp.
using WriteOp = std::variant<PutOp, DeleteOp, BatchOp, AccountOp, MemberOp, RestoreOp, TableOp, LeaseOp,
                             EditOp, UpgradeTestOp>;

// The version that every member must speak before the operation is written.
[[nodiscard]] protocol::Version protocol_of(const WriteOp& op);
// The role that a user needs for it. Only administrators may write the system's own keys.
[[nodiscard]] UserRole role_for(const WriteOp& op);

}  // namespace patronus
