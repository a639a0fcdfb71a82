// Counts commands: for the node's metrics, and in their application's ledger.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <unordered_map>

#include "io/node/activity/activity.h"
#include "io/node/metrics/metrics.h"
#include "io/services/redis/connection.h"

namespace patronus::redis {

class CommandCounter {
 public:
  CommandCounter(activity::Activity& activity, Metrics& metrics) : activity_(activity), metrics_(metrics) {}

  // The time of the event that is being served.
  void set_time(Now now) { now_ = now; }
  // Counts a finished command. Its reply begins at offset `reply_at` of the output, and is removed if CLIENT
  // REPLY has turned replies off.
  void count(Connection& connection, const Task& task, size_t reply_at, const Cost& cost = {});

 private:
  void note_error(const Connection& connection, const Task& task, std::string_view name,
                  std::string_view reply);
  void note_slow(const Connection& connection, const Task& task, const activity::Served& served);

  activity::Activity& activity_;
  Metrics& metrics_;
  Now now_;
  // Caches pointers into Metrics::redis_commands (successes, failures). The key is the address of the
  // command's name, which is much faster to look up than the text.
  std::unordered_map<const char*, std::array<uint64_t*, 2>> command_counts_;
};

}  // namespace patronus::redis
