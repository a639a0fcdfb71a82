// Trials about members that say what no correct node says. That must change nothing, and stop no node.
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "sim/trials/raft_alone.h"

namespace patronus::sim {
namespace {

class RaftFaultTrials final : public SoleRaftTrials {
 public:
  using SoleRaftTrials::SoleRaftTrials;
  std::vector<Trial> all() override {
    return quick({
        {"a leader ignores the impossible", true, 60, [this] { a_leader_ignores_the_impossible(); }},
        {"a follower keeps what is committed", true, 60, [this] { a_follower_keeps_what_is_committed(); }},
        {"one node can't use up the terms", true, 60, [this] { one_node_cant_use_up_the_terms(); }},
    });
  }

 private:
  void a_leader_ignores_the_impossible();
  void a_follower_keeps_what_is_committed();
  void one_node_cant_use_up_the_terms();

  const std::vector<Member> voters_{member(1, MemberState::kVoter), member(2, MemberState::kVoter),
                                    member(3, MemberState::kVoter)};
};

AppendRequest append_after(const Entry& before, std::vector<Entry> entries, Index commit) {
  AppendRequest request;
  request.prev_index = before.index;
  request.prev_term = before.term;
  request.entries = std::move(entries);
  request.commit = commit;
  return request;
}

}  // namespace

std::unique_ptr<Trials> raft_fault_trials(Examination& shared) {
  return std::make_unique<RaftFaultTrials>(shared);
}

void RaftFaultTrials::a_leader_ignores_the_impossible() {
  const std::vector<Entry> log = draw_log(voters_, 8);
  SoleRaft first(name(1), Incarnation{1}, log, reached(log.back().term.value));
  if (!first.win(voters_)) fail("a node that gets all votes doesn't lead");
  const Raft& raft = first.raft();
  const Entry last = raft.log().at(raft.log().last_index());
  (void)first.hear(name(2), Incarnation{2}, last.term,
                   AppendResponse{true, Index{last.index.value + 1 + draw(3)}, Index{}, Index{}, Term{}});
  (void)first.hear(name(2), Incarnation{2}, last.term,
                   append_after(last, {draw_entry(last.index.value + 1, last.term.value)}, last.index));
  (void)first.act([&](Raft& own, RaftOutput& out) {
    own.receive(first.now(), name(2), Incarnation{2}, {ClusterId{{7, 7}}, last.term.next(), Heartbeat{}},
                out);
  });
  expect_that(raft.is_leader() && raft.term() == last.term && raft.log().last_index() == last.index &&
                  raft.commit() == Index{},
              "a leader believes a member that says what can't be true");
}

void RaftFaultTrials::a_follower_keeps_what_is_committed() {
  std::vector<Entry> log = draw_log(voters_, 8);
  log.push_back(draw_entry(log.size() + 1, log.back().term.value));
  const Term term = log.back().term.next();
  SoleRaft second(name(2), Incarnation{2}, log, reached(term.value));
  (void)second.hear(name(1), Incarnation{1}, term, append_after(log.back(), {}, log.back().index));
  const Entry& before = log[draw(static_cast<uint32_t>(log.size() - 1))];
  const std::vector<SoleRaft::Said> said =
      second.hear(name(1), Incarnation{1}, term,
                  append_after(before, {draw_entry(before.index.value + 1, term.value)}, {}));
  expect_that(said.empty() && second.raft().log().slice(Index{1}, SIZE_MAX, SIZE_MAX) == log,
              "a follower replaces committed entries, or acknowledges others");
}

// But if a majority is that far, the node must follow.
void RaftFaultTrials::one_node_cant_use_up_the_terms() {
  const std::vector<Entry> log = draw_log(voters_, 3);
  const Term own = log.back().term;
  SoleRaft first(name(1), Incarnation{1}, log, reached(own.value));
  const Term far{limits::kCounterMax - draw(1'000)};
  for (uint32_t left = 1 + draw(3); left > 0; --left)
    (void)first.hear(name(2), Incarnation{2}, far, Heartbeat{});
  (void)first.hear(name(9), Incarnation{9}, far, Heartbeat{});
  expect_that(first.raft().term() == own, "one member raises the term to the end of its range");
  (void)first.hear(name(3), Incarnation{3}, far, Heartbeat{});
  expect_that(first.raft().term() == far, "a node doesn't follow the term of a majority");
}

}  // namespace patronus::sim
