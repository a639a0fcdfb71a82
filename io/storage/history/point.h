// Measurements of a node's history. A track is what belongs together: the values of the node itself, of
// another node, or of a path. Each of its points has a summary for each column.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::history {

// Which extreme of a column matters besides its mean.
enum class Extreme : uint8_t { kNone, kMin, kMax };
struct Column {
  std::string_view name;  // as in the API
  Extreme extreme = Extreme::kNone;
};

// `pause_ms`: how long the cluster had no leader, as far as this node knows.
inline constexpr std::array kNodeColumns{
    Column{"disk_ms", Extreme::kMax},     Column{"pause_ms", Extreme::kMax},
    Column{"lag_entries", Extreme::kMax}, Column{"requests_per_second", Extreme::kMax},
    Column{"cpu_pct", Extreme::kMax},     Column{"loop_delay_ms", Extreme::kMax},
    Column{"request_ms", Extreme::kMax}};
inline constexpr std::array kPeerColumns{Column{"reachable_pct"}};
inline constexpr std::array kPathColumns{
    Column{"latency_ms", Extreme::kMax}, Column{"jitter_ms", Extreme::kMax},
    Column{"packet_loss_pct", Extreme::kMax}, Column{"score", Extreme::kMin}};
inline constexpr size_t kColumnsMax = 8;

inline constexpr std::string_view kNodeTrack = "node";
inline constexpr std::string_view kPeerTracks = "peer/";  // followed by the node's id
inline constexpr std::string_view kPathTracks = "path/";  // followed by the path's id

struct Summary {
  float min = 0;
  float mean = 0;
  float max = 0;
  uint32_t seconds = 0;  // in which there was a value; 0: there was none

  [[nodiscard]] static Summary of(double value);
  void add(const Summary& other);
  friend bool operator==(const Summary&, const Summary&) = default;
};

struct Point {
  int64_t at = 0;  // Unix time in seconds, at which it begins
  std::vector<Summary> values;

  friend bool operator==(const Point&, const Point&) = default;
};

// The points of a track that one node has measured since the last time.
struct Record {
  std::string track;
  std::vector<Point> points;
};

// Merges the points of each step. Steps begin at multiples of their length, so the same request gives the
// same steps later. The result is in order.
[[nodiscard]] std::vector<Point> summarise(std::span<const Point> points, int64_t step_seconds);

// Points as they are stored; all must begin within 18 hours after the first.
[[nodiscard]] std::string encode_points(std::span<const Point> points);
// nullopt if the bytes are damaged.
[[nodiscard]] std::optional<std::vector<Point>> decode_points(std::string_view bytes);

}  // namespace patronus::history
