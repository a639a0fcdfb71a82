#include "io/storage/archive/coverage.h"

#include <algorithm>
#include <utility>

namespace patronus::archive {

std::variant<Coverage, std::string> survey(Archive& archive, const Head& known, const NodeId& self) {
  Coverage found;
  std::variant<std::vector<BaseName>, std::string> bases = archive.bases();
  if (auto* failed = std::get_if<std::string>(&bases)) return std::move(*failed);
  found.bases = std::get<0>(std::move(bases));
  Head& head = found.head;
  if (!found.bases.empty()) {
    const BaseName& base = found.bases.back();
    head = known.base == base.index ? known
                                    : Head{base.index, base.index, base.stamp.wall_ms, folder_at(base.stamp)};
  }
  std::variant<std::vector<uint64_t>, std::string> listed = archive.log_folders();
  if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
  const std::vector<uint64_t>& folders = std::get<0>(listed);
  const uint64_t first_folder = head.base ? head.folder : UINT64_MAX;
  bool has_known_end = head.index == head.base;
  std::vector<SegmentName> beyond;  // segments after a gap; one of a later folder may close it
  for (const uint64_t folder : folders) {
    if (folder < first_folder && folder != folders.back()) continue;
    std::variant<std::vector<SegmentName>, std::string> segments = archive.segments(folder);
    if (auto* failed = std::get_if<std::string>(&segments)) return std::move(*failed);
    for (SegmentName& one : std::get<0>(segments)) {
      if (!found.tip || one.last > found.tip->last) found.tip = one;
      has_known_end = has_known_end || one.last == known.index;
      if (one.writer != self) found.by_others = std::max(found.by_others, one.last);
      if (head.base && one.last > head.index) beyond.push_back(std::move(one));
    }
    std::ranges::sort(beyond);
    auto next = beyond.begin();
    for (; next != beyond.end() && next->first <= head.index.next(); ++next) {
      if (next->last <= head.index) continue;
      head = {head.base, next->last, next->wall_ms, next->folder, head.log_bytes + next->bytes};
    }
    beyond.erase(beyond.begin(), next);
  }
  if (!has_known_end) return survey(archive, {}, self);
  return found;
}

}  // namespace patronus::archive

namespace patronus::backup {

std::variant<Index, std::string> archived_through(Objects& objects, const ClusterId& cluster) {
  archive::Archive archive(objects, cluster);
  std::variant<archive::Coverage, std::string> found = archive::survey(archive);
  if (auto* failed = std::get_if<std::string>(&found)) return std::move(*failed);
  return std::get<archive::Coverage>(found).head.index;
}

}  // namespace patronus::backup
