// The reference model over time. The committed log tells it in which order requests take effect; it computes
// itself what each one does. It keeps its state at every revision, and checks each response against those
// revisions that real time allows.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/model/request.h"
#include "sim/model/state.h"

namespace patronus::sim::model {

// All that the model takes from a committed entry: which request it is, its times, and the choices that the
// manual leaves to the nodes.
struct LogEntry {
  int64_t lease_ms = 0;
  int64_t wall_ms = 0;
  std::string label = {};  // as given to Model::begin(); another one is a write of a client outside the model
  std::string origin = {};  // the same for both entries if a node has forwarded a write twice
  std::string chosen_id = {};
  int64_t chosen_number = 0;
  // How the bytes of the state are counted isn't promised, so the model only checks that these are plausible.
  bool lacked_quota = false;
  int64_t used_bytes = 0;  // afterwards
  // The entry creates the first administrator, with these fields and `chosen_id`.
  std::optional<Json> founder = {};
  // The entry restores the snapshot of this revision.
  int64_t restored = 0;
  std::optional<std::set<std::string>> restored_spaces = {};  // if it replaces only these
  int64_t restore_began_ms = 0;                               // in lease time
  bool has_usernames = true;  // afterwards; the founder gets one only when the cluster raises its version
  bool is_closed = false;     // afterwards; see State
  Usages usage = {};          // afterwards; if it is empty, nothing of it is checked
  // What the shared histories would take if the entry had dropped nothing, also those that the model doesn't
  // know.
  int64_t desired_history_bytes = 0;
  // At most so many keys were evicted from each namespace.
  std::map<std::string, int64_t> evicted = {};
  // The locks of a lease that ends in a long write take room until a step has removed them.
  std::map<std::string, int64_t> ended_lock_bytes = {};
  int64_t script_ms = 0;  // see Execution, also for the next two
  std::string creator = {};
  Json planned = {};
  std::string added_application = {};     // with the token `chosen_id`
  std::set<std::string> halfway = {};     // namespaces of large requests that are not complete afterwards
  std::set<std::string> held = {};        // see Execution
  std::set<int64_t> overdue_leases = {};  // their time is over, but they lived when the entry's request began
  // By lease: keys of cleared namespaces, which nobody sees but which its end must still remove.
  std::map<int64_t, int64_t> cleared_lease_keys = {};
  bool follows_long_write = false;  // one was under way before it
};

// One attempt of a request.
struct Call {
  Request request;
  Credential credential;
  int64_t began = 0;  // the latest revision when it was sent
  int64_t began_ms = 0;
  int64_t revision = 0;  // of its entry; 0: it has none
  Response expected = {};
  bool has_ended = false;  // the client has learnt the result
};

// True unless a viewer may send it.
bool writes(const Request& request);
// True also for a script, whatever it does.
bool may_be_logged(const Request& request);
// The actions that the model has, except those of Redis.
std::vector<std::string> modelled_actions();

class Model {
 public:
  explicit Model(const Rules& rules);

  // Times are milliseconds of the simulation. Where the product differs from the model, these throw a
  // Violation.
  std::shared_ptr<Call> begin(const std::string& label, Request request, Credential credential,
                              int64_t now_ms);
  void commit(const LogEntry& entry, int64_t now_ms);
  void check(Call& call, const Response& response, int64_t now_ms) const;
  // A node has said that the call had no effect.
  static void check_not_done(Call& call);
  // For streams. `status` is 401 or 403, or 0 if the caller was admitted.
  void check_admission(const Call& call, int status, int64_t now_ms) const;
  // streams.cpp: the stream has sent these events, and says that they are all after one revision and up to
  // another.
  void check_events(const Request& watch, List events, int64_t after, int64_t last) const;
  // The stream has gone on to this revision, so its caller must have had the right shortly before.
  void check_still_admitted(Call call, int64_t reached, int64_t now_ms) const;
  // The stream says that changes after this revision are no longer known.
  void check_compacted(const Request& watch, int64_t after) const;
  List expected_events(const Request& watch, int64_t after, int64_t last) const;

  // False while a call with this label may still get into the log.
  bool is_free(const std::string& label) const;
  int64_t revision() const { return std::ssize(moments_) - 1; }
  const State& state() const { return *moments_.back().state; }
  const History& history() const { return history_; }
  // The namespaces in which a large request is under way.
  const std::set<std::string>& halfway() const { return halfway_; }
  const std::string& founder() const { return founder_; }
  int64_t wall_ms(int64_t now_ms) const { return now_ms + wall_offset_ms_; }
  bool permits_now(const Request& request, const Credential& credential) const;
  const Rules& rules() const { return rules_; }

 private:
  struct Moment {
    std::shared_ptr<const State> state;
    int64_t lease_ms = 0;
    int64_t wall_ms = 0;
    int64_t committed_ms = 0;
    int64_t used_bytes = 0;
    bool is_known = false;  // its entry is a request of the model
    bool is_halfway = false;
  };
  // What a repeated request with an Idempotency-Key gets.
  struct Stored {
    Request request;
    Response response;
    int64_t revision = 0;
  };

  const Moment& at(int64_t revision) const { return moments_.at(static_cast<size_t>(revision)); }
  void execute(Call& call, const LogEntry& entry, Execution& run, int64_t now_ms);
  std::optional<Response> stored_for(const Call& call) const;
  void check_quota(const Call& call, const LogEntry& entry, const State& before, const State& after) const;
  // restores.cpp
  void restore(const LogEntry& entry, Execution& run) const;
  void restore_application(const LogEntry& entry, Execution& run) const;
  // The oldest revision by which a node may judge the call's credential.
  int64_t oldest_known(const Call& call) const;
  // The oldest revision that the call's max_staleness allows.
  int64_t oldest_in_bound(const Call& call) const;
  // The bounds of the wall time by which a node may judge the call.
  int64_t earliest_wall_ms(const Call& call) const;
  int64_t latest_wall_ms(int64_t now_ms) const;
  // The statuses with which a node may refuse the caller; 0: it may admit the caller.
  std::set<int> admissions(const Call& call, int64_t now_ms) const;
  bool fits_since(int64_t first, const Response& expected, const Response& response) const;
  // nullopt if the call would change the state of this revision.
  std::optional<Response> read_at(int64_t revision, const Call& call, int64_t now_ms,
                                  int64_t node_wall_ms) const;
  bool was_restored_between(int64_t after, int64_t last) const;
  bool may_lack_quota(const Call& call, int64_t first) const;
  // budgets.cpp: what the nodes evict by themselves from namespaces that are beyond their quota.
  static void evict_excess(const LogEntry& entry, Execution& run);
  // Evicts for the write that has led from `before` to the present state. False if it doesn't fit.
  static bool make_room(const LogEntry& entry, Execution& run, const State& before, bool is_cluster_full);
  void mark_losses(Execution& run) const;
  // True if the request's namespace may lack a value that was replaced after this revision.
  bool may_lack_values(const Request& request, int64_t after) const;
  void take_usage(const LogEntry& entry, State& next) const;

  Rules rules_;
  std::vector<Moment> moments_;  // by revision
  History history_;
  std::set<int64_t> restores_;
  std::map<std::string, std::shared_ptr<Call>> calls_;  // by label
  std::set<std::string> origins_;
  std::map<std::string, Stored> stored_;  // by principal and Idempotency-Key
  std::string founder_;
  int64_t last_restored_ = 0;  // the snapshot's revision
  std::set<std::string> halfway_;
  int64_t wall_offset_ms_ = 0;
};

}  // namespace patronus::sim::model
