// What the operations on keys do, each in a transaction.
#pragma once

#include <cstddef>

#include "core/state/kv/edit_ops.h"
#include "core/state/kv/key_ops.h"
#include "core/state/kv/lease_ops.h"
#include "core/state/kv/transaction.h"
#include "core/state/restore/staging.h"
#include "core/state/result.h"

namespace patronus {

// writes.cpp
WriteResult run(const PutOp& op, Transaction& keys);
WriteResult run(const DeleteOp& op, Transaction& keys);
WriteResult run(const ClearOp& op, Transaction& keys);
// batches.cpp
WriteResult run(const BatchOp& op, Transaction& keys);
// edits.cpp
WriteResult run(const EditOp& op, Transaction& keys);
// lease_writes.cpp
WriteResult run(const LeaseOp& op, Transaction& keys);
// This cluster continues a lost one. So it may lack the latest locks, and must not use their tokens again.
void skip_lost_tokens(Transaction& keys);

// expiry.cpp: removes some of the keys that have expired, or whose lease has ended.
void remove_expired(Transaction& keys);
// Removes more of them, and keys of namespaces that are cleared or above their quota.
void tidy_up(Transaction& keys);

// keys_restore.cpp: replaces all keys but the system's own by the staged ones. Equal keys keep their
// revisions.
RestoreCounts restore_keys(const Staging& staging, Transaction& keys);

}  // namespace patronus
