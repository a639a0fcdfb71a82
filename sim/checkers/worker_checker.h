// Checks what the workers (sim/workload/workers.h) do by Redis against the committed log.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/store.h"
#include "sim/checkers/consumer_checker.h"

namespace patronus::sim {

// Database 2, which the model doesn't have.
inline constexpr const char* kWorkerSpace = "redis-2";
inline constexpr const char* kWorkerQueue = "queue";
inline constexpr const char* kWorkerCounter = "counter";
inline constexpr const char* kWorkerChannel = "channel";

class WorkerChecker {
 public:
  // These throw a Violation.
  void after_commit(const Entry& entry, const Applied& applied, const Keys& keys);
  // A client was told this by a pop, or after it has raised the counter.
  void popped(const std::string& element);
  void counted(int64_t number);
  // A subscriber has got a message; `before` is empty for its first one.
  void heard(const std::string& before, const std::string& message) const;
  // When no client waits for a reply.
  void at_end() const;

  // A client doesn't know what its command has done.
  void missed_pop() { ++missed_pops_; }
  void missed_count() { ++missed_counts_; }

  // Elements that are in no list, and of which no node has said that it delivered them.
  bool holds_elements() const { return !held_.empty(); }
  ConsumerChecker& consumers() { return consumers_; }
  void report(std::map<std::string, uint64_t>& counts) const;

 private:
  using Ticket = std::pair<uint64_t, uint64_t>;  // with its holder

  void follow_counter(const Keys& keys);
  void follow_unit(const redis::Unit& unit, const redis::UnitResult& result, const Keys& keys);
  void follow_pop(const redis::Waiter& waiter, const std::string& element, const Keys& keys);
  void follow_holder(const RedisHolderOp& op, const Keys& keys);
  // Each element that was pushed is in the list, held, or delivered.
  void account_for_elements(const Keys& keys);

  ConsumerChecker consumers_;
  std::vector<Ticket> waiting_;  // in the order of arrival
  std::map<Ticket, std::string> held_;
  std::set<std::string> listed_;
  std::set<std::string> delivered_;
  std::map<std::string, uint64_t> pops_;  // in the log, by element
  std::map<std::string, uint64_t> receipts_;
  std::vector<std::string> published_;
  std::set<int64_t> counted_;
  int64_t counter_ = 0;
  uint64_t missed_pops_ = 0;
  uint64_t missed_counts_ = 0;
  uint64_t woken_ = 0;
  uint64_t returned_ = 0;
};

}  // namespace patronus::sim
