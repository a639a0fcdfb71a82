// A query about an application's activity, which one node sends to all nodes.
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
  // The Redis server fills the reports for these topics.
  kRedisInfo,
  kRedisList,
  kRedisKill,
  kRedisMonitor,
  kRedisRedirect,     // a client redirects its invalidations to the target
  kRedisEndRedirect,  // the client stops redirecting
  kRedisTargets,      // which targets still receive invalidations
  kRedisCursor,       // the position of a SCAN cursor
  // From protocol::kErrorReports on.
  kErrors,  // of all applications, if the query names none
};

// CLIENT TRACKING with REDIRECT to a client at another node (io/services/redis/redirects.cpp).
struct Redirect {
  static constexpr size_t kTargetsMax = 65'536;

  std::vector<uint64_t> targets = {};  // ids of clients
  // The remaining members are used only by kRedisRedirect.
  std::string first_namespace = {};
  uint32_t databases = 0;        // bit mask of the databases that the target must be allowed to read
  bool invalidates_all = false;  // the client has tracked before, so the target may have missed something

  void serialize(auto& ar) {
    ar(targets, kTargetsMax, 8);
    ar(first_namespace, limits::kNamespaceBytesMax);
    ar(databases);
    ar(invalidates_all);
  }
  friend bool operator==(const Redirect&, const Redirect&) = default;
};

struct Query {
  static constexpr size_t kArgumentsMax = 256;
  static constexpr size_t kArgumentBytesMax = 128;

  Topic topic = Topic::kSummary;
  std::string application = {};
  uint32_t limit = 0;                       // the maximum number of clients, for kClients
  std::vector<std::string> arguments = {};  // filters of CLIENT LIST and KILL, tracked prefixes, or a cursor
  uint64_t client = 0;                      // the id of the client that has sent CLIENT KILL or TRACKING
  Redirect redirect = {};

  [[nodiscard]] bool is_for_redis() const {
    return topic >= Topic::kRedisInfo && topic <= Topic::kRedisCursor;
  }
  [[nodiscard]] bool changes_nodes() const {
    return topic == Topic::kResetSlow || topic == Topic::kRedisKill || topic == Topic::kRedisRedirect;
  }
  void serialize(auto& ar) {
    ar(topic, Topic::kErrors);
    ar(application, limits::kAccountIdBytesMax);
    ar(limit);
    ar(arguments, kArgumentsMax, 4, kArgumentBytesMax);
    ar(client);
    ar(redirect);
  }
  friend bool operator==(const Query&, const Query&) = default;
};

// The responses of all nodes (report.h).
struct Gathered;

}  // namespace patronus::activity
