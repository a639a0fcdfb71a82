#include "core/node/log_compaction.h"

#include <algorithm>

#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/member_reports.h"

namespace patronus {
namespace {

// The last index that all members have on disk, as far as this node knows. A follower uses what its leader
// last reported. That may be outdated, so it counts only what was committed then: a member may have replaced
// later entries since.
Index acknowledged_by_all(const Raft& raft) {
  const Configuration& configuration = raft.log().configuration();
  if (configuration.empty()) return Index{};
  const auto* leader = std::get_if<Leader>(&raft.role());
  const std::vector<MemberView> reported =
      leader == nullptr ? reported_views(raft) : std::vector<MemberView>{};
  const auto match_of = [&](const NodeId& id) -> Index {
    if (leader != nullptr) {
      const auto at = leader->peers.find(id);
      return at == leader->peers.end() ? Index{} : at->second.progress.match();
    }
    const auto at =
        std::find_if(reported.begin(), reported.end(), [&](const MemberView& view) { return view.id == id; });
    return at == reported.end() ? Index{} : std::min(at->match, raft.leader_report_commit());
  };
  Index all = raft.log().durable();
  for (const Member& member : configuration.members) {
    if (member.id != raft.self()) all = std::min(all, match_of(member.id));
  }
  return all;
}

}  // namespace

// This is the whole rule:
// - Entries that the last durable checkpoint doesn't contain always stay.
// - The newest entries stay, so that a follower that was away for a moment needs only a few of them. If the
//   disk is full, they don't stay merely because they may be useful.
// - Entries that some member hasn't acknowledged stay until the log reaches a limit. Without the limit, the
//   log would fill up and all writes would fail. Members that are further behind receive a snapshot.
//   Meanwhile the limit for the entries after that snapshot is higher, or these members might never catch up.
// - Entries that the archive lacks stay up to the same limit, unless the disk is full.
// - Replicas hold nothing back, except the entries after a snapshot that is being fetched.
bool compact_log(Raft& raft, const LogRetention& retention, Index checkpointed,
                 std::optional<Index> held_after, std::optional<Index> archived) {
  const Log& log = raft.log();
  const Index until = std::min(checkpointed, raft.applied());
  if (log.base_index() >= until || MUTANT(kKeepWholeLog)) return false;
  std::optional<Index> acknowledged;
  const bool is_short_of_room = raft.room() < LogSpace::kUnknown;
  const auto may_remove = [&](Index first) {
    const bool is_of_the_tail =
        !is_short_of_room && log.size() <= retention.tail_entries && log.bytes() <= retention.tail_bytes;
    if (first > until || is_of_the_tail) return false;
    if (!acknowledged) acknowledged = acknowledged_by_all(raft);
    const bool is_held = held_after && first > *held_after;
    const bool is_wanted = is_held || (archived && first > *archived);
    if (is_wanted && !is_short_of_room && log.bytes() <= retention.bytes_max) return false;
    return first <= *acknowledged || log.bytes() > (is_held ? limits::kLogHeldBytesMax : retention.bytes_max);
  };
  const size_t removed_max = BUGGIFY(kCompactOneEntry) ? 1 : limits::kEntriesCompactedPerStepMax;
  size_t removed = 0;
  while (removed < removed_max && may_remove(log.base_index().next())) {
    raft.compact_first();
    ++removed;
  }
  return removed > 0;
}

}  // namespace patronus
