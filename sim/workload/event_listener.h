// An administrator whose page listens to the cluster's events over a WebSocket. It often connects again, to
// another node, and resumes after the last revision. Every audit record must arrive exactly once.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "core/state/tables/tables.h"
#include "sim/workload/any_node.h"
#include "sim/workload/exchange.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"

namespace patronus::sim {

inline constexpr HostId kListenerHost = 3061;

class EventListener {
 public:
  // `tables`: those of the reference state, which has applied all committed entries.
  EventListener(const Profile& profile, Events& events, Tape& tape, Network& network,
                std::function<const Tables&()> tables);
  EventListener(const EventListener&) = delete;
  EventListener& operator=(const EventListener&) = delete;

  Exchange& exchange() { return exchange_; }
  void start();
  // Makes it start nothing new.
  void finish() { finishing_ = true; }
  // The number of records received, and of WebSockets that resumed an earlier one.
  uint64_t received() const { return received_; }
  uint64_t resumed() const { return resumed_; }

 private:
  void rest();
  void log_in();
  void listen();
  void take(const std::string& bytes);
  bool take_frame();
  void take_message(const std::string& text);
  void check(uint64_t revision);

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  AnyNode any_node_;
  std::function<const Tables&()> tables_;
  Exchange exchange_;
  bool finishing_ = false;
  std::string token_;
  std::string input_;  // bytes not decoded yet
  bool is_open_ = false;
  uint64_t seen_ = 0;           // everything up to here has come; 0 before the first revision
  std::set<uint64_t> records_;  // after seen_
  uint64_t received_ = 0;
  uint64_t resumed_ = 0;
};

}  // namespace patronus::sim
