// Several Raft instances connected by lists. Messages arrive at once and in order, and writes finish at once,
// unless a test holds them. The test controls the time.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/raft/invariants.h"
#include "core/raft/raft.h"

namespace patronus::test {

using namespace std::chrono_literals;

struct Send {
  NodeId to;
  RaftMessage message;
  PersistId after;
};
// What one step of a Raft instance requests.
struct Output final : RaftOutput {
  void persist(Persist&& write) override { writes.push_back(std::move(write)); }
  void send(const NodeId& to, RaftMessage&& message, PersistId after) override {
    sends.push_back({to, std::move(message), after});
  }
  void notice(RaftNotice, std::string) override {}

  std::vector<Persist> writes;
  std::vector<Send> sends;
};

// For tests in which the nodes have nothing to report.
struct NoReports final : HeartbeatReports {
  Blob for_members(const Raft&, Now) const override { return Blob(); }
  Blob for_leader(const Raft&) const override { return Blob(); }
};
inline const NoReports kNoReports;

class RaftCluster {
 public:
  static constexpr Duration kTimeout = 500ms;

  struct Member {
    NodeId id;
    std::unique_ptr<Raft> raft;
    Invariants invariants;
    HardState disk;  // the result of the finished writes
    std::vector<Entry> log;
    std::deque<Persist> writes;  // not finished yet
    std::deque<Send> gated;
    // Index of the checkpoint store. Only the log after it is needed.
    Index checkpoint_store;
    int64_t wall_ahead_ms = 0;  // error of the wall clock
    bool hold_writes = false;
    bool down = false;
  };

  // The first `founders` instances form the cluster. The others are empty.
  explicit RaftCluster(size_t size, bool same_seeds = false, size_t founders = SIZE_MAX,
                       const HeartbeatReports& reports = kNoReports)
      : same_seeds_(same_seeds), reports_(reports) {
    founders = std::min(founders, size);
    Configuration first;
    first.cluster_id.words = {1, 2};
    for (size_t i = 0; i < founders; ++i)
      first.members.push_back({name(i), Incarnation{i + 1}, "", "", MemberState::kVoter});
    const Entry founding{Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(first))};
    for (size_t i = 0; i < size; ++i) {
      Member member;
      member.id = name(i);
      if (i < founders) {
        member.disk.term = Term{1};
        member.disk.cluster_id = first.cluster_id;
        member.log = {founding};
      }
      members_.push_back(std::move(member));
    }
    for (size_t i = 0; i < size; ++i) boot(i);
  }

  static NodeId name(size_t i) { return "n" + std::to_string(i + 1); }
  Member& operator[](size_t i) { return members_[i]; }
  Raft& raft(size_t i) { return *members_[i].raft; }
  Now now() const { return {now_, WallTime{now_.ns / 1'000'000}}; }
  // The time that this member's own clocks show.
  Now now(size_t i) const { return {now_, WallTime{now().wall.unix_ms + members_[i].wall_ahead_ms}}; }

  // Starts or restarts a member from its disk. Unfinished writes are lost.
  void boot(size_t i) {
    Member& member = members_[i];
    RaftOptions boot;
    boot.id = member.id;
    boot.incarnation = Incarnation{i + 1};
    boot.election_timeout = kTimeout;
    boot.heartbeat_interval = 100ms;
    boot.seed = same_seeds_ ? 7 : 100 + i;
    boot.hard = member.disk;
    boot.entries = member.log;
    Base base;
    for (Index at = Index{1}; at <= member.checkpoint_store; at = at.next())
      advance(base, member.log[at.value - 1]);
    boot.entries.erase(boot.entries.begin(),
                       boot.entries.begin() + static_cast<std::ptrdiff_t>(member.checkpoint_store.value));
    member.writes.clear();
    member.gated.clear();
    member.down = false;
    member.raft = std::make_unique<Raft>(boot, base, now(i), reports_);
    member.invariants = Invariants{};
    Output effects;
    member.raft->start(Blob(), effects);
    take(i, std::move(effects));
    deliver();
  }

  // Lets an empty member bootstrap a cluster of its own.
  void bootstrap(size_t i) {
    Configuration alone;
    alone.cluster_id.words = {3, 4};
    alone.members.push_back({name(i), Incarnation{i + 1}, "", "", MemberState::kVoter});
    Output effects;
    raft(i).bootstrap(now(i), alone, effects);
    take(i, std::move(effects));
    deliver();
  }

  // Decides whether a message is delivered. Arguments: from, to, message.
  std::function<bool(size_t, size_t, const RaftMessage&)> passes = [](size_t, size_t, const RaftMessage&) {
    return true;
  };
  void cut(size_t a, size_t b) {
    cut_.insert({a, b});
    cut_.insert({b, a});
  }
  void cut_one_way(size_t from, size_t to) { cut_.insert({from, to}); }
  void heal() { cut_.clear(); }

  // Lets time pass, from one deadline to the next.
  void run(Duration time) {
    const Instant end = now_ + time;
    while (true) {
      Instant next = end;
      for (Member& member : members_) {
        if (!member.down) next = std::min(next, std::max(now_, member.raft->deadline()));
      }
      now_ = next;
      // All members whose deadline has come act before any of them receives a message, as on real machines.
      bool any = false;
      for (size_t i = 0; i < members_.size(); ++i) {
        if (members_[i].down || members_[i].raft->deadline() > now_) continue;
        any = true;
        step(i, [&](Raft& raft, RaftOutput& out) { raft.tick(now(i), out); });
      }
      deliver();
      if (!any || now_ >= end) return;
    }
  }

  void step(size_t i, const std::function<void(Raft&, RaftOutput&)>& what) {
    Output effects;
    what(*members_[i].raft, effects);
    take(i, std::move(effects));
    members_[i].invariants.check(*members_[i].raft);
  }

  bool propose(size_t i, std::string payload, bool corrects_time = false) {
    Proposed proposed = Proposed::kNotLeader;
    step(i, [&](Raft& raft, RaftOutput& out) {
      proposed = raft.propose(now(i), EntryKind::kCommand, Blob(std::move(payload)), out, corrects_time);
    });
    deliver();
    return proposed == Proposed::kAccepted;
  }

  bool change(size_t i, const Configuration& next) {
    bool done = false;
    step(i, [&](Raft& raft, RaftOutput& out) { done = raft.change_configuration(now(i), next, out); });
    deliver();
    return done;
  }
  // The leader's latest configuration, but with member `i` in this state. Adds the member if it isn't there.
  Configuration with(size_t leader, size_t i, MemberState state) {
    Configuration next = raft(leader).log().configuration();
    if (next.find(name(i)) == nullptr) {
      next.members.push_back({name(i), Incarnation{i + 1}, "", "", state});
      std::sort(next.members.begin(), next.members.end(),
                [](const patronus::Member& a, const patronus::Member& b) { return a.id < b.id; });
    }
    for (auto& member : next.members) {
      if (member.id == name(i)) member.state = state;
    }
    return next;
  }

  // Delivers a message to member `to` as if `from` had sent it. Returns the answers instead of sending them.
  std::vector<Send> tell(size_t to, size_t from, Term term, RaftBody body) {
    return capture(to, [&](Raft& raft, RaftOutput& out) {
      RaftMessage message{raft.hard_state().cluster_id, term, std::move(body)};
      raft.receive(now(to), name(from), Incarnation{from + 1}, std::move(message), out);
    });
  }

  // Like step(), but returns the member's messages instead of sending them.
  std::vector<Send> capture(size_t i, const std::function<void(Raft&, RaftOutput&)>& what) {
    Output effects;
    what(raft(i), effects);
    persist_only(i, std::move(effects.writes));
    return std::move(effects.sends);
  }

  void finish_writes(size_t i) {
    Member& member = members_[i];
    while (!member.writes.empty()) finish_write(i);
    deliver();
  }

  // The leader of the latest term; SIZE_MAX if there is none.
  size_t leader() const {
    size_t found = SIZE_MAX;
    for (size_t i = 0; i < members_.size(); ++i) {
      const Member& member = members_[i];
      if (member.down || !member.raft->is_leader()) continue;
      if (found == SIZE_MAX || member.raft->term() > members_[found].raft->term()) found = i;
    }
    return found;
  }

  void deliver() {
    while (!wire_.empty()) {
      auto [from, to, message] = std::move(wire_.front());
      wire_.pop_front();
      if (members_[to].down || cut_.contains({from, to}) || !passes(from, to, message)) continue;
      step(to, [&](Raft& raft, RaftOutput& out) {
        raft.receive(now(to), name(from), Incarnation{from + 1}, std::move(message), out);
      });
    }
  }

 private:
  struct OnWire {
    size_t from;
    size_t to;
    RaftMessage message;
  };

  void take(size_t i, Output&& effects) {
    Member& member = members_[i];
    for (Persist& write : effects.writes) member.writes.push_back(std::move(write));
    for (Send& send : effects.sends) {
      const bool waits = !member.writes.empty() && send.after >= member.writes.front().id;
      if (waits) {
        member.gated.push_back(std::move(send));
      } else {
        put_on_wire(i, std::move(send));
      }
    }
    while (!member.hold_writes && !member.writes.empty()) finish_write(i);
  }

  void persist_only(size_t i, std::vector<Persist>&& writes) {
    for (Persist& write : writes) members_[i].writes.push_back(std::move(write));
    while (!members_[i].hold_writes && !members_[i].writes.empty()) finish_write(i);
  }

  void finish_write(size_t i) {
    Member& member = members_[i];
    const Persist persist = std::move(member.writes.front());
    member.writes.pop_front();
    if (persist.hard) member.disk = *persist.hard;
    for (const Entry& entry : persist.entries) {
      member.log.resize(entry.index.value - 1);
      member.log.push_back(entry);
    }
    for (size_t n = member.gated.size(); n > 0; --n) {
      Send send = std::move(member.gated.front());
      member.gated.pop_front();
      if (send.after <= persist.id) {
        put_on_wire(i, std::move(send));
      } else {
        member.gated.push_back(std::move(send));
      }
    }
    Output effects;
    member.raft->persisted(now(i), persist.id, effects);
    take(i, std::move(effects));
  }

  void put_on_wire(size_t from, Send&& send) {
    const size_t to = static_cast<size_t>(std::stoul(send.to.substr(1))) - 1;
    wire_.push_back({from, to, std::move(send.message)});
  }

  bool same_seeds_;
  const HeartbeatReports& reports_;
  Instant now_{1'000'000'000};
  std::deque<Member> members_;
  std::deque<OnWire> wire_;
  std::set<std::pair<size_t, size_t>> cut_;
};

}  // namespace patronus::test
