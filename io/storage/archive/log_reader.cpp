#include "io/storage/archive/log_reader.h"

#include <utility>
#include <vector>

namespace patronus::archive {

Result<> LogReader::list_folders() {
  std::vector<uint64_t> listed = TRY(archive_.log_folders());
  folders_.emplace();
  for (const uint64_t folder : listed) {
    if (folder >= first_folder_) folders_->push_back(folder);
  }
  return {};
}

Result<> LogReader::list_next_folder(Index next) {
  std::vector<SegmentName> listed = TRY(archive_.segments(folders_->front()));
  folders_->pop_front();
  std::vector<std::string> paths;
  for (SegmentName& segment : listed) {
    if (segment.last < next) continue;
    paths.push_back(segment.path());
    segments_.insert(std::move(segment));
  }
  archive_.expect(std::move(paths));
  return {};
}

// If an entry seems to be missing, list again once. A listing during a write may show an object but not its
// predecessor, and a listed segment may have been replaced by a merged segment.
Result<std::optional<Segment>> LogReader::read(Index next) {
  Result<std::optional<Segment>> found = read_listed(next);
  if (!found.is(ErrorKind::kNotFound) || archive_.was_unreachable()) return found;
  folders_.reset();
  return read_listed(next);
}

Result<std::optional<Segment>> LogReader::read_listed(Index next) {
  resumes_at_ = {};
  if (!folders_) TRY(list_folders());
  Result<> damage;
  while (true) {
    while (!segments_.empty() && segments_.begin()->first <= next) {
      const SegmentName name = segments_.extract(segments_.begin()).value();
      if (name.last < next) continue;
      Result<Segment> loaded = archive_.load(name);
      if (loaded.ok()) {
        first_folder_ = name.folder;
        return std::optional(std::move(*loaded));
      }
      if (archive_.was_unreachable()) return loaded.error();
      if (damage.ok()) damage = loaded.error();
    }
    if (folders_->empty()) break;
    TRY(list_next_folder(next));
  }
  TRY(damage);
  if (segments_.empty()) return std::optional<Segment>();
  const SegmentName& later = *segments_.begin();
  resumes_at_ = later.first;
  return Error::not_found("entries " + std::to_string(next.value) + " to " +
                          std::to_string(later.first.value - 1) + " are missing before object " +
                          archive_.full_name(later.path()));
}

}  // namespace patronus::archive
