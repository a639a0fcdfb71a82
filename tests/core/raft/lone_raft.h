// One Raft instance, "n1". The test plays the other members, which are numbered like their names.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/core/raft/raft_cluster.h"

namespace patronus::test {

class LoneRaft {
 public:
  using Sends = std::vector<Send>;

  // `states` has a letter for each member: v(oter), l(earner), j(oining) or g(oing, that is, leaving).
  // `terms` has the term of each entry of the log. The node has reached the last of them.
  explicit LoneRaft(std::string_view states = "vvv", const std::vector<uint64_t>& terms = {1},
                    const HeartbeatReports& reports = kNoReports)
      : cluster_(states.size(), false, SIZE_MAX, reports) {
    disk().log = log_of(states, terms);
    disk().disk.term = Term{terms.back()};
    cluster_.boot(0);
    for (size_t i = 0; i < states.size(); ++i) cluster_[i].down = true;  // only the test wakes them
  }

  // The first entry is the configuration.
  static std::vector<Entry> log_of(std::string_view states, const std::vector<uint64_t>& terms) {
    Configuration members{{{1, 2}}, {}};
    for (size_t i = 0; i < states.size(); ++i) {
      const auto state = static_cast<MemberState>(1 + std::string_view("vljg").find(states[i]));
      members.members.push_back({RaftCluster::name(i), Incarnation{i + 1}, "", "", state});
    }
    std::vector<Entry> log{
        {Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(members))}};
    for (size_t i = 1; i < terms.size(); ++i)
      log.push_back({Index{i + 1}, Term{terms[i]}, EntryKind::kCommand, {}, Blob("x")});
    return log;
  }

  Raft& operator*() { return cluster_.raft(0); }
  Raft* operator->() { return &cluster_.raft(0); }
  RaftCluster::Member& disk() { return cluster_[0]; }
  void finish_writes() { cluster_.finish_writes(0); }
  Now now() const { return cluster_.now(); }
  // Runs no timer.
  void pass(Duration time) { cluster_.run(time); }

  // These return what the node sends.
  Sends act(const std::function<void(Raft&, RaftOutput&)>& what) { return cluster_.capture(0, what); }
  Sends hear(size_t from, Term term, RaftBody body) {
    return cluster_.tell(0, from - 1, term, std::move(body));
  }
  Sends hear(size_t from, RaftBody body) { return hear(from, (*this)->term(), std::move(body)); }
  Sends acknowledge(size_t from, uint64_t match) {
    return hear(from, AppendResponse{true, Index{match}, {}, {}, {}});
  }
  Sends tick_after(Duration time) {
    pass(time);
    return act([&](Raft& raft, RaftOutput& out) { raft.tick(now(), out); });
  }
  Sends tick_at_deadline() { return tick_after((*this)->deadline() - now().mono); }

  void peer_gone(const NodeId& id) {
    act([&](Raft& raft, RaftOutput& out) { raft.peer_gone(now(), id, false, out); });
  }
  void link_up(size_t peer) {
    act([&](Raft& raft, RaftOutput& out) {
      raft.link_up(now(), RaftCluster::name(peer - 1), Incarnation{peer}, out);
    });
  }

  // All members vote for the node.
  void win() {
    tick_at_deadline();
    const Term term = (*this)->term();
    const size_t size = (*this)->log().configuration().members.size();
    for (size_t i = 2; i <= size; ++i) hear(i, term, PreVoteResponse{term.next(), true});
    for (size_t i = 2; i <= size; ++i) hear(i, term.next(), VoteResponse{true, now().wall});
    EXPECT_TRUE((*this)->is_leader());
  }

 private:
  RaftCluster cluster_;
};

// The body of the only message, which must go to `to`. Throws if there is none, or if it is of another kind.
template <typename Body>
Body only(const LoneRaft::Sends& sends, const NodeId& to) {
  EXPECT_EQ(sends.size(), 1U);
  EXPECT_EQ(sends.at(0).to, to);
  return std::get<Body>(sends.at(0).message.body);
}

// The receivers of the messages of this kind, such as "n2 n3".
template <typename Body>
std::string receivers(const LoneRaft::Sends& sends) {
  std::string ids;
  for (const Send& send : sends) {
    if (std::holds_alternative<Body>(send.message.body)) ids += (ids.empty() ? "" : " ") + send.to;
  }
  return ids;
}

}  // namespace patronus::test
