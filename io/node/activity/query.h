// A question about an application, which one node asks all nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/limits.h"

namespace patronus::activity {

enum class Topic : uint8_t {
  kSummary = 1,  // of all applications
  kHistory,
  kClients,
  kSlow,
  kResetSlow,  // of Redis commands
  // The Redis server completes these.
  kRedisInfo,
  kRedisList,
  kRedisKill,
  kRedisMonitor,
};

struct Query {
  static constexpr size_t kArgumentsMax = 256;
  static constexpr size_t kArgumentBytesMax = 128;

  Topic topic = Topic::kSummary;
  std::string application = {};
  uint32_t limit = 0;                       // of kClients
  std::vector<std::string> arguments = {};  // the filters of CLIENT LIST and CLIENT KILL
  uint64_t client = 0;                      // the id of the client that has sent CLIENT KILL

  [[nodiscard]] bool changes_nodes() const {
    return topic == Topic::kResetSlow || topic == Topic::kRedisKill;
  }
  void serialize(auto& ar) {
    ar(topic, Topic::kRedisMonitor);
    ar(application, limits::kAccountIdBytesMax);
    ar(limit);
    ar(arguments, kArgumentsMax, 4, kArgumentBytesMax);
    ar(client);
  }
  friend bool operator==(const Query&, const Query&) = default;
};

// The responses of all nodes (report.h).
struct Gathered;

}  // namespace patronus::activity
