// An administrator who creates join tokens, and two machines that use each token at the same time at
// different nodes, and repeat their requests. As many of them are admitted as the token says: none if it is
// for load balancers. Each must get the same result each time.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "sim/workload/any_node.h"
#include "sim/workload/exchange.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

inline constexpr HostId kJoinerHost = 3010;  // the administrator; the two machines follow

class Joiner {
 public:
  Joiner(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace);
  Joiner(const Joiner&) = delete;
  Joiner& operator=(const Joiner&) = delete;

  // 0: the administrator's exchange; 1 and 2: those of the machines.
  Exchange& exchange(size_t n) { return n == 0 ? administrator_ : machines_[n - 1].exchange; }
  void start();
  // Starts no new requests.
  void finish() { finishing_ = true; }
  uint64_t tokens() const { return tokens_; }
  uint64_t joined() const { return joined_; }

 private:
  struct Machine {
    Exchange exchange;
    std::optional<bool> got_in;  // according to the last answer
    uint32_t asks = 0;           // requests left
  };

  void rest();
  void log_in();
  void make_token();
  void join(Machine& machine);
  void judge(Machine& machine, const HttpAnswer& answer);

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  AnyNode any_node_;
  Trace& trace_;
  Exchange administrator_;
  std::array<Machine, 2> machines_;
  bool finishing_ = false;
  std::string session_;         // the administrator's access token
  std::string secret_;          // the join token
  uint32_t nodes_invited_ = 1;  // how many nodes it admits
  uint64_t tokens_ = 0;
  uint64_t joined_ = 0;
};

}  // namespace patronus::sim
