#include "core/node/belonging/log_comparison.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/belonging/limits.h"

namespace patronus {
namespace {

TermStart term_start(Index index, Term term, const NodeId& leader, const Stamp& stamp) {
  return {index, term, hash64(leader + serialized(stamp))};
}

// Returns the index up to which the reported log is known to be valid. Usually that is the commit index. But
// a leader has every entry committed up to its term, so its whole log counts against a node whose term is not
// higher.
Index certain_until(const LogReport& report, Term term, Term other_term) {
  return report.leads && term >= other_term ? Index{UINT64_MAX} : report.commit;
}

// Finds a conflict in an append request, for leaders of earlier releases that send no LogReport.
std::optional<Index> first_contradiction(const Raft& raft, const AppendRequest& append) {
  const auto differs = [&](Index index, Term term) {
    return index <= raft.commit() && raft.log().term_at(index).value_or(term) != term;
  };
  if (differs(append.prev_index, append.prev_term)) return append.prev_index;
  for (const Entry& entry : append.entries) {
    if (entry.index > raft.commit()) break;
    if (differs(entry.index, entry.term)) return entry.index;
  }
  return std::nullopt;
}

}  // namespace

std::optional<Index> first_contradiction(const LogReport& own, Term term, const LogReport& other,
                                         Term other_term) {
  if (own.terms.empty() || other.terms.empty()) return std::nullopt;
  const Index begin = std::max(own.terms.front().index, other.terms.front().index);
  const Index end = std::min(certain_until(own, term, other_term), certain_until(other, other_term, term));
  std::optional<Index> first;
  const auto compare = [&](const std::vector<TermStart>& starts, const std::vector<TermStart>& with) {
    for (const TermStart& start : starts) {
      const auto same = std::ranges::lower_bound(with, start.term, {}, &TermStart::term);
      const bool has_term = same != with.end() && same->term == start.term;
      // Raft assumes that entries with the same index and term are equal. So two leaders of one term are a
      // conflict even if nothing is committed.
      const bool differs = has_term ? *same != start : start.index >= begin && start.index <= end;
      if (differs) first = std::min(start.index, first.value_or(start.index));
    }
  };
  compare(own.terms, other.terms);
  compare(other.terms, own.terms);
  return first;
}

LogReport LogComparison::own_report() const {
  const Log& log = raft_.log();
  LogReport report{
      raft_.commit(), log.term_at(raft_.commit()).value_or(Term{}), raft_.is_leader(), false, {}};
  for (const LeaderChange& change : store_.history().changes)
    report.terms.push_back(term_start(change.index, change.term, change.leader, change.stamp));
  std::ranges::reverse(report.terms);
  for (Index index = store_.applied().next(); index <= log.last_index(); index = index.next()) {
    const Entry& entry = log.at(index);
    if (entry.kind != EntryKind::kLeader) continue;
    if (const auto record = deserialized<LeaderRecord>(entry.payload.view()))
      report.terms.push_back(term_start(index, entry.term, record->leader, entry.stamp));
  }
  if (report.terms.size() > limits::kHistoryLeadersMax)
    report.terms.erase(report.terms.begin(), report.terms.end() - limits::kHistoryLeadersMax);
  return report;
}

void LogComparison::linked(const PeerIdentity& peer) {
  report_soon();
  std::erase_if(committed_, [&](const auto& pair) { return !node_.links.contains(pair.first); });
  std::erase_if(node_.contradictions, [&](const auto& pair) {
    return pair.first == peer.id && (pair.second.incarnation != peer.incarnation || !pair.second.is_reported);
  });
}

void LogComparison::on_report(Now now, const PeerMessage& event, const LogReport& report, Effects& out) {
  if (MUTANT(kIgnoreLogReports)) return;
  const std::optional<Index> first =
      first_contradiction(own_report(), raft_.term(), report, event.message.term);
  if (!first) {
    committed_[event.from] = {event.incarnation, report.commit, report.commit_term};
    std::erase_if(node_.contradictions,
                  [&](const auto& pair) { return pair.first == event.from && pair.second.is_reported; });
    return;
  }
  note(now, event.from, {event.incarnation, *first, std::max(*first, report.commit), true, now.wall}, out);
  if (report.rebuild && !std::exchange(node_.quarantines, true)) {
    out.emplace_back(Quarantine{"an operator chose the log of node " + event.from + " over this node's log",
                                raft_.hard_state().cluster_id});
  }
}

bool LogComparison::ignores(Now now, const PeerMessage& event, Effects& out) {
  const auto* append = std::get_if<AppendRequest>(&event.message.body);
  if (append != nullptr && event.message.term >= raft_.term() && !node_.contradictions.contains(event.from)) {
    if (const std::optional<Index> first = first_contradiction(raft_, *append))
      note(now, event.from, {event.incarnation, *first, std::max(*first, append->commit), false, now.wall},
           out);
  }
  // An operator may remove the node instead of rebuilding it.
  return node_.contradictions.contains(event.from) && !std::holds_alternative<NotMember>(event.message.body);
}

void LogComparison::note(Now now, const NodeId& id, const Contradiction& found, Effects& out) {
  const auto [known, is_new] = node_.contradictions.try_emplace(id, found);
  known->second.last = found.last;
  if (!is_new) return;
  committed_.erase(id);
  next_report_ = now.mono;
  out.emplace_back(
      Notice{NoticeKind::kDivergence,
             "the log of node " + id + " conflicts with this node's log starting at revision " +
                 std::to_string(found.first.value) +
                 ": disks were rolled back or copied, and acknowledged writes may be lost; the two nodes are "
                 "ignoring each other; run patronusctl doctor for recovery options"});
}

// True if a reachable voter has reported a committed entry that this node lacks. This node then doesn't
// campaign: only a majority with rolled-back disks could elect it, and that voter can win the election
// instead.
bool LogComparison::lacks_committed() const {
  const Log& log = raft_.log();
  return std::ranges::any_of(committed_, [&](const auto& pair) {
    const auto& [id, last] = pair;
    return !at_least_as_new(log.last_term(), log.last_index(), last.term, last.index) &&
           node_.reaches(id, last.incarnation) && log.configuration().is_voter(id, last.incarnation);
  });
}

// Stores conflicts in the replicated state, so they stay known while the other node is down and after this
// node restarts. A record is deleted if the other node turns out to have our log: its disk was rolled back
// too, or the conflicting log came from a clone.
void LogComparison::record(Now now, Effects& out) {
  for (const Member& member : raft_.log().configuration().members) {
    const std::optional<Contradiction> known = recorded(store_, member.id, member.incarnation);
    const auto found = node_.contradictions.find(member.id);
    const auto reported = committed_.find(member.id);
    if (!known && found != node_.contradictions.end() && found->second.incarnation == member.incarnation) {
      requests_.submit(now, record_of(member.id, found->second), limits::kContradictionInterval, out);
    } else if (known && (member.id == boot_.id ||
                         (reported != committed_.end() && reported->second.index >= known->first))) {
      requests_.submit(now, delete_record_of(member.id), limits::kContradictionInterval, out);
    }
  }
}

void LogComparison::step(Now now, Effects& out) {
  raft_.hold_back(lacks_committed() && !MUTANT(kCampaignWithoutCommitted));
  const bool begins_to_lead = raft_.is_leader() && reported_as_leader_ != raft_.term();
  if ((now.mono < next_report_ && !begins_to_lead) || raft_.log().configuration().empty()) return;
  if (begins_to_lead) reported_as_leader_ = raft_.term();
  std::erase_if(node_.contradictions, [&](const auto& pair) {
    return !raft_.is_member(pair.first, pair.second.incarnation) && !node_.links.contains(pair.first);
  });
  next_report_ =
      now.mono + (node_.contradictions.empty() ? boot_.comparison_interval : limits::kContradictionInterval);
  LogReport report = own_report();
  for (const auto& [id, link] : node_.links) {
    if (!raft_.is_member(id, link.incarnation) && !link.cluster_id && !node_.contradictions.contains(id))
      continue;
    report.rebuild = node_.vouches(now) && store_.members().to_rebuild().contains(id);
    // A report promises nothing, so it waits for no disk write.
    out.push_front(Send{id, {raft_.hard_state().cluster_id, raft_.term(), report}, PersistId{}});
  }
  if (node_.knows_as_leader()) record(now, out);
}

}  // namespace patronus
