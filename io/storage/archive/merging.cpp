#include "io/storage/archive/merging.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include "core/base/archive.h"
#include "core/base/mutant.h"

namespace patronus::archive {
namespace {

// A step merges kFoldersOfStep folders, and lists kFoldersOfMerged more, since a merged segment is stored in
// the folder of its last entry.
constexpr size_t kFoldersOfStep = 24;
constexpr size_t kFoldersOfMerged = 8;
// A segment larger than 1/16 of MergeRules::bytes_max is not worth merging.
constexpr size_t kLargeSegmentShare = 16;

using Names = std::vector<SegmentName>;

bool is_within(const SegmentName& original, const SegmentName& merged) {
  return original.first >= merged.first &&
         (MUTANT(kRemoveOverlapped) ? original.first.prev() : original.last) <= merged.last;
}

// `originals` are in ascending order.
bool have_all_entries_of(const Names& originals, const SegmentName& merged) {
  Index reached = merged.first.prev();
  for (const SegmentName& segment : originals) {
    if (segment.first <= reached.next()) reached = std::max(reached, segment.last);
  }
  return reached >= merged.last;
}

// Appends the entries that `whole` lacks. False if `next` doesn't continue it.
bool extend(Segment& whole, Segment&& next) {
  const Entry& end = whole.entries.back();
  const size_t shared = end.index.value - next.before.index.value;
  const bool agrees = shared > 0
                          ? next.entries.at(shared - 1).term == end.term &&
                                next.entries.at(shared - 1).stamp.wall_ms == end.stamp.wall_ms
                          : next.before.term == end.term && (!next.before.state_hash || !whole.state_hash ||
                                                             next.before.state_hash == whole.state_hash);
  if (!agrees) return false;
  for (size_t i = shared; i < next.entries.size(); ++i) whole.entries.push_back(std::move(next.entries[i]));
  whole.state_hash = next.state_hash;
  return true;
}

class MergeStep {
 public:
  MergeStep(Archive& archive, const Merge& step)
      : archive_(archive), now_(step.now), rules_(step.rules), result_{.wait = step.rules.span} {}

  Result<Merged> run(uint64_t first_folder) {
    TRY(list(first_folder));
    for (const auto& [merged, originals] : covered_) {
      const Result<> done = remove_originals(merged, originals);
      if (!result_.refusal.empty()) return result_;
      TRY(done);
    }
    bool is_due = false;
    for (std::span<const SegmentName> rest = loose_; !rest.empty() && is_in_step(rest.front());) {
      const Duration age = age_of(rest.front());
      is_due = is_due || age >= rules_.span;
      if (!is_due || age < rules_.settled) {
        note_pending(rest.front(), rules_.span - age);
        break;
      }
      rest = rest.subspan(TRY(merge_first(rest.first(group_size(rest)))));
    }
    return result_;
  }

 private:
  bool is_in_step(const SegmentName& segment) const {
    return segment.folder < result_.next_folder.value_or(UINT64_MAX);
  }

  // Lease time sets a lower bound, in case the wall clock was set back.
  Duration age_of(const SegmentName& segment) const {
    const Duration by_wall = std::chrono::milliseconds(now_.wall_ms - segment.wall_ms);
    return segment.folder + kFoldersOfMerged < folder_at(now_) ? std::max(by_wall, rules_.span) : by_wall;
  }

  void note_pending(const SegmentName& first, Duration wait) {
    result_.pending_folder = std::min(first.folder, result_.pending_folder.value_or(first.folder));
    result_.wait = std::min(result_.wait, wait);
  }

  Result<> list(uint64_t first_folder) {
    // Earlier segments are about to be pruned, or have a secret that is retired.
    const std::vector<BaseName> bases = TRY(archive_.bases());
    const auto base =
        std::ranges::find_if(bases, [&](const BaseName& name) { return archive_.has_key(name.secret); });
    if (base == bases.end()) return {};
    std::vector<uint64_t> folders = TRY(archive_.log_folders());
    std::erase_if(folders,
                  [&](uint64_t folder) { return folder < std::max(first_folder, folder_at(base->stamp)); });
    if (folders.size() > kFoldersOfStep + kFoldersOfMerged) {
      folders.resize(kFoldersOfStep + kFoldersOfMerged);
      result_.next_folder = folders[kFoldersOfStep];
    } else if (!folders.empty()) {
      result_.pending_folder = folders.back();
    }
    Names merged;
    Names originals;
    for (const uint64_t folder : folders) {
      Names listed = TRY(archive_.segments(folder));
      for (SegmentName& segment : listed)
        (segment.merged_ms() ? merged : originals).push_back(std::move(segment));
    }
    std::ranges::sort(originals);
    for (SegmentName& segment : originals) {
      const auto in =
          std::ranges::find_if(merged, [&](const SegmentName& all) { return is_within(segment, all); });
      if (in == merged.end() && segment.last > base->index)
        loose_.push_back(std::move(segment));
      else if (in != merged.end() && is_in_step(segment))
        covered_[*in].push_back(std::move(segment));
    }
    return {};
  }

  Result<> remove(const SegmentName& name) {
    Result<> removed = archive_.remove(name.path());
    if (removed.is(ErrorKind::kDenied)) result_.refusal = removed.message();
    result_.has_removed = result_.has_removed || removed.ok();
    return removed;
  }

  // Verify the merged segment before removing its originals: its writer may have died before reading it back.
  Result<> remove_originals(const SegmentName& merged, const Names& originals) {
    const Duration left =
        rules_.originals_kept - std::chrono::milliseconds(now_.lease_ms - *merged.merged_ms());
    if (left > Duration{} && !MUTANT(kRemoveOriginalsAtOnce)) {
      note_pending(originals.front(), left);
      return {};
    }
    const Result<Segment> loaded = archive_.load(merged);
    if (archive_.was_unreachable()) return loaded.error();
    if (!loaded.ok() && !MUTANT(kTrustMergedSegment)) {
      if (!loaded.is(ErrorKind::kCorrupt) || !have_all_entries_of(originals, merged)) return {};
      note_pending(originals.front(), {});
      return remove(merged);
    }
    // Remove the newest first, so that a search for the first segment after some time never lands in the
    // middle of the merged range.
    for (const SegmentName& segment : std::views::reverse(originals)) {
      const uint64_t last = segment.last.value - merged.first.value;
      const bool is_foreign = loaded.ok() && last < loaded->entries.size() &&
                              loaded->entries[last].stamp.wall_ms != segment.wall_ms;
      if (!is_foreign) TRY(remove(segment));
    }
    return {};
  }

  // How many of the leading segments fit into one merged segment; at least 1.
  size_t group_size(std::span<const SegmentName> all) const {
    const SegmentName& first = all.front();
    Index reached = first.first;
    uint64_t bytes = 0;
    size_t count = 0;
    for (const SegmentName& segment : all) {
      bytes += segment.bytes;
      const bool fits = bytes <= rules_.bytes_max && segment.bytes <= rules_.bytes_max / kLargeSegmentShare &&
                        segment.last.value - first.first.value < limits::kArchiveSegmentEntries &&
                        segment.folder < first.folder + kFoldersOfMerged &&
                        segment.wall_ms - first.wall_ms <= in_ms(rules_.span);
      if (!fits || segment.first > reached.next() || age_of(segment) < rules_.settled) break;
      reached = std::max(reached, segment.last);
      ++count;
    }
    return std::max<size_t>(count, 1);
  }

  // Merges the group up to the first segment that is damaged or uses another secret, since each period must
  // stay restorable with the secret of that period. Returns how many segments the caller can skip.
  Result<size_t> merge_first(std::span<const SegmentName> group) {
    if (group.size() < 2) return size_t{1};
    std::vector<std::string> paths;
    for (const SegmentName& segment : group) paths.push_back(segment.path());
    archive_.expect(std::move(paths));
    std::optional<Segment> whole;
    std::string secret;
    size_t count = 0;
    for (; count < group.size(); ++count) {
      if (whole && group[count].last <= whole->entries.back().index) continue;
      Result<Segment> next = archive_.load(group[count]);
      if (archive_.was_unreachable()) return next.error();
      if (!next.ok()) break;
      if (!whole) {
        whole = std::move(*next);
        secret = archive_.last_secret();
      } else if (archive_.last_secret() != secret || !extend(*whole, std::move(*next))) {
        break;
      }
    }
    if (count < 2) return size_t{1};
    TRY(store(*whole, secret));
    note_pending(group.front(), rules_.originals_kept);
    return count;
  }

  Result<> store(const Segment& whole, const std::string& secret) {
    const SegmentName name = whole.name(merger_at(now_.lease_ms));
    TRY(archive_.store(name.path(), serialized(whole, name.bytes + limits::kKiB), secret));
    const Result<Segment> stored = archive_.load(name);
    if (stored.ok() || MUTANT(kTrustMergedSegment)) return {};
    if (stored.is(ErrorKind::kCorrupt)) (void)archive_.remove(name.path());
    return stored.error();
  }

  Archive& archive_;
  Stamp now_;
  MergeRules rules_;
  Merged result_;
  std::map<SegmentName, Names> covered_;  // originals, by the merged segment that has their entries
  Names loose_;                           // the other originals
};

}  // namespace

Result<Merged> merge(Archive& archive, const Merge& step) {
  return MergeStep(archive, step).run(step.first_folder);
}

}  // namespace patronus::archive
