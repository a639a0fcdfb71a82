// Checks what the workers (sim/workload/workers.h) do with their stream and its consumer group against the
// committed log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "core/state/kv/keys.h"
#include "core/state/redis/redis_ops.h"
#include "core/state/unit_result.h"
#include "sim/model/json.h"

namespace patronus::sim {

inline constexpr const char* kWorkerStream = "stream";
inline constexpr const char* kWorkerGroup = "group";

// The ids in a reply to XREADGROUP for one stream.
[[nodiscard]] std::vector<std::string> delivered_ids(const model::Json& reply);

class ConsumerChecker {
 public:
  // These throw a Violation. follow_unit() returns false if the command is none for the stream.
  bool follow_unit(const redis::Unit& unit, const redis::UnitResult& result, const Keys& keys);
  void after_commit(const Keys& keys);
  // A client has got this entry.
  void received(const std::string& consumer, const std::string& id);

  void report(std::map<std::string, uint64_t>& counts) const;

 private:
  void follow_read(const redis::Unit& unit, const std::string& consumer, const model::Json& reply,
                   const Keys& keys);

  std::deque<std::string> undelivered_;
  // By id, the consumer.
  std::map<std::string, std::string> pending_;
  std::map<std::string, std::string> unreceived_;
  std::vector<redis::Waiter> waiting_;  // in the order of arrival
  bool has_changed_ = false;            // in this entry
  uint64_t delivered_ = 0;
  uint64_t woken_ = 0;
};

}  // namespace patronus::sim
