// A Report is one node's response to a Query (query.h). Reports are sent between nodes, so a change to their
// format needs a new cluster version.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/protocol.h"
#include "core/base/types.h"
#include "io/contract/limits.h"
#include "io/node/activity/limits.h"
#include "io/node/activity/times.h"

namespace patronus::protocol {

// Reports have errors and the split of latencies.
inline constexpr Version kErrorReports = 5;

}  // namespace patronus::protocol

namespace patronus::activity {

enum class Protocol : uint8_t { kHttp = 1, kRedis, kEtcd };
[[nodiscard]] std::string_view protocol_name(Protocol protocol);

// The limit for strings and lists that are bounded only by the size of a report.
inline constexpr size_t kAny = limits::kActivityReportBytesMax;

// A latency histogram: one bucket for each of limits::kLatencyBounds, and one for anything slower.
using Latencies = std::array<uint64_t, limits::kLatencyBounds.size() + 1>;

// An application's counters for one interval of time.
struct Period {
  uint64_t requests = 0;
  uint64_t errors = 0;
  uint64_t work = 0;
  uint64_t hits = 0;
  uint64_t misses = 0;
  uint64_t evictions = 0;
  uint64_t slow = 0;
  uint64_t largest_bytes = 0;
  uint64_t longest_ns = 0;
  uint64_t connections = 0;  // open at the end of the period
  Latencies latencies = {};

  // Adds the counters of the following period on the same node.
  void append(const Period& later);
  // Adds another node's counters for the same period.
  void join(const Period& other);
  // Estimates a latency quantile; `part` is 0.99 for the 99th percentile. nullopt if no request was timed.
  [[nodiscard]] std::optional<double> quantile_ms(double part) const;

  void serialize(auto& ar) {
    for (uint64_t* number : {&requests, &errors, &work, &hits, &misses, &evictions, &slow, &largest_bytes,
                             &longest_ns, &connections})
      ar.short_number(*number);
    for (uint64_t& count : latencies) ar.short_number(count);
  }
};

struct SummaryRow {
  std::string name;  // Ledger::label
  Period recent;

  void serialize(auto& ar) {
    ar(name, kAny);
    ar(recent);
  }
};

// The totals for one command since the node started.
struct CommandCount {
  Protocol protocol = Protocol::kHttp;
  std::string command = {};
  uint64_t calls = 0;
  uint64_t errors = 0;
  uint64_t latency_ns = 0;
  uint64_t hits = 0;
  uint64_t misses = 0;
  uint64_t bytes_in = 0;
  uint64_t bytes_out = 0;

  void add(const CommandCount& other);
  void serialize(auto& ar) {
    ar(protocol, Protocol::kEtcd);
    ar(command, kAny);
    for (uint64_t* number : {&calls, &errors, &latency_ns, &hits, &misses, &bytes_in, &bytes_out})
      ar.short_number(*number);
  }
};

struct KeyCount {
  std::string ns;
  std::string key;  // its first limits::kShownKeyBytes
  uint64_t requests = 0;

  void serialize(auto& ar) {
    ar(ns, kAny);
    ar(key, kAny);
    ar(requests);
  }
};

struct ClientRow {
  uint64_t id = 0;
  Protocol protocol = Protocol::kHttp;
  std::string address;
  std::string name;
  std::string library;
  std::string last_command;
  uint64_t age_ms = 0;
  uint64_t idle_ms = 0;
  uint64_t requests = 0;

  void serialize(auto& ar) {
    ar(id);
    ar(protocol, Protocol::kEtcd);
    for (std::string* text : {&address, &name, &library, &last_command}) ar(*text, kAny);
    for (uint64_t* number : {&age_ms, &idle_ms, &requests}) ar.short_number(*number);
  }
};

struct SourceCount {
  std::string host;
  uint64_t connections = 0;

  void serialize(auto& ar) {
    ar(host, kAny);
    ar(connections);
  }
};

struct SlowEntry {
  uint64_t id = 0;  // increases with time
  int64_t wall_ms = 0;
  Protocol protocol = Protocol::kHttp;
  std::string command = {};
  std::string ns = {};                      // only callers who may read this namespace see the arguments
  std::vector<std::string> arguments = {};  // truncated by shortened()
  std::string address = {};
  std::string client_name = {};
  uint64_t latency_ns = 0;
  uint64_t work = 0;
  uint64_t bytes = 0;

  void serialize(auto& ar) {
    ar(id);
    ar(wall_ms);
    ar(protocol, Protocol::kEtcd);
    for (std::string* text : {&command, &ns, &address, &client_name}) ar(*text, kAny);
    ar(arguments, kAny, 4, kAny);
    for (uint64_t* number : {&latency_ns, &work, &bytes}) ar.short_number(*number);
  }
};

// Who has got an error: a client with a valid token, one with a token that is no longer valid, or somebody
// who only gave the application's name.
enum class Sender : uint8_t { kClient = 1, kOldToken, kStranger };

struct ErrorRow {
  std::string application = {};  // Ledger::label
  Protocol protocol = Protocol::kRedis;
  Sender sender = Sender::kClient;
  std::string command = {};
  std::string code = {};
  std::string reason = {};
  std::string host = {};
  uint64_t count = 0;
  int64_t wall_ms = 0;  // of the last one

  void serialize(auto& ar) {
    ar(protocol, Protocol::kEtcd);
    ar(sender, Sender::kStranger);
    for (std::string* text : {&application, &command, &code, &reason, &host}) ar(*text, kAny);
    ar.short_number(count);
    ar(wall_ms);
  }
};

// Sorts the latest first, but those of strangers after all others, and keeps limits::kErrorsShown.
void keep_latest(std::vector<ErrorRow>& rows);

struct MonitorLine {
  int64_t wall_ms = 0;
  std::string ns;  // only callers who may read this namespace see the line
  std::string text;

  void serialize(auto& ar) {
    ar(wall_ms);
    ar(ns, kAny);
    ar(text, kAny);
  }
};

// One node's data for Redis commands such as INFO, CLIENT LIST and MONITOR.
struct RedisReport {
  uint64_t connected = 0;
  uint64_t blocked = 0;
  uint64_t accepted = 0;  // since the node started
  uint64_t refused = 0;
  uint64_t per_second = 0;  // commands
  uint64_t killed = 0;
  std::string list = {};  // the output of CLIENT LIST, or '>' and the position of a cursor
  std::vector<MonitorLine> lines = {};
  bool has_lost_lines = false;
  uint64_t tracking = 0;  // clients
  uint64_t tracked_keys = 0;
  uint64_t tracked_reads = 0;  // a key counts once for each client
  uint64_t tracked_prefixes = 0;
  std::vector<uint64_t> targets = {};  // the Redirect::targets to which this node sends invalidations

  void serialize(auto& ar) {
    for (uint64_t* number : {&connected, &blocked, &accepted, &refused, &per_second, &killed})
      ar.short_number(*number);
    ar(list, kAny);
    ar(lines, kAny, 16);
    ar(has_lost_lines);
    for (uint64_t* number : {&tracking, &tracked_keys, &tracked_reads, &tracked_prefixes})
      ar.short_number(*number);
    ar(targets, kAny, 8);
  }
};

// Each topic fills only its own members.
struct Report {
  std::vector<SummaryRow> summary = {};
  std::vector<Period> periods = {};     // the current period first, without gaps
  std::vector<uint64_t> all_work = {};  // the work of all applications, in the order of `periods`
  std::vector<CommandCount> commands = {};
  std::vector<KeyCount> keys = {};
  uint64_t connections = 0;
  std::vector<SourceCount> sources = {};
  std::vector<ClientRow> clients = {};
  std::vector<SlowEntry> slow = {};
  RedisReport redis = {};
  // These two stay empty below protocol::kErrorReports.
  std::vector<ErrorRow> errors = {};  // for kRedisInfo, only codes with their counts
  Times recent_times = {};

  void serialize(auto& ar) {
    ar(summary, kAny, 16);
    ar(periods, limits::kActivityPeriods, 16);
    ar(all_work, limits::kActivityPeriods, 8);
    ar(commands, kAny, 8);
    ar(keys, kAny, 16);
    ar(connections);
    ar(sources, limits::kReportedSources, 8);
    ar(clients, limits::kShownClientsMax, 16);
    ar(slow, limits::kSlowKept, 16);
    ar(redis);
    if (!ar.continues(!errors.empty() || recent_times.requests > 0)) return;
    ar(errors, limits::kErrorsShown, 16);
    ar(recent_times);
  }
};

// The reports of all nodes for one query.
struct Gathered {
  std::vector<std::pair<NodeId, Report>> reports = {};  // by the node's id
  std::vector<NodeId> missing = {};
  Duration in_period{};  // how much of the current period had elapsed

  // The command counts of all nodes, summed by protocol and command.
  [[nodiscard]] std::vector<CommandCount> commands() const;
  // The slow log entries of all nodes, newest first, each with its node; at most limits::kSlowShown.
  [[nodiscard]] std::vector<std::pair<const NodeId*, const SlowEntry*>> slow() const;
  // The errors of all nodes, with equal ones added up, and sorted and limited by keep_latest().
  [[nodiscard]] std::vector<ErrorRow> errors() const;
  [[nodiscard]] uint64_t sum(uint64_t RedisReport::* count) const;
};

struct ArgumentLimits {
  size_t count = 0;
  size_t bytes_each = 0;
  size_t bytes = 0;
};
// Truncates a command's arguments as Redis does for its slow log, with markers such as "... (7 more bytes)".
[[nodiscard]] std::vector<std::string> shortened(std::span<const std::string_view> arguments,
                                                 const ArgumentLimits& most);
inline constexpr ArgumentLimits kSlowArguments{31, limits::kShownKeyBytes, limits::kKiB};

}  // namespace patronus::activity
