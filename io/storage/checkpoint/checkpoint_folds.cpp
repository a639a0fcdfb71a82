#include "io/storage/checkpoint/checkpoint_folds.h"

#include <algorithm>

#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "io/storage/limits.h"

namespace patronus {

void LiveBytes::appended(std::string_view key, uint64_t bytes) {
  const uint32_t mark = crc32c(key);
  const auto [from, to] = std::equal_range(marks_.begin(), marks_.end(), mark);
  since_mark_ += bytes;
  marks_.insert(marks_.erase(from, to), since_mark_ / distance_, mark);
  since_mark_ %= distance_;
  while (marks_.size() > limits::kLiveMarksMax) {
    for (size_t i = 0; i < marks_.size() / 2; ++i) marks_[i] = marks_[2 * i + 1];
    marks_.resize(marks_.size() / 2);
    distance_ *= 2;
  }
}

void LiveBytes::encode(Writer& out) const {
  out.u64(distance_);
  out.u64(since_mark_);
  out.u32(static_cast<uint32_t>(marks_.size()));
  for (const uint32_t mark : marks_) out.u32(mark);
}

LiveBytes LiveBytes::decode(Reader& in) {
  LiveBytes live;
  live.distance_ = in.u64();
  live.since_mark_ = in.u64();
  live.marks_.resize(in.count(UINT32_MAX, sizeof(uint32_t)));
  for (uint32_t& mark : live.marks_) mark = in.u32();
  if (live.since_mark_ >= live.distance_ || !std::is_sorted(live.marks_.begin(), live.marks_.end()))
    in.fail();
  return live;
}

uint64_t RunSet::bytes() const {
  uint64_t sum = 0;
  for (const SortedRun& run : runs) sum += run.bytes();
  return sum;
}

std::optional<size_t> RunSet::first_to_fold(bool is_short_of_room) const {
  if (runs.size() < 2) return std::nullopt;
  // The next checkpoint may add all rows once more, and the file must stay below three times their size.
  const uint64_t needed = live.estimate();
  const uint64_t waste = is_short_of_room ? needed / 4 : needed * 2 / 3;
  uint64_t later = bytes();
  if (later > needed + waste + limits::kRunWasteBytesMin) return 0;
  if (runs.size() <= (is_short_of_room ? limits::kRunsUnfoldedShortMax : limits::kRunsUnfoldedMax))
    return std::nullopt;
  // Leave a run unmerged only if it is larger than all later runs together. So few runs remain, and large
  // runs are rarely rewritten.
  for (size_t first = 0; first < runs.size(); ++first) {
    later -= runs[first].bytes();
    if (runs[first].bytes() <= later) return first;
  }
  return std::nullopt;
}

Fold::Fold(RunBlocks& blocks, const std::vector<SortedRun>& runs, size_t first, uint64_t id)
    : first_(first),
      merge_(blocks, std::vector(runs.begin() + static_cast<ptrdiff_t>(first), runs.end())),
      output_(id) {}

void Fold::step(RunBlocks& blocks, std::vector<SortedRun>& runs) {
  merge_.forget_blocks();
  for (uint64_t bytes = 0; bytes < limits::kRunStepBytes && !merge_.is_done();
       bytes += merge_.advance(blocks)) {
    const std::optional<std::string_view> value = merge_.value(blocks);
    // A deletion is needed as long as an older run may have the row.
    if (value || (first_ > 0 && !MUTANT(kFoldDropsDeletions))) (void)output_.add(blocks, merge_.key(), value);
  }
  output_.flush(blocks);
  for (const SortedRun& rest : merge_.rest()) {
    const auto run = std::ranges::find(runs, rest.id, &SortedRun::id);
    if (run == runs.end()) continue;
    blocks.erase_before(*run, rest);
    *run = rest;
  }
  std::erase_if(runs, [&](const SortedRun& run) { return run.bytes() == 0 || run.id == output_.run().id; });
  if (output_.run().bytes() > 0) runs.insert(runs.begin() + static_cast<ptrdiff_t>(first_), output_.run());
}

}  // namespace patronus
