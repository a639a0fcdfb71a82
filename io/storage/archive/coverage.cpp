#include "io/storage/archive/coverage.h"

#include <algorithm>
#include <utility>

namespace patronus::archive {

Result<Coverage> survey(Archive& archive, const Head& known, const NodeId& self) {
  Coverage found;
  found.bases = TRY(archive.bases());
  for (const Dispute& dispute : archive.disputes()) {
    if (!dispute.through) found.disputed_after = dispute.after;
  }
  Head& head = found.head;
  if (!found.bases.empty()) {
    const BaseName& base = found.bases.back();
    head = known.base == base.index ? known
                                    : Head{base.index, base.index, base.stamp.wall_ms, folder_at(base.stamp)};
  }
  const std::vector<uint64_t> folders = TRY(archive.log_folders());
  const uint64_t first_folder = head.base ? head.folder : UINT64_MAX;
  bool has_known_end = head.index == head.base;
  std::vector<SegmentName> beyond;  // segments after a gap; one of a later folder may close it
  for (const uint64_t folder : folders) {
    if (folder < first_folder && folder != folders.back()) continue;
    std::vector<SegmentName> segments = TRY(archive.segments(folder));
    for (SegmentName& segment : segments) {
      if (!found.tip || segment.last > found.tip->last) found.tip = segment;
      has_known_end = has_known_end || segment.last == known.index;
      if (segment.writer != self && !segment.merged_ms())
        found.by_others = std::max(found.by_others, segment.last);
      if (segment.last > std::max(head.base, known.index) && found.recent.size() < limits::kArchiveRecentMax)
        found.recent.push_back(segment);
      if (head.base && segment.last > head.index) beyond.push_back(std::move(segment));
    }
    std::ranges::sort(beyond);
    auto next = beyond.begin();
    for (; next != beyond.end() && next->first <= head.index.next(); ++next) {
      if (next->last <= head.index) continue;
      // Only its share of new entries counts: a merged segment repeats those of its originals.
      const uint64_t bytes = next->bytes / (next->last.value - next->first.value + 1);
      head = {head.base, next->last, next->wall_ms, next->folder,
              head.log_bytes + bytes * (next->last.value - head.index.value)};
    }
    beyond.erase(beyond.begin(), next);
  }
  if (!has_known_end) return survey(archive, {}, self);
  return found;
}

}  // namespace patronus::archive
