#include "sim/checkers/checkers.h"
#include "sim/checkers/finished.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/base/mutant.h"
#include "core/raft/configuration.h"
#include "core/raft/leader_record.h"
#include "core/state/kv/key_rows.h"
#include "io/storage/snapshot/format.h"
#include "sim/checkers/version_checks.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

constexpr uint64_t kSearchStepsMax = 300'000;

uint64_t content_of(const Entry& entry) {
  return hash64(entry.payload.view(), static_cast<uint64_t>(entry.stamp.lease_ms) * 31 +
                                          static_cast<uint64_t>(entry.stamp.wall_ms) +
                                          static_cast<uint64_t>(entry.kind));
}

std::string at(Index index) { return "index " + std::to_string(index.value); }

}  // namespace

void Checkers::after_step(const Host& host) {
  Seen& seen = seen_[host.id()];
  // The entries that a starting node has compacted were committed, and were checked then.
  const Index cut = host.node().raft().log().base_index();
  if (seen.boots != host.boots()) {
    // What it voted before, it did with another log.
    const HardState& hard = host.node().raft().hard_state();
    seen = Seen{host.boots(), cut, Index{}, Term{}, Index{}, hard.voted_for.empty() ? Term{} : hard.term};
  }
  votes(host, seen);
  election_safety(host, seen);
  commits(host, seen);
  state_hash(host, seen);
  if (std::ranges::none_of(hosts_, [](const auto& one) { return one->disk().was_forged(); }))
    check_no_alarm(host);
  const Log& log = host.node().raft().log();
  seen.last = log.last_index();
  const LogEnd place{log.term_at(log.configuration_index()).value_or(Term{}), log.configuration_index()};
  if (std::exchange(seen.configuration, place) != place && !log.configuration().empty())
    latest_[host.id()] = log.configuration();
}

std::vector<Configuration> Checkers::configurations_in_force() const {
  std::vector<Configuration> all;
  if (!configurations_.empty()) all.push_back(configurations_.rbegin()->second);
  for (const auto& [host, configuration] : latest_) all.push_back(configuration);
  return all;
}

// A learner that an operator has removed may leave before a configuration without it is committed: it has no
// vote, and gets none (seed 33475).
void Checkers::after_removal(const Host& host) const {
  const Incarnation incarnation = host.disk().incarnation();
  const Configuration& configuration = members().configuration();
  const Member* member = configuration.find(host.name());
  const bool votes = member != nullptr && member->incarnation == incarnation && member->votes();
  if (votes || members().is_wanted(host.name(), incarnation))
    throw Violation("removal", host.name() + " leaves for good, though it is wanted or has a vote in " +
                                   describe(configuration));
}

// Reads the entries. The log's own record of its configuration is what is checked here.
const Configuration& Checkers::configuration_of(const Host& host, Index last) {
  const Log& log = host.node().raft().log();
  for (Index index = std::min(last, log.last_index()); index > Index{}; index = index.prev()) {
    const auto committed = configurations_.find(index);
    // Compacted entries are committed.
    const bool is_committed =
        index <= log.base_index() ||
        (index.value <= committed_.size() && committed_[index.value - 1].term == *log.term_at(index));
    if (is_committed) {
      auto at = configurations_.upper_bound(index);
      if (committed != configurations_.end()) return committed->second;
      if (at != configurations_.begin()) return std::prev(at)->second;
    }
    const Entry& entry = log.at(index);
    if (entry.kind != EntryKind::kConfiguration) continue;
    const auto [known, is_new] = read_.try_emplace({index, content_of(entry)});
    if (is_new) known->second = decode_configuration(entry.payload.view()).value();
    return known->second;
  }
  throw Violation("configuration", host.name() + " leads or commits without a configuration");
}

// A majority, in a joint configuration of each half, has its vote for this leader on disk.
void Checkers::elected_by_majorities(const Host& host) {
  const Raft& raft = host.node().raft();
  const Index before = std::get<Leader>(raft.role()).first_index.prev();
  const Configuration& configuration = configuration_of(host, before);
  for (const Half half : {Half::kOutgoing, Half::kIncoming}) {
    size_t votes = 0;
    for (const Member& member : configuration.members) {
      if (!votes_in(half, member.state)) continue;
      for (const auto& other : hosts_) {
        if (other->name() != member.id) continue;
        const std::map<Term, NodeId>& given = other->votes(member.incarnation);
        const auto vote = given.find(raft.term());
        if (vote != given.end() && vote->second == host.name()) ++votes;
      }
    }
    if (2 * votes <= configuration.voters(half)) {
      throw Violation("election quorum", host.name() + " leads term " + std::to_string(raft.term().value) +
                                             " with " + std::to_string(votes) + " votes of " +
                                             std::to_string(configuration.voters(half)));
    }
  }
}

// A voter's log is not newer than that of the candidate that it votes for (Raft paper, section 5.4.1). If the
// candidate leads already, the voter may have entries of its term.
void Checkers::votes(const Host& host, Seen& seen) {
  const Raft& raft = host.node().raft();
  const Log& log = raft.log();
  const auto* candidate = std::get_if<Candidate>(&raft.role());
  if (candidate != nullptr && !candidate->pre_vote) {
    std::vector<LogEnd>& ends = candidates_[{raft.term(), host.name()}];
    const LogEnd end{log.last_term(), log.last_index()};
    if (std::find(ends.begin(), ends.end(), end) == ends.end()) ends.push_back(end);
  }
  const NodeId& chosen = raft.hard_state().voted_for;
  if (chosen.empty() || seen.voted == raft.term()) return;
  seen.voted = raft.term();
  const auto asked = candidates_.find({raft.term(), chosen});
  if (chosen == host.name() || asked == candidates_.end()) return;
  Index last = log.last_index();
  while (last > log.base_index() && *log.term_at(last) >= raft.term()) last = last.prev();
  const LogEnd own{*log.term_at(last), last};
  // A learner votes for everybody.
  const Member* self = log.configuration().find(host.name());
  if (self == nullptr || self->state == MemberState::kLearner || log.configuration_index() > last ||
      own.term >= raft.term())
    return;
  if (std::all_of(asked->second.begin(), asked->second.end(), [&](const LogEnd& end) { return end < own; }))
    throw Violation("votes", host.name() + " votes in term " + std::to_string(raft.term().value) + " for " +
                                 chosen + ", whose log is older than its own, which ends at " + at(last) +
                                 " of term " + std::to_string(own.term.value));
}

// Computed independently of is_lawful_step(). After a joint configuration only its target is allowed. After
// any other configuration, the outgoing voters must be the present voters.
void Checkers::lawful_change(const Configuration& from, const Configuration& to, Index index) const {
  using Voters = std::map<NodeId, Incarnation>;
  const auto voters = [](const Configuration& of, Half half) {
    Voters found;
    for (const Member& member : of.members) {
      const bool joins = member.state == MemberState::kJoining;
      const bool leaves = member.state == MemberState::kLeaving;
      if (member.state == MemberState::kLearner) continue;
      if (half == Half::kOutgoing ? !joins : !leaves) found[member.id] = member.incarnation;
    }
    return found;
  };
  // One of two voters may remove the other if that one's disk is lost.
  const Voters two = voters(from, Half::kOutgoing);
  const Voters one = voters(to, Half::kOutgoing);
  const bool has_survivor =
      two.size() == 2 && one.size() == 1 && one == voters(to, Half::kIncoming) &&
      std::all_of(two.begin(), two.end(), [&](const auto& voter) {
        if (one.contains(voter.first)) return one.at(voter.first) == voter.second;
        return std::none_of(hosts_.begin(), hosts_.end(), [&](const auto& host) {
          return host->name() == voter.first && host->disk().incarnation() == voter.second;
        });
      });
  if (has_survivor) return;
  const bool was_joint = voters(from, Half::kOutgoing) != voters(from, Half::kIncoming);
  const bool is_joint = voters(to, Half::kOutgoing) != voters(to, Half::kIncoming);
  const bool lawful = was_joint ? !is_joint && voters(to, Half::kIncoming) == voters(from, Half::kIncoming)
                                : voters(to, Half::kOutgoing) == voters(from, Half::kIncoming);
  if (!lawful) throw Violation("configuration", "an unlawful change is committed at " + at(index));
}

// At most one leader per term (Raft paper, figure 3), and only one cluster.
void Checkers::election_safety(const Host& host, Seen& seen) {
  const Raft& raft = host.node().raft();
  const ClusterId& cluster = raft.hard_state().cluster_id;
  if (!raft.is_leader() || seen.led == raft.term()) return;
  if (cluster_ && cluster != cluster_) throw Violation("one cluster", host.name() + " leads another cluster");
  cluster_ = cluster;
  const auto [known, is_new] = leaders_.emplace(raft.term(), host.name());
  if (!is_new && known->second != host.name()) {
    throw Violation("election safety", host.name() + " and " + known->second + " lead term " +
                                           std::to_string(raft.term().value));
  }
  if (!is_new && seen.led != raft.term()) {
    throw Violation("election safety",
                    host.name() + " leads term " + std::to_string(raft.term().value) + " a second time");
  }
  seen.led = raft.term();
  elected_by_majorities(host);
  leader_completeness(host);
}

// A leader has every entry that was committed before its term.
void Checkers::leader_completeness(const Host& host) const {
  const Log& log = host.node().raft().log();
  for (size_t i = committed_.size(); i > 0 && i + 64 > committed_.size(); --i) {
    const Index index{i};
    // A leader needn't have what was committed in later terms, however old it is (Raft paper, figure 3).
    if (committed_[i - 1].in >= host.node().raft().term()) continue;
    if (index <= log.base_index()) break;
    if (log.term_at(index) != committed_[i - 1].term) {
      throw Violation("leader completeness",
                      host.name() + " leads without what was committed at " + at(index));
    }
  }
}

void Checkers::commits(const Host& host, Seen& seen) {
  const Raft& raft = host.node().raft();
  for (Index index = seen.commit.next(); index <= raft.commit(); index = index.next()) {
    const Entry& entry = raft.log().at(index);
    const Committed now{entry.term, content_of(entry), raft.term()};
    if (index.value > committed_.size()) {
      durable_on_majority(host, index, seen.last);
      committed_.push_back(now);
      if (entry.kind == EntryKind::kConfiguration) {
        const Configuration next = decode_configuration(entry.payload.view()).value();
        if (!configurations_.empty()) lawful_change(configurations_.rbegin()->second, next, index);
        configurations_[index] = next;
      }
      note_applied(entry);
    } else if (committed_[index.value - 1].term != now.term ||
               committed_[index.value - 1].content != now.content) {
      throw Violation("log matching", host.name() + " commits something else at " + at(index));
    }
  }
  seen.commit = raft.commit();
}

// A committed entry must be on the disks of a majority of the voters, in a joint configuration of each half,
// and only known incarnations count. The configuration is the one in force when the node was last checked, or
// the next one if the node has moved to it since.
void Checkers::durable_on_majority(const Host& host, Index index, Index last_seen) {
  const Raft& raft = host.node().raft();
  const Term term = *raft.log().term_at(index);
  const auto copies = [&](const Configuration& configuration, Half half) {
    size_t count = 0;
    for (const auto& other : hosts_) {
      const Member* member = configuration.find(other->name());
      if (member == nullptr || !votes_in(half, member->state)) continue;
      // If a disk was wiped or rolled back after its node had acknowledged the entry, the copy still counts:
      // it existed.
      const bool is_there =
          other->disk().incarnation() == member->incarnation && !other->disk().is_rolled_back();
      const std::vector<Term>& durable =
          is_there ? other->disk().durable_terms() : other->wiped_terms(member->incarnation);
      if (index.value <= durable.size() && durable[index.value - 1] == term) ++count;
    }
    return count;
  };
  const auto enough = [&](const Configuration& configuration) {
    return 2 * copies(configuration, Half::kOutgoing) > configuration.voters(Half::kOutgoing) &&
           2 * copies(configuration, Half::kIncoming) > configuration.voters(Half::kIncoming);
  };
  const Configuration& latest = configuration_of(host, raft.log().last_index());
  const bool by_former = last_seen > Index{} && enough(configuration_of(host, last_seen));
  if (!by_former && !enough(latest)) {
    throw Violation("durable before commit",
                    host.name() + " commits " + at(index) + ", of " +
                        std::to_string(raft.log().last_index().value) + ", which is on " +
                        std::to_string(copies(latest, Half::kOutgoing)) + " and " +
                        std::to_string(copies(latest, Half::kIncoming)) + " disks of " + describe(latest));
  }
}

void Checkers::state_hash(const Host& host, Seen& seen) {
  const Store& store = host.node().store();
  if (store.applied() == seen.applied) return;
  seen.applied = store.applied();
  // This mutant must be detected through the checkpoint store, so this check is off.
  if (MUTANT(kCheckpointUndurable)) return;
  if (store.applied().value > host.disk().durable_terms().size()) {
    throw Violation("applied before durable", host.name() + " applied " + at(store.applied()) + " of " +
                                                  std::to_string(host.disk().durable_terms().size()) +
                                                  " on its disk");
  }
  // The applied entries must be those on this disk, not other entries with the same indexes.
  const Index applied = store.applied();
  if (host.disk().durable_terms()[applied.value - 1] != *host.node().raft().log().term_at(applied)) {
    throw Violation("applied before durable",
                    host.name() + " applied another entry than its disk has at " + at(applied));
  }
  if (host.disk().is_forged()) return;
  const auto [known, is_new] = hashes_.emplace(store.applied(), store.hash());
  if (!is_new && known->second != store.hash()) {
    throw Violation("state hash", host.name() + " has another state at " + at(store.applied()));
  }
}

// Applies each committed entry once to the reference state, and counts how often each value took effect.
void Checkers::note_applied(const Entry& entry) {
  check_version(entry, reference_, hosts_);
  if (entry.kind == EntryKind::kLeader) {
    const auto record = deserialized<LeaderRecord>(entry.payload.view());
    if (record && record->cause == LeaderCause::kTransfer) ++transfers_;
    if (record && record->cause < LeaderCause::kTransfer) ++elections_;
  }
  const Entry whole = with_staged_bytes(entry, reference_);
  Applied applied = reference_.apply(entry);
  twin_.follow(entry, reference_, applied);
  if (applied.result.outcome == patronus::Outcome::kHeldBack) applied.origin.reset();
  const auto [known, is_new] = hashes_.emplace(entry.index, reference_.hash());
  if (!is_new && known->second != reference_.hash())
    throw Violation("state hash", "a node's state is not the reference's at " + at(entry.index));
  const std::optional<Restoration>& restored = reference_.staging().last();
  if (restored && restored->revision == entry.index) restores_.check(reference_, events_.now());
  std::optional<Finished> finished;
  if (!reference_.long_writes().empty()) finished.emplace(reference_);
  if (applied.is_long) applied.result = finished->writes.back().result;
  if (on_commit_) on_commit_(whole, applied, finished ? finished->state : reference_);
  if (!applied.origin) return;
  const std::optional<Command> command = decode_command(entry.payload.view());
  const auto effect = [&](const Blob& value, const Record& record) {
    if (record.mod_revision != entry.index) return;  // the stored response of an earlier write
    Effect& one = effects_[written_value(value.view())];
    ++one.times;
    one.revision = entry.index.value;
  };
  if (applied.result.outcome != patronus::Outcome::kOk) return;
  if (const auto* put = std::get_if<PutOp>(&command->op); put != nullptr && put->ns == "sim")
    effect(put->value, applied.result.record);
  if (const auto* batch = std::get_if<BatchOp>(&command->op); batch != nullptr && batch->ns == "sim") {
    for (size_t i = 0; applied.result.succeeded && i < applied.result.steps.size(); ++i) {
      if (applied.result.steps[i].record) effect(batch->then[i].value, *applied.result.steps[i].record);
    }
  }
}

// An acknowledged write must be committed by now, at the reported revision.
void Checkers::after_answer(const Op& op) {
  reads_are_recent(op);
  const bool wrote = op.end == OpEnd::kOk && (op.kind == OpKind::kPut || op.kind == OpKind::kSwap);
  if (!wrote) return;
  const auto effect = effects_.find(op.value);
  if (effect == effects_.end() || effect->second.revision != op.revision) {
    throw Violation("acknowledged write", "value " + std::to_string(op.value) +
                                              " was acknowledged at revision " + std::to_string(op.revision) +
                                              " and is not committed there");
  }
}

void Checkers::reads_are_recent(const Op& op) {
  if (op.end != OpEnd::kOk) return;
  if (op.kind != OpKind::kRead) {
    const uint64_t highest = acknowledged_.empty() ? 0 : acknowledged_.rbegin()->second;
    if (op.revision > highest) acknowledged_[op.returned] = op.revision;
    return;
  }
  const auto later = acknowledged_.lower_bound(op.invoked);
  if (later == acknowledged_.begin()) return;
  const uint64_t wanted = std::prev(later)->second;
  if (op.known < wanted)
    throw Violation("recent reads", "client " + std::to_string(op.client + 1) +
                                        " reads the state of revision " + std::to_string(op.known) +
                                        " after revision " + std::to_string(wanted) + " was acknowledged");
}

void Checkers::exactly_once(const OpHistory& history) const {
  for (const Op& op : history) {
    if (op.kind != OpKind::kPut && op.kind != OpKind::kSwap) continue;
    const auto effect = effects_.find(op.value);
    const uint64_t times = effect == effects_.end() ? 0 : effect->second.times;
    const std::string which = "value " + std::to_string(op.value) + " of client " + std::to_string(op.client);
    if (times > 1)
      throw Violation("exactly once", which + " was applied " + std::to_string(times) + " times");
    if (op.end == OpEnd::kOk && times == 0) throw Violation("acknowledged write", which + " is lost");
    if ((op.end == OpEnd::kRefused || op.end == OpEnd::kFailed) && times > 0) {
      throw Violation("refused write", which + " was refused for certain and took effect");
    }
  }
}

uint64_t Checkers::at_end(const OpHistory& history) {
  for (const auto& host : hosts_) {
    if (!host->is_up()) continue;
    const Log& log = host->node().raft().log();
    for (size_t i = log.base_index().value + 1;
         i <= committed_.size() && Index{i} <= host->node().raft().commit(); ++i) {
      if (log.term_at(Index{i}) != committed_[i - 1].term ||
          content_of(log.at(Index{i})) != committed_[i - 1].content) {
        throw Violation("log matching", host->name() + " differs from what was committed at " + at(Index{i}));
      }
    }
  }
  exactly_once(history);
  std::map<uint32_t, std::vector<Op>> by_key;
  for (const Op& op : history) by_key[op.key].push_back(op);
  for (auto& [key, ops] : by_key) restores_.add_to(ops, key);
  uint64_t too_hard = 0;
  for (const auto& [key, ops] : by_key) {
    switch (check_key(ops, kSearchStepsMax)) {
      case Linearizable::kYes:
        break;
      case Linearizable::kTooHard:
        ++too_hard;
        break;
      case Linearizable::kNo:
        throw Violation("linearizability", "no order explains what clients saw of key " +
                                               std::to_string(key) +
                                               first_contradiction(ops, kSearchStepsMax));
    }
  }
  return too_hard;
}

}  // namespace patronus::sim
