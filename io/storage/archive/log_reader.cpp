#include "io/storage/archive/log_reader.h"

#include <utility>
#include <vector>

namespace patronus::archive {

Fault LogReader::list_folders() {
  std::variant<std::vector<uint64_t>, std::string> listed = archive_.log_folders();
  if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
  folders_.emplace();
  for (const uint64_t folder : std::get<0>(listed)) {
    if (folder >= first_folder_) folders_->push_back(folder);
  }
  return std::nullopt;
}

Fault LogReader::list_next_folder(Index next) {
  std::variant<std::vector<SegmentName>, std::string> listed = archive_.segments(folders_->front());
  if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
  folders_->pop_front();
  std::vector<std::string> paths;
  for (SegmentName& one : std::get<0>(listed)) {
    if (one.last < next) continue;
    paths.push_back(one.path());
    segments_.insert(std::move(one));
  }
  archive_.expect(std::move(paths));
  return std::nullopt;
}

// A directory that is listed while a node writes there may show an object without the one before it.
std::variant<std::optional<Segment>, std::string> LogReader::read(Index next) {
  std::variant<std::optional<Segment>, std::string> found = read_listed(next);
  if (!resumes_at_) return found;
  folders_.reset();
  return read_listed(next);
}

std::variant<std::optional<Segment>, std::string> LogReader::read_listed(Index next) {
  resumes_at_ = {};
  if (Fault fault = folders_ ? std::nullopt : list_folders()) return std::move(*fault);
  Fault damage;
  while (true) {
    while (!segments_.empty() && segments_.begin()->first <= next) {
      const SegmentName name = segments_.extract(segments_.begin()).value();
      if (name.last < next) continue;
      std::variant<Segment, std::string> loaded = archive_.load(name);
      if (auto* segment = std::get_if<Segment>(&loaded)) {
        first_folder_ = name.folder;
        return std::optional(std::move(*segment));
      }
      if (archive_.was_unreachable()) return std::get<std::string>(std::move(loaded));
      if (!damage) damage = std::get<std::string>(std::move(loaded));
    }
    if (folders_->empty()) break;
    if (Fault fault = list_next_folder(next)) return std::move(*fault);
  }
  if (damage) return std::move(*damage);
  if (segments_.empty()) return std::optional<Segment>();
  const SegmentName& later = *segments_.begin();
  resumes_at_ = later.first;
  return "the entries " + std::to_string(next.value) + " to " + std::to_string(later.first.value - 1) +
         " are missing, before the object " + archive_.full_name(later.path());
}

}  // namespace patronus::archive
