// Trials about who counts: majorities are counted by hand, membership changes are followed from any members
// to any others, and one of two voters goes on alone.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/node/belonging/survivor.h"
#include "core/node/membership.h"
#include "core/raft/quorum.h"
#include "sim/trials/raft_alone.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class RaftMemberTrials final : public SoleRaftTrials {
 public:
  using SoleRaftTrials::SoleRaftTrials;
  std::vector<Trial> all() override {
    return {
        {"majorities are counted", true, 120, [this] { majorities_are_counted(); }, true},
        {"members become those that are wanted", true, 120, [this] { members_become_those_wanted(); }, true},
        {"learners get votes in time", true, 120, [this] { learners_get_votes_in_time(); }, true},
        {"one of two goes on alone", true, 120, [this] { one_of_two_goes_on_alone(); }, true},
    };
  }

 private:
  using Names = std::set<std::pair<NodeId, Incarnation>>;
  // A membership change: the members, the wanted members, and the nodes whose disk is there.
  struct Change {
    Configuration now;
    std::map<NodeId, membership::Wanted> wanted;
    std::map<NodeId, Incarnation> disks;
    NodeId leader;
    std::optional<NodeId> blocked;  // it may not get a vote
  };

  void majorities_are_counted();
  void members_become_those_wanted();
  void learners_get_votes_in_time();
  void one_of_two_goes_on_alone();

  Configuration draw_members(uint32_t most);
  static Names voters_of(const Configuration& of, Half half);
  static bool serve(const Configuration& of, const Names& holding);
  Change draw_change();
  membership::View view_of(const Change& change, bool blocked_drains) const;
  void expect_lawful(const Configuration& from, const Configuration& to) const;
  void expect_result(const Change& change) const;
  void go_on_from(SoleRaft& one, const NodeId& lost);
  void go_on_during_a_change();
};

constexpr Duration kRaftStableAfter = 700ms;

}  // namespace

std::unique_ptr<Trials> raft_member_trials(Examination& shared) {
  return std::make_unique<RaftMemberTrials>(shared);
}

// The first is a voter.
Configuration RaftMemberTrials::draw_members(uint32_t most) {
  Configuration drawn{kSoleCluster, {member(1, MemberState::kVoter)}};
  for (uint32_t left = draw(most); left > 0; --left) {
    const uint32_t what = draw(6);
    drawn.members.push_back(member(drawn.members.size() + 1,
                                   what < 3 ? MemberState::kVoter : static_cast<MemberState>(what - 1)));
  }
  return drawn;
}

RaftMemberTrials::Names RaftMemberTrials::voters_of(const Configuration& of, Half half) {
  Names names;
  for (const Member& one : of.members) {
    const bool votes = one.state == MemberState::kVoter ||
                       one.state == (half == Half::kOutgoing ? MemberState::kLeaving : MemberState::kJoining);
    if (votes) names.emplace(one.id, one.incarnation);
  }
  return names;
}

// In each half, more than half of the voters are among these.
bool RaftMemberTrials::serve(const Configuration& of, const Names& holding) {
  for (const Half half : {Half::kOutgoing, Half::kIncoming}) {
    const Names voters = voters_of(of, half);
    const auto count = std::count_if(voters.begin(), voters.end(),
                                     [&](const auto& voter) { return holding.contains(voter); });
    if (2 * static_cast<size_t>(count) <= voters.size()) return false;
  }
  return true;
}

void RaftMemberTrials::majorities_are_counted() {
  for (int round = 0; round < 40; ++round) {
    const Configuration members = draw_members(limits::kMembersMax);
    std::map<NodeId, uint64_t> reached_by;
    for (const Member& one : members.members) reached_by[one.id] = draw(4);
    const auto those_at = [&](uint64_t least) {
      Names names;
      for (const Member& one : members.members) {
        if (reached_by[one.id] >= least) names.emplace(one.id, one.incarnation);
      }
      return names;
    };
    uint64_t common = 0;
    for (uint64_t least = 1; least < 4; ++least) {
      const Names holding = those_at(least);
      const bool expected = serve(members, holding);
      if (expected) common = least;
      const auto holds = [&](const Member& one) { return reached_by[one.id] >= least; };
      const std::string which = std::to_string(holding.size()) + " of " + describe(members);
      if (quorum::has_majority(members, holds) != expected)
        fail(which + (expected ? " are not taken for a majority" : " are taken for a majority"));
      size_t spare = SIZE_MAX;
      for (const Half half : {Half::kOutgoing, Half::kIncoming}) {
        const Names voters = voters_of(members, half);
        size_t left = 0;
        for (const auto& voter : voters) left += holding.contains(voter) ? 1U : 0U;
        size_t may_fail = 0;
        while (left > may_fail + 1 && 2 * (left - may_fail - 1) > voters.size()) ++may_fail;
        spare = std::min(spare, may_fail);
      }
      if (quorum::spare(members, holds) != spare)
        fail("of " + which + ", " + std::to_string(spare) + " may fail, and it is said that " +
             std::to_string(quorum::spare(members, holds)) + " may");
    }
    const Index index = quorum::reached_by_majority<Index>(
        members, [&](const Member& one) { return Index{reached_by[one.id]}; });
    if (index.value != common)
      fail("a majority of " + describe(members) + " has reached " + std::to_string(common) + ", not " +
           std::to_string(index.value));
    const size_t larger =
        std::max(voters_of(members, Half::kOutgoing).size(), voters_of(members, Half::kIncoming).size());
    if (quorum::needed(members) != larger / 2 + 1)
      fail("a majority of " + describe(members) + " is not " + std::to_string(quorum::needed(members)));
  }
}

// Of up to four members, some are not wanted, and one may have lost its disk. Others are wanted.
RaftMemberTrials::Change RaftMemberTrials::draw_change() {
  Change change;
  change.now.cluster_id = kSoleCluster;
  const uint64_t size = 1 + draw(4);
  for (uint64_t i = 1; i <= size; ++i) {
    change.now.members.push_back(
        member(i, i > 1 && tape_.chance(200) ? MemberState::kLearner : MemberState::kVoter));
    change.disks[name(i)] = Incarnation{i};
  }
  for (uint64_t i = 1; i <= 6; ++i) {
    const bool is_new = i > size;
    if (i > 1 && !tape_.chance(is_new ? 300 : 700)) continue;
    const std::string address = tape_.chance(300) ? "moved" : "";
    change.wanted[name(i)] = {Incarnation{i}, address, address};
    if (is_new) change.disks[name(i)] = Incarnation{i};
  }
  // The others must be a majority without it.
  if (voters_of(change.now, Half::kIncoming).size() >= 3 && change.wanted.contains(name(2)) &&
      tape_.chance(400)) {
    change.disks[name(2)] = Incarnation{12};
    change.wanted[name(2)].incarnation = Incarnation{12};
  }
  const Member& leading = change.now.members[draw(static_cast<uint32_t>(size))];
  const bool can_lead =
      leading.state == MemberState::kVoter && change.disks.at(leading.id) == leading.incarnation;
  change.leader = can_lead ? leading.id : name(1);
  const NodeId newest = change.wanted.rbegin()->first;
  if (change.now.find(newest) == nullptr && tape_.chance(300)) change.blocked = newest;
  return change;
}

membership::View RaftMemberTrials::view_of(const Change& change, bool blocked_drains) const {
  membership::View view;
  view.leader = change.leader;
  view.configuration = &change.now;
  view.wanted = change.wanted;
  view.stable_after = kRaftStableAfter;
  for (const auto& [id, disk] : change.disks) view.present.emplace(id, disk);
  for (const Member& one : change.now.members) {
    const bool is_there = change.disks.at(one.id) == one.incarnation;
    const bool is_blocked = change.blocked == one.id;
    const uint64_t lag = limits::kPromoteLagEntriesMax + (is_blocked && !blocked_drains ? 1 : 0);
    view.health[one.id] = {is_there, !is_there, is_blocked && blocked_drains, lag, kRaftStableAfter};
    if (!view.wanted.contains(one.id)) view.leaving[one.id] = false;
  }
  return view;
}

void RaftMemberTrials::expect_lawful(const Configuration& from, const Configuration& to) const {
  const bool was_joint = voters_of(from, Half::kOutgoing) != voters_of(from, Half::kIncoming);
  const bool is_lawful = was_joint ? voters_of(to, Half::kOutgoing) == voters_of(from, Half::kIncoming) &&
                                         voters_of(to, Half::kIncoming) == voters_of(from, Half::kIncoming)
                                   : voters_of(to, Half::kOutgoing) == voters_of(from, Half::kOutgoing);
  if (!is_lawful || !is_lawful_step(from, to))
    fail("the members " + describe(from) + " must not be followed by " + describe(to));
}

void RaftMemberTrials::expect_result(const Change& change) const {
  bool is_done = change.now.members.size() == change.wanted.size();
  for (const Member& one : change.now.members) {
    const auto wanted = change.wanted.find(one.id);
    is_done = is_done && wanted != change.wanted.end() && wanted->second.incarnation == one.incarnation &&
              wanted->second.peer_address == one.peer_address &&
              wanted->second.api_address == one.api_address &&
              one.state == (change.blocked == one.id ? MemberState::kLearner : MemberState::kVoter);
  }
  if (is_done) return;
  std::string names;
  for (const auto& [id, wanted] : change.wanted) names += " " + id;
  fail("the members stay " + describe(change.now) + ", where these are wanted:" + names);
}

// After any step, the remaining nodes can serve.
void RaftMemberTrials::members_become_those_wanted() {
  for (int round = 0; round < 8; ++round) {
    Change change = draw_change();
    const bool blocked_drains = tape_.chance(500);
    bool is_over = false;
    for (int step = 0; step < 60 && !is_over; ++step) {
      const membership::Step next = membership::next_step(view_of(change, blocked_drains));
      if (const auto* configuration = std::get_if<Configuration>(&next)) {
        expect_lawful(change.now, *configuration);
        change.now = *configuration;
        Names there;
        for (const auto& [id, disk] : change.disks) there.emplace(id, disk);
        if (!serve(change.now, there)) fail("with the members " + describe(change.now) + " nobody can serve");
      } else if (std::holds_alternative<membership::TransferLeadership>(next)) {
        if (change.wanted.contains(change.leader)) fail("a leader that is wanted should leave");
        change.leader = name(1);
      } else {
        is_over = true;
      }
    }
    expect_result(change);
  }
}

// At once if the number of voters is even. Otherwise a vote raises the majority.
void RaftMemberTrials::learners_get_votes_in_time() {
  for (int round = 0; round < 12; ++round) {
    Change change;
    change.now.cluster_id = kSoleCluster;
    change.leader = name(1);
    const uint64_t voters = 1 + draw(5);
    for (uint64_t i = 1; i <= voters + 1; ++i) {
      change.now.members.push_back(member(i, i > voters ? MemberState::kLearner : MemberState::kVoter));
      change.wanted[name(i)] = {Incarnation{i}, "", ""};
      change.disks[name(i)] = Incarnation{i};
    }
    membership::View view = view_of(change, false);
    MemberHealth& learner = view.health[name(voters + 1)];
    const bool is_steady = tape_.chance(500);
    if (!is_steady) learner.steady = kRaftStableAfter - 1ms;
    const bool is_heard = !tape_.chance(200);
    learner.healthy = is_heard;
    const membership::Step next = membership::next_step(view);
    const auto* configuration = std::get_if<Configuration>(&next);
    const bool gets_vote = configuration != nullptr && configuration->voters() == voters + 1;
    const bool expected = is_heard && (is_steady || voters % 2 == 0);
    if (gets_vote != expected || (!gets_vote && configuration != nullptr))
      fail("beside " + std::to_string(voters) + " voters, a learner that is " + (is_heard ? "" : "not ") +
           "heard and " + (is_steady ? "" : "not ") + "steady " +
           (gets_vote ? "gets a vote" : "gets no vote"));
  }
}

// Its log has everything. All others but the lost voter stay, without a vote until they have caught up.
void RaftMemberTrials::go_on_from(SoleRaft& one, const NodeId& lost) {
  const Member* other = only_other_voter(one.raft());
  if (other == nullptr || other->id != lost)
    fail("one of two voters does not know that " + lost +
         " is the other one: " + describe(one.raft().log().configuration()));
  Configuration expected = one.raft().log().configuration();
  std::erase_if(expected.members, [&](const Member& member_now) { return member_now.id == lost; });
  for (Member& member_now : expected.members) {
    if (member_now.state == MemberState::kJoining) member_now.state = MemberState::kLearner;
  }
  const uint64_t before = one.raft().log().last_index().value;
  (void)one.act([&](Raft& raft, RaftOutput& out) { continue_without_other_voter(raft, one.now(), out); });
  (void)one.end_writes();
  const Log& log = one.raft().log();
  if (!one.raft().is_leader() || log.last_index().value <= before || one.raft().commit() != log.last_index())
    fail("one of two voters does not go on without the other");
  if (log.configuration() != expected)
    fail("one of two voters goes on with " + describe(log.configuration()) + ", not with " +
         describe(expected));
}

// The other voter is lost while a third one gets its vote.
void RaftMemberTrials::go_on_during_a_change() {
  const std::vector<Member> members{member(1, MemberState::kVoter), member(2, MemberState::kVoter),
                                    member(3, MemberState::kLearner)};
  const std::vector<Entry> log = draw_log(members, 4);
  SoleRaft one(name(1), Incarnation{1}, log, reached(log.back().term.value));
  if (!one.win(members)) fail("a node does not lead although all have voted for it");
  (void)one.hear(name(2), Incarnation{2}, one.raft().term(),
                 AppendResponse{true, one.raft().log().last_index(), Index{}, Index{}, Term{}});
  Configuration joint{kSoleCluster, members};
  joint.members[2].state = MemberState::kJoining;
  bool is_changed = false;
  (void)one.act(
      [&](Raft& raft, RaftOutput& out) { is_changed = raft.change_configuration(one.now(), joint, out); });
  if (!is_changed) fail("a leader that has committed everything can't change the members");
  (void)one.end_writes();
  (void)one.act([&](Raft& raft, RaftOutput& out) { raft.peer_gone(one.now(), name(2), false, out); });
  if (one.raft().is_leader()) fail("one of two voters leads although the other one has ended");
  go_on_from(one, name(2));
}

void RaftMemberTrials::one_of_two_goes_on_alone() {
  for (int round = 0; round < 12; ++round) {
    Configuration members = draw_members(4);
    const uint64_t own = 1 + draw(static_cast<uint32_t>(members.members.size()));
    const std::vector<Entry> log = draw_log(members.members, 5);
    SoleRaft one(name(own), Incarnation{own}, log, reached(log.back().term.value));
    Names voters = voters_of(members, Half::kOutgoing);
    const bool is_joint = voters != voters_of(members, Half::kIncoming);
    const bool is_one_of_two =
        voters.size() == 2 && !is_joint && voters.erase({name(own), Incarnation{own}}) == 1;
    if (is_one_of_two) {
      go_on_from(one, voters.begin()->first);
    } else if (only_other_voter(one.raft()) != nullptr) {
      fail(name(own) + " takes itself for one of two voters: " + describe(members));
    }
  }
  go_on_during_a_change();
}

}  // namespace patronus::sim
