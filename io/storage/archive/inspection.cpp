#include "io/storage/archive/inspection.h"

#include <algorithm>
#include <iterator>
#include <map>

#include "io/base/time_text.h"

namespace patronus::archive {
namespace {

// A set of log indexes, stored as ranges. Its size depends on the number of gaps, not of segments.
class EntryRuns {
 public:
  void add(Index first, Index last) {
    auto next = lasts_.upper_bound(first);
    if (next != lasts_.begin() && std::prev(next)->second.next() >= first) --next;
    for (; next != lasts_.end() && next->first <= last.next(); next = lasts_.erase(next)) {
      first = std::min(first, next->first);
      last = std::max(last, next->second);
    }
    lasts_.emplace(first, last);
  }
  // The last index that can be reached from `index` without a gap.
  Index reach_of(Index index) const {
    const auto next = lasts_.upper_bound(index.next());
    return next == lasts_.begin() ? index : std::max(index, std::prev(next)->second);
  }
  bool has_any_after(Index index) const { return !lasts_.empty() && lasts_.rbegin()->second > index; }

 private:
  std::map<Index, Index> lasts_;  // maps the first index of a range to its last index
};

}  // namespace

Result<bool> has_all_parts(Archive& archive, const BaseName& base, size_t part_bytes) {
  const std::string first = base.part_path(0);
  const std::string folder = first.substr(0, first.rfind('/'));
  const backup::Listing listed = TRY(archive.list(folder));
  uint64_t parts = 0;
  for (const backup::Object& object : listed.objects) {
    if (folder + "/" + object.name == base.part_path(parts) && object.bytes > 0) ++parts;
  }
  return parts * part_bytes >= base.bytes;
}

Damage damage_of(const BaseName& incomplete) {
  return {incomplete.index, "a part of the base of " + rfc3339(incomplete.stamp.wall_ms) + " is missing"};
}

Result<Inspection> inspect(Archive& archive, size_t part_bytes) {
  EntryRuns runs;
  const std::vector<uint64_t> folders = TRY(archive.log_folders());
  for (const uint64_t folder : folders) {
    const std::vector<SegmentName> segments = TRY(archive.segments(folder));
    for (const SegmentName& segment : segments) runs.add(segment.first, segment.last);
  }
  // List the bases after the log, since retention removes a base before the segments that follow it.
  const std::vector<BaseName> bases = TRY(archive.bases());
  Inspection found;
  for (size_t i = 0; i < bases.size(); ++i) {
    const bool is_counted = i == 0 || bases.size() - i < limits::kArchiveInspectedBases;
    if (is_counted && !TRY(has_all_parts(archive, bases[i], part_bytes)))
      found.damages.push_back(damage_of(bases[i]));
    const Index reach = runs.reach_of(bases[i].index);
    const bool is_expected =
        i + 1 < bases.size() && (reach >= bases[i + 1].index || bases[i + 1].follows_gap);
    if (!is_expected && runs.has_any_after(reach))
      found.damages.push_back({reach.next(), "the log after revision " + std::to_string(reach.value) +
                                                 " is missing, which follows the base of " +
                                                 rfc3339(bases[i].stamp.wall_ms)});
  }
  if (found.damages.size() > limits::kArchiveDamagesMax)
    found.damages.erase(found.damages.begin(), found.damages.end() - limits::kArchiveDamagesMax);
  return found;
}

}  // namespace patronus::archive
