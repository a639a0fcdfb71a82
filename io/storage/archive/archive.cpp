#include "io/storage/archive/archive.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/archive.h"
#include "core/base/assert.h"

namespace patronus::archive {
namespace {

bool is_consecutive(const Segment& segment) {
  Index next = segment.before.index;
  for (const Entry& entry : segment.entries) {
    next = next.next();
    if (entry.index != next) return false;
  }
  return !segment.entries.empty();
}

std::vector<Dispute> disputes_in(const backup::Listing& listed) {
  const auto marked = [&](std::string_view marker) {
    std::set<Index> all;
    for (const backup::Object& object : listed.objects) {
      if (!object.name.starts_with(marker)) continue;
      if (const auto number = leading_number(object.name.substr(marker.size()))) all.insert(Index{*number});
    }
    return all;
  };
  const std::set<Index> ends = marked(kResumedMarker);
  std::vector<Dispute> disputes;
  for (const Index after : marked(kDisputedMarker)) {
    const auto end = ends.upper_bound(after);
    disputes.push_back({after, end == ends.end() ? std::nullopt : std::optional(*end)});
  }
  return disputes;
}

}  // namespace

SegmentName Segment::name(const NodeId& writer) const {
  uint64_t bytes = 0;
  for (const Entry& entry : entries) bytes += entry.encoded_bytes();
  const Entry& last = entries.back();
  return {entries.front().index, last.index, folder_at(last.stamp), last.stamp.wall_ms, bytes, writer};
}

Archive::Archive(backup::Objects& objects, const ClusterId& cluster, KeyRing keys)
    : objects_(objects), cluster_(cluster), keys_(std::move(keys)) {}

std::string Archive::full_name(std::string_view path) const {
  return cluster_.hex() + "/" + std::string(kArchiveFolder) + "/" + std::string(path);
}

Result<backup::Listing> Archive::list(std::string_view folder) {
  Result<backup::Listing> listed = objects_.list(full_name(folder));
  was_unreachable_ = !listed.ok();
  return listed;
}

Result<std::vector<BaseName>> Archive::bases() {
  backup::Listing listed = TRY(list(kBasesFolder));
  disputes_ = disputes_in(listed);
  std::vector<BaseName> all;
  for (const backup::Object& object : listed.objects) {
    if (std::optional<BaseName> base = BaseName::parse(object.name)) all.push_back(std::move(*base));
  }
  std::ranges::sort(all, {}, [&](const BaseName& base) {
    const bool has_first_key = !keys_.empty() && base.secret == keys_.front().secret;
    return std::tuple(base.index, has_first_key, base.follows_gap, base.secret);
  });
  return all;
}

Result<std::vector<uint64_t>> Archive::log_folders() {
  backup::Listing listed = TRY(list(kLogFolder));
  std::vector<uint64_t> all;
  for (const std::string& name : listed.folders) {
    const std::optional<uint64_t> folder = leading_number(name);
    if (folder && log_folder_path(*folder) == std::string(kLogFolder) + "/" + name) all.push_back(*folder);
  }
  std::ranges::sort(all);
  return all;
}

Result<std::vector<SegmentName>> Archive::segments(uint64_t folder) {
  backup::Listing listed = TRY(list(log_folder_path(folder)));
  std::vector<SegmentName> all;
  for (const backup::Object& object : listed.objects) {
    if (std::optional<SegmentName> segment = SegmentName::parse(folder, object.name))
      all.push_back(std::move(*segment));
  }
  return all;
}

bool Archive::has_key(const std::string& secret) const {
  return std::ranges::contains(keys_, secret, &Key::secret);
}

Result<> Archive::store(const std::string& path, std::string_view plain, std::string_view secret) {
  const auto key = secret.empty() ? keys_.begin() : std::ranges::find(keys_, secret, &Key::secret);
  PATRONUS_ASSERT(key != keys_.end(), "a writer has the cluster secret");
  const std::string name = full_name(path);
  return objects_.write(name, seal(*key, name, plain));
}

Result<> Archive::load(const std::string& path, std::string& plain) {
  const std::string name = full_name(path);
  Result<std::optional<std::string>> read = objects_.read(name, limits::kArchiveObjectBytesMax);
  was_unreachable_ = !read.ok();
  if (was_unreachable_) return read.error();
  if (!*read) return Error::not_found("object " + name + " is missing");
  last_secret_ = secret_of(**read);
  return unseal(keys_, name, **read, plain).prefixed("object " + name + " ");
}

Result<Segment> Archive::load(const SegmentName& name) {
  std::string plain;
  TRY(load(name.path(), plain));
  std::optional<Segment> segment = deserialized<Segment>(plain);
  if (!segment || !is_consecutive(*segment) || segment->name(name.writer) != name)
    return Error::unsupported("object " + full_name(name.path()) +
                              " contains no entries that this version of Patronus can read");
  return std::move(*segment);
}

Result<Manifest> Archive::load(const BaseName& name) {
  std::string plain;
  TRY(load(name.path(), plain));
  const std::optional<Manifest> manifest = deserialized<Manifest>(plain);
  if (!manifest || manifest->end.index != name.index)
    return Error::unsupported("object " + full_name(name.path()) +
                              " is not a base snapshot that this version of Patronus can read");
  return *manifest;
}

void Archive::expect(std::vector<std::string> paths) const {
  if (!on_expect) return;
  for (std::string& path : paths) path = full_name(path);
  on_expect(std::move(paths));
}

}  // namespace patronus::archive
