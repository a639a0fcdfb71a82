#include "io/storage/archive/archive.h"

#include <algorithm>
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

std::variant<backup::Listing, std::string> Archive::list(std::string_view folder) {
  std::variant<backup::Listing, std::string> listed = objects_.list(full_name(folder));
  was_unreachable_ = std::holds_alternative<std::string>(listed);
  return listed;
}

std::variant<std::vector<BaseName>, std::string> Archive::bases() {
  std::variant<backup::Listing, std::string> listed = list(kBasesFolder);
  if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
  std::vector<BaseName> all;
  for (const backup::Object& object : std::get<backup::Listing>(listed).objects) {
    if (std::optional<BaseName> base = BaseName::parse(object.name)) all.push_back(std::move(*base));
  }
  std::ranges::sort(all, {}, [&](const BaseName& base) {
    const bool has_first_key = !keys_.empty() && base.secret == keys_.front().secret;
    return std::tuple(base.index, has_first_key, base.follows_gap, base.secret);
  });
  return all;
}

std::variant<std::vector<uint64_t>, std::string> Archive::log_folders() {
  std::variant<backup::Listing, std::string> listed = list(kLogFolder);
  if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
  std::vector<uint64_t> all;
  for (const std::string& name : std::get<backup::Listing>(listed).folders) {
    const std::optional<uint64_t> folder = leading_number(name);
    if (folder && log_folder_path(*folder) == std::string(kLogFolder) + "/" + name) all.push_back(*folder);
  }
  std::ranges::sort(all);
  return all;
}

std::variant<std::vector<SegmentName>, std::string> Archive::segments(uint64_t folder) {
  std::variant<backup::Listing, std::string> listed = list(log_folder_path(folder));
  if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
  std::vector<SegmentName> all;
  for (const backup::Object& object : std::get<backup::Listing>(listed).objects) {
    if (std::optional<SegmentName> one = SegmentName::parse(folder, object.name))
      all.push_back(std::move(*one));
  }
  return all;
}

Fault Archive::store(const std::string& path, std::string_view plain) {
  PATRONUS_ASSERT(!keys_.empty(), "a writer has the cluster secret");
  const std::string name = full_name(path);
  return objects_.write(name, seal(keys_.front(), name, plain));
}

Fault Archive::load(const std::string& path, std::string& plain) {
  const std::string name = full_name(path);
  std::variant<std::optional<std::string>, std::string> read =
      objects_.read(name, limits::kArchiveObjectBytesMax);
  was_unreachable_ = std::holds_alternative<std::string>(read);
  if (was_unreachable_) return std::get<std::string>(std::move(read));
  const auto& sealed = std::get<std::optional<std::string>>(read);
  const Fault fault = sealed ? unseal(keys_, name, *sealed, plain) : "is missing";
  return fault ? Fault("the object " + name + " " + *fault) : std::nullopt;
}

std::variant<Segment, std::string> Archive::load(const SegmentName& name) {
  std::string plain;
  if (Fault fault = load(name.path(), plain)) return std::move(*fault);
  std::optional<Segment> segment = deserialized<Segment>(plain);
  if (!segment || !is_consecutive(*segment) || segment->name(name.writer) != name)
    return "the object " + full_name(name.path()) + " has no entries that this version of Patronus can read";
  return std::move(*segment);
}

std::variant<Manifest, std::string> Archive::load(const BaseName& name) {
  std::string plain;
  if (Fault fault = load(name.path(), plain)) return std::move(*fault);
  const std::optional<Manifest> manifest = deserialized<Manifest>(plain);
  if (!manifest || manifest->end.index != name.index)
    return "the object " + full_name(name.path()) + " is no base that this version of Patronus can read";
  return *manifest;
}

void Archive::expect(std::vector<std::string> paths) const {
  if (!on_expect) return;
  for (std::string& path : paths) path = full_name(path);
  on_expect(std::move(paths));
}

}  // namespace patronus::archive
