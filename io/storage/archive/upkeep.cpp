#include "io/storage/archive/upkeep.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/archive.h"
#include "io/storage/snapshot/format.h"

namespace patronus::archive {
namespace {

// The head of a snapshot is shorter.
constexpr size_t kSnapshotStartBytes = 128 * limits::kKiB;

std::variant<CheckpointEnd, std::string> end_of(const BaseSource& source) {
  std::string start;
  if (Fault fault = source.read(0, std::min<uint64_t>(kSnapshotStartBytes, source.snapshot.bytes), start))
    return std::move(*fault);
  snapshot::Decoder decoder([](std::string_view, std::string_view) { return std::nullopt; });
  const Fault fault = decoder.feed(start);
  if (fault || !decoder.end()) return "the copy of the state is damaged: " + fault.value_or("it has no head");
  return *decoder.end();
}

// Adds the parts of all earlier bases, also of those whose upload was interrupted.
Fault add_old_parts(Archive& archive, const BaseName& kept, std::vector<std::string>& paths) {
  std::variant<backup::Listing, std::string> folders = archive.list(kPartsFolder);
  if (auto* failed = std::get_if<std::string>(&folders)) return std::move(*failed);
  for (const std::string& name : std::get<backup::Listing>(folders).folders) {
    if (paths.size() > limits::kArchiveRemovalsMax) break;
    if (leading_number(name).value_or(UINT64_MAX) >= kept.index.value) continue;
    const std::string folder = std::string(kPartsFolder) + "/" + name;
    std::variant<backup::Listing, std::string> parts = archive.list(folder);
    if (auto* failed = std::get_if<std::string>(&parts)) return std::move(*failed);
    for (const backup::Object& part : std::get<backup::Listing>(parts).objects)
      paths.push_back(folder + "/" + part.name);
  }
  return std::nullopt;
}

Fault add_old_segments(Archive& archive, const BaseName& kept, std::vector<std::string>& paths) {
  std::variant<std::vector<uint64_t>, std::string> folders = archive.log_folders();
  if (auto* failed = std::get_if<std::string>(&folders)) return std::move(*failed);
  for (const uint64_t folder : std::get<0>(folders)) {
    if (paths.size() > limits::kArchiveRemovalsMax || folder > folder_at(kept.stamp)) break;
    std::variant<std::vector<SegmentName>, std::string> segments = archive.segments(folder);
    if (auto* failed = std::get_if<std::string>(&segments)) return std::move(*failed);
    for (const SegmentName& one : std::get<0>(segments)) {
      // The segment that ends at the base stays, so that the log of an idle cluster has a tip.
      if (one.last < kept.index) paths.push_back(one.path());
    }
  }
  return std::nullopt;
}

}  // namespace

std::variant<BaseName, std::string> store_base(Archive& archive, const BaseSource& source, bool follows_gap,
                                               size_t part_bytes) {
  std::variant<CheckpointEnd, std::string> read = end_of(source);
  if (auto* failed = std::get_if<std::string>(&read)) return std::move(*failed);
  const auto& end = std::get<CheckpointEnd>(read);
  if (end.base.configuration->cluster_id != archive.cluster())
    return "the node's checkpoint is of another cluster";
  const uint64_t bytes = source.snapshot.bytes;
  BaseName name{end.base.index, end.base.stamp, bytes, follows_gap, archive.keys().front().secret};
  Manifest manifest{source.snapshot, 0, {end.base.index, end.base.term, end.state_hash}};
  std::string part;
  std::string stored;
  for (uint64_t at = 0; at < bytes; at += part.size()) {
    const std::string path = name.part_path(manifest.parts++);
    Fault fault = source.read(at, std::min<uint64_t>(part_bytes, bytes - at), part);
    if (!fault) fault = archive.store(path, part);
    if (!fault) fault = archive.load(path, stored);
    if (fault) return std::move(*fault);
    if (stored != part) return "the object " + archive.full_name(path) + " differs from what was written";
  }
  if (Fault fault = archive.store(name.path(), serialized(manifest))) return std::move(*fault);
  return name;
}

std::variant<bool, std::string> prune(Archive& archive, const Stamp& now, Duration retention) {
  std::variant<std::vector<BaseName>, std::string> listed = archive.bases();
  if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
  const std::vector<BaseName>& bases = std::get<0>(listed);
  std::optional<BaseName> kept;
  for (const BaseName& base : bases) {
    if (std::min(now.lease_ms - base.stamp.lease_ms, now.wall_ms - base.stamp.wall_ms) < in_ms(retention))
      break;
    kept = base;
  }
  if (!kept) return false;
  // Bases go first, so that no listed base lacks a part or its log.
  std::vector<std::string> paths;
  for (const BaseName& base : bases) {
    if (base.index < kept->index) paths.push_back(base.path());
  }
  Fault fault = add_old_parts(archive, *kept, paths);
  if (!fault) fault = add_old_segments(archive, *kept, paths);
  for (size_t i = 0; !fault && i < std::min(paths.size(), limits::kArchiveRemovalsMax); ++i)
    fault = archive.remove(paths[i]);
  if (fault) return std::move(*fault);
  return paths.size() > limits::kArchiveRemovalsMax;
}

}  // namespace patronus::archive
