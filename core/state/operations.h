// The operations of the log; io/node/operations/operations.h has those of the HTTP API. Each has one row in
// operation_table.h, lists its fields in serialize(), and is applied by one component.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include "core/base/archive.h"
#include "core/state/accounts/account_ops.h"
#include "core/state/applications/application_ops.h"
#include "core/state/audit/audit_ops.h"
#include "core/state/bundled.h"
#include "core/state/etcd/import_op.h"
#include "core/state/kv/key_ops.h"
#include "core/state/kv/leases/lease_ops.h"
#include "core/state/long_writes/long_ops.h"
#include "core/state/members/member_ops.h"
#include "core/state/members/replica_ops.h"
#include "core/state/members/upgrade_ops.h"
#include "core/state/redis/redis_ops.h"
#include "core/state/restore/restore_ops.h"
#include "core/state/result.h"
#include "core/state/version_one/edit_ops.h"

namespace patronus {

// In the log, an operation begins with its tag. For a variant such as AccountOp, the tag within that variant
// follows.
using WriteOp = WithBundledOps<PutOp, DeleteOp, BatchOp, AccountOp, MemberOp, RestoreOp, LeaseOp, EditOp,
                               RaiseVersionOp, ClearOp, ReplicaOp, RedisOp, RedisHolderOp, CompactOp,
                               ApplicationOp, StagePieceOp, LongStepOp, ImportEtcdOp, RecordActionOp>;
template <>
inline constexpr uint8_t kTagOf<AccountOp> = 3;
template <>
inline constexpr uint8_t kTagOf<MemberOp> = 4;
template <>
inline constexpr uint8_t kTagOf<RestoreOp> = 5;
template <>
inline constexpr uint8_t kTagOf<LeaseOp> = 7;
template <>
inline constexpr uint8_t kTagOf<ReplicaOp> = 12;
template <>
inline constexpr uint8_t kTagOf<ApplicationOp> = 16;
static_assert(has_own_tags(std::type_identity<WriteOp>{}, 9), "9 is retired");

// The role that a user needs for it. Only administrators may write the system's own keys.
[[nodiscard]] UserRole role_for(const WriteOp& op);
// Its name in `patronusctl backup log`; empty if it isn't listed there.
[[nodiscard]] std::string_view listed_name(const WriteOp& op);
// True if it changes rows of the bundled application that a restore replaces.
[[nodiscard]] bool edits_named_rows(const WriteOp& op);
// The namespace whose keys it changes. Null for other operations, also those on leases and locks.
[[nodiscard]] const std::string* namespace_of(const WriteOp& op);

}  // namespace patronus
