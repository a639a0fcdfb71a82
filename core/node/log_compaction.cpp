#include "core/node/log_compaction.h"

#include <algorithm>
#include <vector>

#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/node/member_reports.h"

namespace patronus {
namespace {

// The log that is only on disk is removed in parts of at most this share of its limit.
constexpr size_t kStretchShare = 16;
// What a disk without any room still keeps for a member that is catching up. Less would free no segment.
constexpr size_t kLogHeldWhenFull = 2 * limits::kWalSegmentBytes;

// The last indexes that members have on disk, as far as this node knows.
struct Acknowledged {
  Index by_all;
  Index by_present;  // those that are heard, have room, and can continue from this log
};

// A follower uses what its leader last reported. That may be outdated, so it counts only what was committed
// then: a member may have replaced later entries since.
Acknowledged acknowledged_in(const Raft& raft, Now now) {
  const Configuration& configuration = raft.log().configuration();
  if (configuration.empty()) return {};
  const std::vector<MemberView> views = member_views(raft, now);
  Acknowledged least{raft.log().durable(), raft.log().durable()};
  for (const Member& member : configuration.members) {
    if (member.id == raft.self()) continue;
    const auto view = std::ranges::find(views, member.id, &MemberView::id);
    const Index match = view == views.end() ? Index{}
                        : raft.is_leader()  ? view->match
                                            : std::min(view->match, raft.leader_report_commit());
    least.by_all = std::min(least.by_all, match);
    if (match && match >= raft.log().stored_base() && (view->healthy || MUTANT(kKeepLogForAbsent)) &&
        view->room > LogSpace::kNone)
      least.by_present = std::min(least.by_present, match);
  }
  return least;
}

// How large the log may be for the sake of each of its users.
struct Allowances {
  size_t absent = 0;
  size_t archive = 0;
  size_t catching_up = 0;
};

Allowances allowances_in(const Raft& raft, const LogRetention& retention, const LogUses& uses) {
  if (raft.room() == LogSpace::kNone) return {0, 0, kLogHeldWhenFull};
  if (raft.room() == LogSpace::kLow) return {0, 0, limits::kLogHeldBytesMax};
  const size_t disk = uses.free_disk ? *uses.free_disk + raft.log().stored_bytes() : SIZE_MAX;
  return {std::min(retention.bytes_max, disk / 2), retention.bytes_max,
          std::min(std::max(retention.bytes_max, limits::kLogHeldBytesMax), disk / 4 * 3)};
}

}  // namespace

// This is the whole rule:
// - Entries that the last durable checkpoint doesn't contain always stay.
// - The newest entries stay, so that a follower that was away for a moment needs only a few of them. If the
//   disk is full, they don't stay merely because they may be useful.
// - Entries that an absent member lacks stay until the log reaches a limit, or half of the disk space that it
//   could have. The member then receives a snapshot.
// - Entries that the archive lacks stay up to the same limit, unless the disk is full.
// - Entries that a present member lacks, and those after a snapshot that is being fetched, go last. Otherwise
//   a member might never catch up.
// - Replicas hold nothing back, except by such a snapshot.
bool compact_log(Raft& raft, Now now, const LogRetention& retention, const LogUses& uses) {
  const Log& log = raft.log();
  const Index until = std::min(uses.checkpointed, raft.applied());
  if (log.stored_base() >= until || MUTANT(kKeepWholeLog)) return false;
  const Allowances allowed = allowances_in(raft, retention, uses);
  const bool is_short_of_room = raft.room() < LogSpace::kUnknown;
  std::optional<Acknowledged> acknowledged;
  const auto may_remove = [&](Index last) {
    const size_t bytes = log.stored_bytes();
    const bool is_of_the_tail = !is_short_of_room && bytes <= retention.tail_bytes &&
                                log.last_index().value - log.stored_base().value <= retention.tail_entries;
    if (last > until || is_of_the_tail) return false;
    if (uses.archived && last > *uses.archived && bytes <= allowed.archive) return false;
    if (uses.held_after && last > *uses.held_after && bytes <= allowed.catching_up) return false;
    if (!acknowledged) acknowledged = acknowledged_in(raft, now);
    if (last > acknowledged->by_present) return bytes > allowed.catching_up;
    return last <= acknowledged->by_all || bytes > allowed.absent;
  };
  const size_t removed_max = BUGGIFY(kCompactOneEntry) ? 1 : limits::kEntriesCompactedPerStepMax;
  size_t removed = 0;
  while (removed < removed_max && may_remove(log.first_compacted())) {
    raft.compact_first();
    ++removed;
  }
  return removed > 0;
}

bool store_log(Raft& raft, const LogRetention& retention, Index checkpointed, size_t cached_max) {
  const Log& log = raft.log();
  const size_t stretch_bytes = std::min(limits::kAppendBytesMax, retention.bytes_max / kStretchShare);
  for (size_t left = limits::kEntriesCompactedPerStepMax; left > 0; --left) {
    if (log.memory_of(log.base_index(), checkpointed) <= cached_max || MUTANT(kKeepLogInMemory)) return false;
    raft.store_first(stretch_bytes);
  }
  return true;
}

}  // namespace patronus
