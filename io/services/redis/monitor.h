// Implements MONITOR. A node with monitoring clients polls all nodes for the commands that the application
// has sent since the last poll. Each node buffers these commands in a tap, one for each polling node. A tap
// expires when the polls stop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "io/node/activity/gatherer.h"
#include "io/node/gateway/gateway.h"
#include "io/node/ports.h"
#include "io/services/redis/clients.h"
#include "io/services/redis/counting.h"

namespace patronus::redis {

class Monitoring {
 public:
  Monitoring(Gateway& gateway, Ports& ports, activity::Gatherer& gatherer, Clients& clients,
             CommandCounter& counter)
      : gateway_(gateway), ports_(ports), gatherer_(gatherer), clients_(clients), counter_(counter) {}

  void begin(ConnId conn, Connection& connection, const Task& task);
  void end(ConnId conn, Connection& connection);
  [[nodiscard]] bool has_taps() const { return !taps_.empty(); }
  void tap(const Connection& connection, const Task& task, Words args, int64_t database, Now now);
  void drain_tap(const std::string& application, const NodeId& asker, activity::RedisReport& report, Now now);
  // Call it at the deadline.
  void serve(Now now);
  [[nodiscard]] Instant deadline() const {
    return monitors_.empty() && taps_.empty() ? Instant::never() : next_poll_;
  }
  [[nodiscard]] size_t bytes() const { return tapped_bytes_; }

 private:
  // The monitoring clients of one application.
  struct Monitors {
    std::map<ConnId, uint64_t> all;  // with the number of the first poll that began after its MONITOR
    uint64_t polls = 0;
    bool is_polling = false;
  };
  // An application's commands since a node with monitors has last asked for them.
  struct Tap {
    std::vector<activity::MonitorLine> lines = {};
    size_t bytes = 0;
    bool has_lost_lines = false;
    Instant until = {};
  };

  void show_lines(const Monitors& monitors, const activity::Gathered& all, Now now);

  Gateway& gateway_;
  Ports& ports_;
  activity::Gatherer& gatherer_;
  Clients& clients_;
  CommandCounter& counter_;
  std::map<std::string, Monitors> monitors_;           // by application
  std::map<std::string, std::map<NodeId, Tap>> taps_;  // by application, and by the node that asks
  size_t tapped_bytes_ = 0;
  Instant next_poll_;
};

}  // namespace patronus::redis
