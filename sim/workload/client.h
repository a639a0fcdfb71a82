// A typical client: sends HTTP requests to a node, and tries another node after a timeout.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "sim/workload/any_node.h"
#include "sim/workload/history.h"
#include "sim/workload/http_text.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

class Client {
 public:
  // Called for each operation that has ended, for the checkers.
  using Observer = std::function<void(const Op&)>;

  Client(HostId id, const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
         OpHistory& history, uint64_t& next_value, Observer observer);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void start();
  // If the client is idle on an open connection, it reads at once. Used when a new leader has just been
  // elected.
  void read_now();
  // Starts no new operations.
  void finish() { finishing_ = true; }
  bool idle() const { return !current_; }
  // Writes a value through this node and retries until it succeeds. For the end of a run.
  void put_through(HostId node, std::function<void()> done);

  void dialled(ConnId conn);
  void received(ConnId conn, const std::string& bytes);
  void ended(ConnId conn);

 private:
  void think();
  void begin(const Op& op);
  Op draw_op();
  // Makes the operation conditional on the value that this client saw last.
  void guard(Op& op, Guard by) const;
  std::string request_of(const Op& op) const;
  void attempt();
  void give_up_attempt();
  bool may_repeat(const Op& op) const;
  void on_response(const HttpAnswer& response);
  void on_answer(const HttpAnswer& response);
  void saw(const Op& op);
  // Adds a note to the trace.
  void tell(const std::string& text);
  void on_login(const HttpAnswer& response);
  void send();
  void end_op(OpEnd end);

  HostId id_;
  const Profile& profile_;
  Events& events_;
  Track& tape_;
  AnyNode any_node_;
  Network& network_;
  Trace& trace_;
  OpHistory& history_;
  uint64_t& next_value_;
  Observer observer_;

  bool finishing_ = false;
  std::optional<size_t> current_;  // index in the history
  // What this client saw last: a value, its key and its revision. A swap expects it.
  uint64_t last_seen_ = 0;
  uint32_t last_seen_key_ = 0;
  uint64_t last_seen_revision_ = 0;
  uint64_t thought_ = 0;  // numbers the pauses; the timer of an earlier pause does nothing
  uint64_t attempt_ = 0;  // numbers the attempts; timeouts of earlier ones do nothing
  bool maybe_applied_ = false;
  HostId node_ = 0;
  std::optional<HostId> only_node_;
  std::function<void()> when_through_;
  ConnId conn_ = 0;
  ConnId next_conn_ = 1;
  bool connected_ = false;
  std::string input_;
  std::string token_;  // empty: must log in first
  bool logging_in_ = false;
};

}  // namespace patronus::sim
