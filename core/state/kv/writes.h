// What the operations on keys do, each in a transaction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "core/state/etcd/import_op.h"
#include "core/state/kv/key_ops.h"
#include "core/state/kv/leases/lease_ops.h"
#include "core/state/kv/transaction.h"
#include "core/state/restore/staging.h"
#include "core/state/result.h"
#include "core/state/version_one/edit_ops.h"

namespace patronus {

// writes.cpp
WriteResult run(const PutOp& op, Transaction& keys);
WriteResult run(const DeleteOp& op, Transaction& keys);
WriteResult run(const ClearOp& op, Transaction& keys);
// kOutOfOrder for a revision of the future, kNotFound for one that is compacted.
WriteResult run(const CompactOp& op, Transaction& keys);
// batches.cpp
WriteResult run(const BatchOp& op, Transaction& keys);
// False if it certainly begins no long write.
[[nodiscard]] bool may_be_long(const BatchOp& op, const Keys& keys, protocol::Version version);
// core/state/version_one/edits.cpp
WriteResult run(const EditOp& op, Transaction& keys);
// core/state/etcd/import_writes.cpp
WriteResult run(const ImportEtcdOp& op, Transaction& keys);
// lease_writes.cpp
WriteResult run(const LeaseOp& op, Transaction& keys);
// Creates a lease that all writers of the namespace may use, or renews it if it already belongs to the
// namespace. Returns kExists if another lease has the id. It doesn't commit.
WriteResult adopt_lease(const GrantLeaseOp& op, std::string_view ns, Transaction& keys);
// Removes at most `count_max` places from the queues of the namespace's locks, and returns how many. It
// doesn't commit.
size_t drop_locks(std::string_view ns, size_t count_max, Transaction& keys);
// Call it after the cluster was recovered from an older state. That state may lack the latest locks, so this
// skips the fencing tokens that they may have used.
void skip_lost_tokens(Transaction& keys);

// expiry.cpp: removes some of the keys that have expired, or whose lease has ended.
void remove_expired(Transaction& keys);
// Ends one expired lease of lease_ends.h, however many keys it has, if there is one that can end.
void end_oldest_expired_lease(Transaction& keys);
// Removes more expired keys, keys of namespaces that are cleared or above their quota, and deleted
// collections.
void tidy_up(Transaction& keys);

// keys_restore.cpp: the staged collections by their staged ids; nullopt if their rows don't fit their keys.
using StagedCollections = std::map<uint64_t, Collection>;
std::optional<StagedCollections> staged_collections(const Staging& staging, WorkMeter& meter);
// Replaces all keys but the system's own by the staged ones. Equal keys keep their revisions.
RestoreCounts restore_keys(const Staging& staging, const StagedCollections& collections, Transaction& keys);

}  // namespace patronus
