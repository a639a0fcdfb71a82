#include "core/node/memory/memory_keeper.h"

#include <algorithm>

#include "core/base/ceiling.h"
#include "core/base/mutant.h"
#include "core/node/memory/limits.h"

namespace patronus {

void MemoryKeeper::count() {
  const Log& log = raft_.log();
  const Index applied = store_.applied();
  const StateMemory state = store_.memory();
  const size_t backlog =
      state.checkpoint.changed + state.checkpoint.copying + log.memory_of(checkpointer_.durable(), applied);
  MemoryBudget& budget = node_.memory;
  budget.set(MemoryPool::kData, state.data);
  budget.set(MemoryPool::kHistory, state.history);
  budget.set(MemoryPool::kRestore, state.restore);
  budget.set(MemoryPool::kStagedWrites, state.staged_writes);
  budget.set(MemoryPool::kLog, log.memory_of(applied, log.last_index()) + node_.intake.waiting_bytes());
  budget.set(MemoryPool::kCheckpoint, backlog);
  budget.set(MemoryPool::kLogCache,
             log.memory_of(log.base_index(), checkpointer_.durable()) + log.stored().loaded_bytes());
  budget.set(MemoryPool::kDeletions, state.deletions);

  const size_t most = budget.backlog_max();
  const size_t for_next = state.checkpoint.changed + log.memory_of(checkpointer_.latest(), applied);
  is_backlogged_ = backlog >= most / 4 * 3;
  is_full_ = backlog >= most && !MUTANT(kIgnoreBacklog);
  checkpointer_.set_backlog(for_next >= most / 4, backlog >= std::min(most / 2, limits::kUrgentBacklogBytes));
  const bool holds = is_backlogged_ && !MUTANT(kIgnoreBacklog);
  node_.intake.hold_debtors(holds ? most / limits::kInnocentBacklogShare : SIZE_MAX);
  node_.intake.set_waiting_max(std::max(most, limits::kBacklogBytesMin));
  store_.set_kept_deletions_max(std::min(budget.cache_max(), KeptChanges::kBytesMax));
  cached_log_max_ = budget.cached_log_max();
  uncounted_ = 0;
  count_work_ = std::min(limits::kMemoryCountWork, most / limits::kInnocentBacklogShare);
}

// Charges the backlog's growth since the last measurement to the application of the last entry. That is a
// fair sample, and a large entry is always charged because it triggers a measurement itself.
void MemoryKeeper::count_growth() {
  const size_t before = node_.memory.of(MemoryPool::kCheckpoint);
  count();
  node_.intake.add_debt(growth(before, node_.memory.of(MemoryPool::kCheckpoint)));
}

void MemoryKeeper::on_report(const MemoryHeld& held) {
  MemoryBudget& budget = node_.memory;
  budget.set_limit(held.limit);
  budget.set(MemoryPool::kClients, held.clients);
  budget.set(MemoryPool::kTracking, held.tracking);
  budget.set(MemoryPool::kScripts, held.scripts);
  budget.set(MemoryPool::kVerification, held.verification);
  count();
  if (held.measured == 0) return;
  budget.set(MemoryPool::kOther, growth(budget.used() - budget.of(MemoryPool::kOther), held.measured));
}

void MemoryKeeper::step(Now, Effects& out) {
  if (raft_.is_leader()) return;
  const size_t limit = node_.memory.limit();
  const bool reports_limit =
      store_.version() >= protocol::kCountedMemory && limit != MemoryBudget::kUnlimited;
  node_.reports.set_memory_bytes(reports_limit ? std::optional(limit) : std::nullopt);
  const bool is_behind = raft_.applicable() > store_.applied() &&
                         (pauses_apply() || raft_.log().memory_of(store_.applied(), raft_.applicable()) >
                                                CEILING(kUnappliedBytes, limits::kUnappliedBytesMax));
  raft_.set_overloaded(is_behind && !MUTANT(kAckWhileOverloaded), out);
}

}  // namespace patronus
