// Estimates the cost of writes for fair queueing at the leader (intake.h).
//
// A charge is a write's estimated work (core/base/work.h), which counts against its application until the
// write is applied and its real work is known. Writes of the reserve, such as logins and leases, have no
// charge and are never queued.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/protocol.h"
#include "core/base/work.h"
#include "core/state/command.h"

namespace patronus {

class Store;

struct Charge {
  uint64_t application = 0;  // a hash of its name
  Work work = 0;             // 0: the write belongs to the reserve
};

// A restore is scheduled like one more application, which has this id.
inline constexpr uint64_t kRestoreAccount = 1;

// An upper bound on the work of an operation on clients' keys or on tables; `bytes` is its encoded size.
// Returns 0 for the operations of the reserve, such as logins, leases and administration.
[[nodiscard]] Work expected_work(const WriteOp& op, size_t bytes);
// The system's own writes belong to the reserve too.
[[nodiscard]] Charge charge_of(const Command& command, size_t bytes, const Store& store);
// The work limit (RedisOp::allowance) for commands of this size; 0 means the maximum. `short_entries` counts
// earlier attempts that ran out of allowance. The first attempt's limit suffices for nearly all commands, the
// second gets more, and the third the maximum.
[[nodiscard]] uint32_t allowance_for(size_t arg_count, size_t bytes, int short_entries);
// True for a command that only deletes keys, revokes access, or changes the membership. A full disk must not
// block the commands that can fix it.
[[nodiscard]] bool is_remedy(std::string_view command);
// True if a write with `more` work may join writes with `in_flight` work. Any write fits if none is in
// flight.
[[nodiscard]] bool fits_beside(Work in_flight, Work more);

}  // namespace patronus
