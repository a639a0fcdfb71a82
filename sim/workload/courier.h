// A client that writes at one node and, as soon as the write is confirmed, reads at all others, as a browser
// behind a load balancer does. No other client writes its key, so each answer can be checked by itself.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/workload/exchange.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

inline constexpr HostId kCourierHost = 3020;  // the writer; the readers follow
inline constexpr uint32_t kCourierReaders = 3;

class Courier {
 public:
  Courier(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace);
  Courier(const Courier&) = delete;
  Courier& operator=(const Courier&) = delete;

  void start();
  // Starts no new requests.
  void finish() { finishing_ = true; }
  bool idle() const { return !is_busy_; }
  // From now on nothing is wrong with these nodes: the courier works without pauses, and no request may fail.
  void expect_the_best(std::vector<HostId> nodes);
  // Requests may fail again.
  void expect_trouble() { is_fair_ = false; }
  Exchange& exchange(uint32_t number) { return *exchanges_.at(number); }
  uint64_t written() const { return confirmed_; }
  // How long writes took while nothing was wrong.
  const std::vector<Duration>& waits() const { return waits_; }

 private:
  HostId node() { return nodes_[(turn_++ + tape_.choose(2)) % nodes_.size()]; }
  void rest();
  void act();
  void log_in();
  void write();
  void look();
  void read();
  std::string request() const;
  void judge(const std::optional<HttpAnswer>& answer, uint64_t least, bool was_fair);
  // True if the answer shows something about the key. A refusal doesn't; it is a violation if no request may
  // fail.
  bool is_answer(const std::optional<HttpAnswer>& answer, bool was_fair);

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  Trace& trace_;
  std::array<std::unique_ptr<Exchange>, 1 + kCourierReaders> exchanges_;
  bool is_busy_ = false;
  bool finishing_ = false;
  bool is_fair_ = false;
  std::string token_;
  uint64_t asked_ = 0;      // the number written last; it may be stored
  uint64_t confirmed_ = 0;  // the last number that was confirmed; it must be stored
  uint64_t revision_ = 0;   // of the value seen last
  uint32_t reading_ = 0;
  std::vector<HostId> nodes_;
  size_t turn_ = 0;
  std::vector<Duration> waits_;
};

}  // namespace patronus::sim
