// From protocol::kLargeBatches on, a lease ends at a single revision, together with all its keys and locks.
// It stays valid until that revision, even after its TTL has run out. So reads, watches and renewals all
// agree on when it ended.
//
// A log entry ends as many leases as its work limit allows. Ending a lease with more keys than one step can
// remove is a long write (core/state/long_writes/README.md). A lease must wait while another long write holds
// a namespace with its keys.
#pragma once

#include "core/state/kv/keys.h"
#include "core/state/kv/transaction.h"

namespace patronus {

// True if the lease can end in this log entry. `may_continue`: the entry may begin a long write.
[[nodiscard]] bool can_end_lease(LeaseId id, const Keys& keys, bool may_continue);
// Requires can_end_lease(). It commits the transaction.
void end_lease_with_keys(LeaseId id, Transaction& keys);

}  // namespace patronus
