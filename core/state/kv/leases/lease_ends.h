// How a lease ends from protocol::kLargeBatches on: at one revision, together with all its keys and locks.
// Until then it lives, also if its time is over. So whatever reads, watches or renews it sees the same end.
//
// An entry ends as many leases as it has work for. One with more keys than a step removes is a long write
// (core/state/long_writes/README.md), and one with keys in a namespace that is held waits.
#pragma once

#include "core/state/kv/keys.h"
#include "core/state/kv/transaction.h"

namespace patronus {

// `may_continue`: a long write may begin.
[[nodiscard]] bool can_end_lease(LeaseId id, const Keys& keys, bool may_continue);
// can_end_lease() must be true. It commits.
void end_lease_with_keys(LeaseId id, Transaction& keys);

}  // namespace patronus
