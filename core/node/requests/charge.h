// What a write takes of its application's share, until it is applied and its real work is known.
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

// The pieces of a restore take turns with applications, as one of them.
inline constexpr uint64_t kRestoreAccount = 1;

// The most that an operation on clients' keys or on tables can take; `bytes` is its size. 0 for all others,
// such as logins, leases and administration: they are the reserve, and don't wait behind writes of keys.
[[nodiscard]] Work expected_work(const WriteOp& op, size_t bytes);
// The system's own writes belong to the reserve too.
[[nodiscard]] Charge charge_of(const Command& command, size_t bytes, const Store& store);
// The RedisOp::allowance for commands of this size. Nearly all do as much work as their words suggest. They
// get more after an entry that has stopped short, and all that a command may do after two.
[[nodiscard]] uint32_t allowance_for(size_t arg_count, size_t bytes, int short_entries);
// True for a command that only deletes keys, takes access away, or changes the membership. A full disk must
// not keep out its own remedies.
[[nodiscard]] bool is_remedy(std::string_view command);
// Whether a write may be added to those that are under way. Any write fits if there are none.
[[nodiscard]] bool fits_beside(Work under_way, Work more);

}  // namespace patronus
