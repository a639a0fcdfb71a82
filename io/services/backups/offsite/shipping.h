// Measures how far Litestream is behind. It compares the end of the WAL that Litestream has read (its shadow
// WAL) with the position of each replica in Litestream's metrics. Litestream's error counter isn't usable,
// since it stays 0 while a target is unreachable.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "io/contract/fields.h"

namespace patronus::backup {

// A position in one generation's WAL.
struct LogPosition {
  BODY();
  uint64_t FIELD(index, contract::integer(0));
  uint64_t FIELD(offset, contract::integer(0));
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

struct LitestreamMetrics {
  uint64_t syncs = 0;  // how often Litestream has read the database
  // By name. Contains only replicas that have shipped something since Litestream started.
  std::map<std::string, LogPosition> replicas;
};
// Parses the metrics of a Litestream with one database, in Prometheus' text format. Missing values are 0.
[[nodiscard]] LitestreamMetrics parse_litestream_metrics(std::string_view text);

// The time up to which each target has everything, for one Litestream process.
class Shipping {
 public:
  // Adds an observation; `now_ms` is Unix time. Read the end of the shadow WAL after the metrics.
  void saw(int64_t now_ms, const std::string& generation, const LogPosition& shadow,
           const LitestreamMetrics& metrics);

  // The target has everything up to this time; 0 if unknown.
  int64_t covered_ms(const std::string& target) const;
  std::optional<LogPosition> position(const std::string& target) const;
  const LogPosition& shadow() const { return shadow_; }
  const std::string& generation() const { return generation_; }

 private:
  struct Sample {
    int64_t at_ms = 0;
    LogPosition shadow;
  };
  struct Replica {
    LogPosition position;
    bool is_of_generation = false;  // false if the position is from an earlier generation
    int64_t covered_ms = 0;
  };

  struct Look {
    int64_t at_ms = 0;
    uint64_t syncs = 0;
  };

  void note_look(int64_t now_ms, uint64_t syncs);

  std::string generation_;
  LogPosition shadow_;
  std::deque<Look> looks_;      // at most two, with different counts
  std::deque<Sample> samples_;  // not reached by all targets yet, oldest first
  std::map<std::string, Replica> replicas_;
};

}  // namespace patronus::backup
