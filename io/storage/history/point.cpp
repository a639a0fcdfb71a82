#include "io/storage/history/point.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <map>

#include "core/base/assert.h"
#include "core/base/bytes.h"

namespace patronus::history {
namespace {

constexpr size_t kPointsPerBlockMax = 65'536;

// Most stored summaries are of one second, and then one number is enough.
enum class Form : uint8_t { kNone = 1, kSingle = 2, kFull = 3 };

void put(Writer& out, float value) { out.u32(std::bit_cast<uint32_t>(value)); }

float get(Reader& in) {
  const float value = std::bit_cast<float>(in.u32());
  if (!std::isfinite(value)) in.fail();
  return value;
}

void put(Writer& out, const Summary& summary) {
  const bool is_single = summary.seconds == 1 && summary.min == summary.mean && summary.mean == summary.max;
  const Form form = summary.seconds == 0 ? Form::kNone : is_single ? Form::kSingle : Form::kFull;
  out.u8(static_cast<uint8_t>(form));
  if (form == Form::kNone) return;
  put(out, summary.mean);
  if (form == Form::kSingle) return;
  put(out, summary.min);
  put(out, summary.max);
  out.u32(summary.seconds);
}

Summary get_summary(Reader& in) {
  const Form form = in.enumerated<Form>(static_cast<uint8_t>(Form::kFull));
  if (form == Form::kNone) return {};
  const float mean = get(in);
  if (form == Form::kSingle) return {mean, mean, mean, 1};
  const float min = get(in);
  const float max = get(in);
  return {min, mean, max, in.u32()};
}

}  // namespace

Summary Summary::of(double value) {
  const double bound = std::numeric_limits<float>::max();
  const auto number = static_cast<float>(std::isfinite(value) ? std::clamp(value, -bound, bound) : 0);
  return {number, number, number, 1};
}

void Summary::add(const Summary& other) {
  if (other.seconds == 0) return;
  if (seconds == 0) {
    *this = other;
    return;
  }
  const double all = 1.0 * seconds + other.seconds;
  mean = static_cast<float>((1.0 * mean * seconds + 1.0 * other.mean * other.seconds) / all);
  min = std::min(min, other.min);
  max = std::max(max, other.max);
  seconds += other.seconds;
}

std::vector<Point> summarise(std::span<const Point> points, int64_t step_seconds) {
  std::map<int64_t, Point> steps;
  for (const Point& point : points) {
    const int64_t past = point.at % step_seconds;
    Point& step = steps[point.at - past - (past < 0 ? step_seconds : 0)];
    if (step.values.size() < point.values.size()) step.values.resize(point.values.size());
    for (size_t i = 0; i < point.values.size(); ++i) step.values[i].add(point.values[i]);
  }
  std::vector<Point> merged;
  merged.reserve(steps.size());
  for (auto& [at, step] : steps) {
    step.at = at;
    merged.push_back(std::move(step));
  }
  return merged;
}

std::string encode_points(std::span<const Point> points) {
  PATRONUS_ASSERT(!points.empty() && points.size() < kPointsPerBlockMax, "a block has points");
  std::string bytes;
  Writer out(bytes);
  out.i64(points.front().at);
  // Points of an earlier release have fewer columns.
  size_t columns = 0;
  for (const Point& point : points) columns = std::max(columns, point.values.size());
  out.u8(static_cast<uint8_t>(columns));
  out.u32(static_cast<uint32_t>(points.size()));
  for (const Point& point : points) {
    out.u16(static_cast<uint16_t>(point.at - points.front().at));
    for (size_t i = 0; i < columns; ++i) put(out, i < point.values.size() ? point.values[i] : Summary{});
  }
  return bytes;
}

std::optional<std::vector<Point>> decode_points(std::string_view bytes) {
  Reader in(bytes);
  const int64_t first = in.i64();
  const size_t columns = in.u8();
  const bool is_possible = std::abs(first) < int64_t{1} << 40 && columns <= kColumnsMax;
  if (!is_possible) return std::nullopt;
  std::vector<Point> points(in.count(kPointsPerBlockMax, 2 + columns));
  for (Point& point : points) {
    point.at = first + in.u16();
    for (size_t i = 0; i < columns; ++i) point.values.push_back(get_summary(in));
  }
  return in.done() ? std::optional(std::move(points)) : std::nullopt;
}

}  // namespace patronus::history
