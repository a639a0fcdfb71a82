// Limits that production reaches only after years or with gigabytes of data. A simulated world may lower
// them, for all its nodes alike, to test what happens there. This exists only in builds with
// PATRONUS_MUTANTS; elsewhere, CEILING(x, limit) is the limit itself.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/base/test_hook.h"

namespace patronus {

enum class Ceiling : uint8_t {
  kHistoryLeaders,    // limits::kHistoryLeadersMax
  kAuditRecords,      // limits::kAuditKept
  kAppendBytes,       // limits::kAppendBytesMax
  kInflightBytes,     // limits::kInflightBytesMax
  kUncommittedBytes,  // limits::kProposalsUncommittedBytesMax
  kStateBytes,        // limits::kStateBytesMax
  kPendingBytes,      // limits::kPendingWriteBytesMax
  kChangeLogBytes,    // limits::kChangeLogBytesMax
  kUsersPage,         // limits::kListItemsMax, of users
  kStagedPieceRows,   // limits::kStagedPieceRowsMax
  kStagedPieceBytes,  // limits::kStagedPieceBytes
  kPiecesDropped,     // limits::kStagedPiecesDroppedPerApplyMax
  kRemovedNodes,      // limits::kRemovedNodesKept
  kSessionsBytes,     // limits::kSessionsBytesMax
  kAdmittedWork,      // limits::kAdmittedWorkMax
  kFirstAllowance,    // the work that Redis commands may do at their first attempt
  kTurnWork,          // limits::kTurnWork
  kUnitBytes,         // above which a Redis command or transaction is staged, and the size of its pieces
  kLongStepWork,      // limits::kLongStepWork
  kLongStringBytes,   // above which a value of Redis is stored in parts
  kElementRowBytes,   // above which an element takes several rows
  kDeletedAtOnce,     // keys above which a deletion is a long write
  kBacklogBytes,      // MemoryBudget::backlog_max()
  kCachedLogBytes,    // MemoryBudget::cached_log_max()
  kUnappliedBytes,    // limits::kUnappliedBytesMax
  kSegmentBytes,      // limits::kWalSegmentBytes, of real files
};
inline constexpr size_t kCeilings = static_cast<size_t>(Ceiling::kSegmentBytes) + 1;
using Ceilings = std::array<size_t, kCeilings>;  // 0: the same limit as in production

#ifdef PATRONUS_MUTANTS
// Set for the simulated world that runs on this thread. Null: production's limits.
extern constinit thread_local TestHook<const Ceilings*> ceilings;

inline size_t ceiling(Ceiling which, size_t limit) {
  const size_t drawn = ceilings.get() == nullptr ? 0 : (*ceilings.get())[static_cast<size_t>(which)];
  return drawn == 0 ? limit : drawn;
}
#define CEILING(which, limit) ::patronus::ceiling(::patronus::Ceiling::which, limit)
#else
#define CEILING(which, limit) (limit)
#endif

}  // namespace patronus
