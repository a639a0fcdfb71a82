#include "io/storage/archive/time_search.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "io/base/time_text.h"

namespace patronus::archive {
namespace {

// How far wall time and lease time may drift apart between two entries, and between two bases.
constexpr int64_t kDriftMs = 1'000;
constexpr int64_t kDriftBetweenBasesMs = 30'000;

// The wall time that `later` should have if the clock was right at `earlier`.
int64_t expected_wall_ms(const Stamp& earlier, const Stamp& later) {
  return earlier.wall_ms + (later.lease_ms - earlier.lease_ms);
}

// Finds the entry for one time. add() must get the entries' stamps in log order.
class TimeSearch {
 public:
  TimeSearch(const BaseName& start, int64_t at_ms)
      : at_ms_(at_ms), index_(start.index), stamp_(start.stamp) {}

  void add(Index index, const Stamp& stamp) {
    if (index <= index_) return;
    const int64_t expected_ms = expected_wall_ms(stamp_, stamp);
    const bool is_correction = stamp.wall_ms < stamp_.wall_ms;
    if (is_correction) corrections_.push_back({index_, stamp.wall_ms, stamp_.wall_ms});
    if (stamp_.wall_ms <= at_ms_ && at_ms_ < (is_correction ? expected_ms : stamp.wall_ms))
      (at_ms_ > expected_ms && stamp.wall_ms > expected_ms + kDriftMs ? jumps_ : passes_)
          .push_back({index_, stamp_.wall_ms, stamp.wall_ms});
    index_ = index;
    stamp_ = stamp;
  }
  // A segment's name has no lease time.
  void add(const SegmentName& name) { add(name.last, {stamp_.lease_ms, name.wall_ms}); }
  // True if the clock has only jumped over the time so far, so later entries may set it back.
  bool is_in_doubt() const { return passes_.empty() && !jumps_.empty(); }

  Result<Index> result() const {
    if (passes_.size() == 1) return passes_.front().after;
    if (passes_.empty() && stamp_.wall_ms <= at_ms_) return index_;
    const std::vector<Span>& spans = passes_.empty() ? jumps_ : passes_;
    if (spans.empty()) return Index{};
    // A jump that nothing has corrected is an outage or a gap.
    const auto overlaps = [&](const Span& span) {
      return span.from_ms < spans.front().to_ms && spans.front().from_ms < span.to_ms;
    };
    if (spans.size() == 1 && std::ranges::none_of(corrections_, overlaps)) return spans.front().after;
    const std::string revisions =
        join(spans, " or ", [](const Span& span) { return std::to_string(span.after.value); });
    return Error::invalid("the cluster's clock was wrong, so the state at " + rfc3339(at_ms_) +
                          " is uncertain; choose another time, or a revision such as " + revisions);
  }

 private:
  // The times between an entry and the next one.
  struct Span {
    Index after;
    int64_t from_ms = 0;
    int64_t to_ms = 0;
  };

  int64_t at_ms_;
  Index index_;
  Stamp stamp_;
  std::vector<Span> passes_;  // spans in which the clock passed the time normally
  std::vector<Span> jumps_;
  std::vector<Span> corrections_;
};

// A segment, or a base that no segment contains.
struct LogStep {
  SegmentName name;
  std::optional<Stamp> of_base = {};
};

Result<std::vector<LogStep>> steps_after(Archive& archive, const std::vector<BaseName>& bases,
                                         const BaseName& start) {
  std::vector<LogStep> steps;
  steps.reserve(bases.size());
  for (const BaseName& base : bases)
    steps.push_back({{base.index, base.index, 0, base.stamp.wall_ms, 0, ""}, base.stamp});
  const std::vector<uint64_t> folders = TRY(archive.log_folders());
  for (const uint64_t folder : folders) {
    if (folder < folder_at(start.stamp)) continue;
    std::vector<SegmentName> names = TRY(archive.segments(folder));
    for (SegmentName& name : names) steps.push_back({std::move(name)});
  }
  std::ranges::sort(steps, {}, &LogStep::name);
  std::vector<LogStep> advancing;
  for (LogStep& step : steps) {
    if (step.name.last > (advancing.empty() ? start.index : advancing.back().name.last))
      advancing.push_back(std::move(step));
  }
  return advancing;
}

}  // namespace

Result<Index> entry_at(Archive& archive, const std::vector<BaseName>& bases, int64_t at_ms) {
  size_t start = 0;
  for (size_t i = 1; i < bases.size(); ++i) {
    const int64_t expected_ms = expected_wall_ms(bases[i - 1].stamp, bases[i].stamp);
    if (std::max(bases[i].stamp.wall_ms, expected_ms) > at_ms) break;
    // After a base whose clock was set back, the search would miss that correction.
    if (expected_ms <= bases[i].stamp.wall_ms + kDriftBetweenBasesMs) start = i;
  }
  const std::vector<LogStep> steps = TRY(steps_after(archive, bases, bases[start]));
  // Whether the time, or a correction of the clock, is within this step.
  const auto matters = [&](size_t i) {
    if (i == steps.size()) return false;
    const int64_t before_ms = i == 0 ? bases[start].stamp.wall_ms : steps[i - 1].name.wall_ms;
    return steps[i].name.wall_ms < before_ms || (before_ms <= at_ms && at_ms < steps[i].name.wall_ms);
  };
  TimeSearch search(bases[start], at_ms);
  for (size_t i = 0; i < steps.size(); ++i) {
    const auto& [name, of_base] = steps[i];
    if (of_base) {
      search.add(name.last, *of_base);
    } else if (search.is_in_doubt() || matters(i) || matters(i + 1)) {
      Result<Segment> segment = archive.load(name);
      if (!segment.ok() && archive.was_unreachable()) return segment.error();
      if (!segment.ok()) segment = Segment{};
      for (const Entry& entry : segment->entries) search.add(entry.index, entry.stamp);
    }
    search.add(name);
  }
  return search.result();
}

}  // namespace patronus::archive
