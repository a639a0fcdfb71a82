// Cluster-wide invariants, checked after every step of every node. The checks are incremental, to be cheap:
// the checkers record the committed log as nodes commit it, and compare everything with that.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/state/store.h"
#include "sim/checkers/restore_checker.h"
#include "sim/checkers/twin.h"
#include "sim/workload/history.h"
#include "sim/world/events.h"
#include "sim/world/host.h"

namespace patronus::sim {

class Checkers {
 public:
  // Called once for each committed entry, with its result and the state after it.
  using OnCommit = std::function<void(const Entry&, const Applied&, const Store&)>;

  Checkers(const std::vector<std::unique_ptr<Host>>& hosts, const Events& events,
           const ResponseLimits& responses, OnCommit on_commit = nullptr)
      : hosts_(hosts), events_(events), on_commit_(std::move(on_commit)), twin_(responses), restores_(hosts) {
    reference_.set_response_limits(responses);
  }

  // Call it after each step of a node.
  void after_step(const Host& host);
  // Call it when a client gets an answer.
  void after_answer(const Op& op);
  // Call it once all faults are healed and nothing is under way. Compares complete logs and states, and
  // checks the clients' histories. Returns for how many keys the history was too hard to check.
  uint64_t at_end(const OpHistory& history);

  uint64_t committed() const { return committed_.size(); }
  // The members according to the committed log.
  const Members& members() const { return reference_.members(); }
  const Tables& tables() const { return reference_.tables(); }
  const Store& state() const { return reference_; }
  const Keys& keys() const { return reference_.kv(); }
  // All configurations by which a node may count a quorum: the committed one, and the latest in each node's
  // log.
  std::vector<Configuration> configurations_in_force() const;
  // Call it when a node reports that it was removed.
  void after_removal(const Host& host) const;
  uint64_t leaders() const { return leaders_.size(); }
  // True if a restore replaced the keys at this revision.
  bool was_restored_at(uint64_t revision) const { return restores_.was_restored_at(revision); }
  size_t restores() const { return restores_.count(); }
  // How many leaders were elected by a leadership transfer (cause "transfer").
  uint64_t transfers() const { return transfers_; }
  // How many leaders were elected because the one before was silent or gone.
  uint64_t elections() const { return elections_; }
  // The leader of this term; empty if none was seen.
  NodeId leader_of(Term term) const {
    const auto at = leaders_.find(term);
    return at == leaders_.end() ? NodeId{} : at->second;
  }

 private:
  struct Committed {
    Term term;
    uint64_t content = 0;
    Term in;  // the term in which it was committed, which may be later than its own
  };
  // How a log ends, in the order that decides elections.
  struct LogEnd {
    Term term;
    Index index;
    friend auto operator<=>(const LogEnd&, const LogEnd&) = default;
  };
  struct Seen {
    uint32_t boots = 0;
    Index commit;
    Index applied;
    Term led;
    Index last;              // of the log
    Term voted;              // the last term in which it voted
    LogEnd configuration{};  // the entry of its latest one
  };

  void election_safety(const Host& host, Seen& seen);
  void leader_completeness(const Host& host) const;
  void commits(const Host& host, Seen& seen);
  // The latest configuration in this node's log up to `last`, read from the entries.
  const Configuration& configuration_of(const Host& host, Index last);
  void elected_by_majorities(const Host& host);
  void votes(const Host& host, Seen& seen);
  void durable_on_majority(const Host& host, Index index, Index last_seen);
  void lawful_change(const Configuration& from, const Configuration& to, Index index) const;
  void state_hash(const Host& host, Seen& seen);
  void note_applied(const Entry& entry);
  void exactly_once(const OpHistory& history) const;
  // A read sees every write that was acknowledged to any client before the read began, whatever the key.
  void reads_are_recent(const Op& op);

  const std::vector<std::unique_ptr<Host>>& hosts_;
  const Events& events_;
  OnCommit on_commit_;
  std::map<HostId, Seen> seen_;
  std::map<Term, NodeId> leaders_;
  // The logs with which nodes asked for votes. If a disk was rolled back, there may be several in a term.
  std::map<std::pair<Term, NodeId>, std::vector<LogEnd>> candidates_;
  uint64_t transfers_ = 0;
  uint64_t elections_ = 0;
  ClusterId cluster_;
  std::vector<Committed> committed_;
  std::map<Index, uint64_t> hashes_;
  Store reference_;
  Twin twin_;                                      // of reference_
  std::map<Index, Configuration> configurations_;  // the committed ones
  std::map<HostId, Configuration> latest_;         // the latest in each node's log when it was last checked
  // Of entries that are not committed yet; by index and content.
  std::map<std::pair<Index, uint64_t>, Configuration> read_;
  struct Effect {
    uint64_t times = 0;
    uint64_t revision = 0;
  };
  std::map<uint64_t, Effect> effects_;  // by the value written
  RestoreChecker restores_;
  // The highest revision of an acknowledged write, by the time at which a client knew of it.
  std::map<Instant, uint64_t> acknowledged_;
};

}  // namespace patronus::sim
