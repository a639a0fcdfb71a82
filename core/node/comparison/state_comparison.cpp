#include "core/node/comparison/state_comparison.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/text.h"
#include "core/node/limits.h"
#include "core/node/state_transfer.h"

namespace patronus {
namespace {

// Two nodes may find that their hashes differ while the other members are at another index, so that there is
// no majority yet. They compare again several times before kDisputeTimeout: by then the others have reached
// that index, or all have moved on.
constexpr Duration kUndecidedInterval = limits::kDisputeTimeout / 4;

StateHash present_hash(const Store& store) { return {store.applied(), store.base().term, store.hash()}; }

bool have_same_names(const std::map<NodeId, Index>& a, const std::map<NodeId, Index>& b) {
  return std::ranges::equal(a, b,
                            [](const auto& node, const auto& other) { return node.first == other.first; });
}

}  // namespace

void StateComparison::applied(const Stamp& before) {
  const int64_t interval_ms = in_ms(boot_.comparison_interval);
  if (store_.base().stamp.lease_ms / interval_ms == before.lease_ms / interval_ms) return;
  agreed_.push_back(present_hash(store_));
  if (agreed_.size() == limits::kStateHashesMax) agreed_.pop_front();
  report_soon();
}

std::vector<StateHash> StateComparison::own_hashes() const {
  std::vector<StateHash> hashes(agreed_.begin(), agreed_.end());
  if (hashes.empty() || hashes.back().index != store_.applied()) hashes.push_back(present_hash(store_));
  return hashes;
}

void StateComparison::on_report(Now now, const PeerMessage& event, StateReport&& report, Effects& out) {
  if (!raft_.is_member(event.from, event.incarnation)) return;
  book_.note({event.from, event.incarnation}, std::move(report.hashes));
  judge(now, out);
}

void StateComparison::step(Now now, Effects& out) {
  if (boot_.is_replica) return;
  if (now.mono >= next_report_ && node_.vouches(now)) {
    judge(now, out);
    next_report_ = now.mono + boot_.comparison_interval;
    if (undecided_since_) next_report_ = std::min(next_report_, now.mono + kUndecidedInterval);
    const StateReport report{own_hashes()};
    for (const Member& member : raft_.log().configuration().members) {
      if (node_.reaches(member.id, member.incarnation)) node_.send(member.id, report, out);
    }
  }
  if (has_doubts() && now.mono >= next_proposal_ && node_.vouches(now)) record_and_heal(now, out);
}

void StateComparison::judge(Now now, Effects& out) {
  const Configuration& configuration = raft_.log().configuration();
  const std::map<NodeId, Index> before = book_.others();
  book_.note({boot_.id, boot_.incarnation}, own_hashes());
  book_.judge(configuration, boot_.id);
  // The other members need this node's hash to find the majority.
  if (!have_same_names(before, book_.others())) report_soon();
  std::erase_if(differs_since_, [&](const auto& node) { return !standing(node.first).differs; });
  for (const Member& member : configuration.members) {
    const HashBook::Standing found = standing(member.id);
    if (!found.differs || !differs_since_.try_emplace(member.id, now.mono).second) continue;
    out.emplace_back(Notice{NoticeKind::kDivergence, "the state of node " + member.id +
                                                         " diverges from the majority at entry " +
                                                         std::to_string(found.at.value)});
  }
  const auto own = differs_since_.find(boot_.id);
  node_.diverged_since = own == differs_since_.end() ? std::nullopt : std::optional(own->second);
  const std::vector<NodeId> names = undecided();
  if (names.empty()) {
    undecided_since_.reset();
    is_disputed_ = logged_dispute_ = false;
    return;
  }
  if (!undecided_since_) undecided_since_ = now.mono;
  const bool awaits = awaits_voter(now, book_.others().at(names.front()));
  if (now.mono - *undecided_since_ >= (awaits ? limits::kLaggardTimeout : limits::kDisputeTimeout))
    is_disputed_ = true;
}

// True if a lagging voter can still break the tie. A voter that gets its state from the leader's snapshot
// can't, and only the leader knows which voters do.
bool StateComparison::awaits_voter(Now now, Index disputed) const {
  const std::vector<NodeId> copiers = members_without_snapshot(raft_, now);
  return !MUTANT(kDisputeWithoutLaggard) &&
         std::ranges::any_of(raft_.log().configuration().members, [&](const Member& member) {
           return member.state == MemberState::kVoter && !book_.has_reported(member.id, disputed) &&
                  node_.reaches(member.id, member.incarnation) &&

                  (std::ranges::count(copiers, member.id) == 0 || MUTANT(kAwaitCopiedState));
         });
}

std::vector<NodeId> StateComparison::undecided() const {
  std::vector<NodeId> names;
  for (const auto& [id, index] : book_.others()) {
    if (!standing(id).differs && !standing(boot_.id).differs) names.push_back(id);
  }
  return names;
}

std::string StateComparison::complaint() const {
  if (const HashBook::Standing own = standing(boot_.id); own.differs)
    return "state differs from the majority at entry " + std::to_string(own.at.value);
  const std::string names = join(disputed_by());
  return names.empty() ? names : "state differs from " + names + ", and no state has a majority";
}

bool StateComparison::is_settled() const {
  const Members& members = store_.members();
  const std::vector<Member>& all = raft_.log().configuration().members;
  return members.to_rebuild().empty() && members.wanted().size() == all.size() &&
         std::ranges::all_of(all, [&](const Member& member) {
           // A learner whose state differs gets no vote.
           const bool stays = member.state == MemberState::kVoter ||
                              (member.state == MemberState::kLearner && standing(member.id).differs);
           return stays && members.is_wanted(member.id, member.incarnation) &&
                  (member.id == boot_.id || node_.reaches(member.id, member.incarnation));
         });
}

Healing StateComparison::healing(const NodeId& id) const {
  const Member* member = raft_.log().configuration().find(id);
  if (member == nullptr || store_.members().rebuilds_now(id, member->incarnation)) return Healing::kRebuilds;
  for (const Divergence& past : divergences_in(store_)) {
    if (past.node == id && past.incarnation != member->incarnation && past.has_majority &&
        !MUTANT(kRebuildAgain))
      return Healing::kAgain;
  }
  for (const auto& [name, link] : node_.links) {
    const bool is_other = link.version != node_.version || link.protocol != boot_.protocol;
    if (is_other && raft_.is_member(name, link.incarnation)) return Healing::kMixedPrograms;
  }
  if (is_recorded(store_, {id, member->incarnation, {}, 0, false})) return Healing::kDisputedBefore;
  return is_settled() && can_record({id, member->incarnation, {}, 0, true}) ? Healing::kRebuilds
                                                                            : Healing::kWaits;
}

// False if the record doesn't fit, because even the quota's reserve for system keys is used up.
bool StateComparison::can_record(const Divergence& divergence) const {
  return store_.rooms().system >= limits::kKiB || is_recorded(store_, divergence);
}

void StateComparison::record_once(Now now, const Divergence& divergence, Effects& out) {
  if (!is_recorded(store_, divergence) && can_record(divergence))
    requests_.submit(now, record(divergence), limits::kDivergenceRetry, out);
}

// Every node that sees a divergence proposes the record, since the leader may be the diverged node.
void StateComparison::record_and_heal(Now now, Effects& out) {
  next_proposal_ = now.mono + limits::kDivergenceRetry;
  if (node_.diverged_since) return;
  const int64_t wall_ms = raft_.cluster_stamp(now).wall_ms;
  if (const std::vector<NodeId> names = disputed_by(); !names.empty()) {
    if (!std::exchange(logged_dispute_, true))
      out.emplace_back(Notice{NoticeKind::kDivergence, "node " + boot_.id + ": " + complaint()});
    const Index at = book_.others().at(names.front());
    for (const Member& member : raft_.log().configuration().members) {
      if (member.id == boot_.id || std::ranges::count(names, member.id) > 0)
        record_once(now, {member.id, member.incarnation, at, wall_ms, false}, out);
    }
  }
  bool may_heal = node_.knows_as_leader() && is_settled();
  const std::map<NodeId, MemberHealth> health = member_health(raft_, now);
  for (auto& [id, since] : differs_since_) {
    const Member* member = raft_.log().configuration().find(id);
    if (member == nullptr || !book_.knows({id, member->incarnation})) continue;
    const Divergence divergence{id, member->incarnation, standing(id).at, wall_ms, true};
    record_once(now, divergence, out);
    // The grace period for the diverged node's clients starts when that node knows of its divergence, which
    // it shows by draining. It forgets this when it restarts, so the period then starts again.
    if (!health.contains(id) || !health.at(id).draining) since = next_proposal_;
    // The record comes first, or the node could be rebuilt twice.
    const bool is_due =
        is_recorded(store_, divergence) && now.mono - since >= boot_.leave_grace + limits::kLeaveMargin;
    if (!may_heal || !is_due || healing(id) != Healing::kRebuilds) continue;

    requests_.submit(now, MemberOp{ReinitNodeOp{id, member->incarnation}}, limits::kDivergenceRetry, out);
    may_heal = false;
  }
}

}  // namespace patronus
