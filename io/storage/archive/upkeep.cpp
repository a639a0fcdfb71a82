#include "io/storage/archive/upkeep.h"

#include <algorithm>
#include <vector>

#include "core/base/archive.h"
#include "core/base/mutant.h"
#include "io/storage/archive/inspection.h"
#include "io/storage/snapshot/format.h"

namespace patronus::archive {
namespace {

// Enough to contain the header of any snapshot.
constexpr size_t kSnapshotStartBytes = 128 * limits::kKiB;

Result<CheckpointEnd> end_of(const BaseSource& source) {
  std::string start;
  TRY(source.read(0, std::min<uint64_t>(kSnapshotStartBytes, source.snapshot.bytes), start));
  snapshot::Decoder decoder([](std::string_view, std::string_view) { return Result<>(); });
  TRY(decoder.feed(start).prefixed("the copy of the state is corrupt: "));
  if (!decoder.end()) return Error::corrupt("the copy of the state is corrupt: missing header");
  return *decoder.end();
}

// Adds the parts of all earlier bases, also of those whose upload was interrupted.
Result<> add_old_parts(Archive& archive, const BaseName& kept, std::vector<std::string>& paths) {
  backup::Listing folders = TRY(archive.list(kPartsFolder));
  for (const std::string& name : folders.folders) {
    if (paths.size() > limits::kArchiveRemovalsMax) break;
    if (leading_number(name).value_or(UINT64_MAX) >= kept.index.value) continue;
    const std::string folder = std::string(kPartsFolder) + "/" + name;
    backup::Listing parts = TRY(archive.list(folder));
    for (const backup::Object& part : parts.objects) paths.push_back(folder + "/" + part.name);
  }
  return {};
}

Result<> add_old_segments(Archive& archive, const BaseName& kept, std::vector<std::string>& paths) {
  std::vector<uint64_t> folders = TRY(archive.log_folders());
  for (const uint64_t folder : folders) {
    if (paths.size() > limits::kArchiveRemovalsMax || folder > folder_at(kept.stamp)) break;
    std::vector<SegmentName> segments = TRY(archive.segments(folder));
    for (const SegmentName& segment : segments) {
      // The segment that ends at the base stays, so that the log of an idle cluster has a tip.
      if ((MUTANT(kPruneLogAfterBase) ? segment.first.prev().prev() : segment.last) < kept.index)
        paths.push_back(segment.path());
    }
  }
  return {};
}

// If the base's secret is retired, its parts can't be decrypted, so they are only counted.
Result<bool> is_intact(Archive& archive, const BaseName& base, size_t part_bytes) {
  if (!archive.has_key(base.secret)) return has_all_parts(archive, base, part_bytes);
  const auto read_all = [&]() -> Result<> {
    const Manifest manifest = TRY(archive.load(base));
    std::string part;
    for (uint64_t i = 0; i < manifest.parts; ++i) TRY(archive.load(base.part_path(i), part));
    return {};
  };
  const Result<> read = read_all();
  if (archive.was_unreachable()) return read.error();
  return read.ok();
}

}  // namespace

Result<BaseName> store_base(Archive& archive, const BaseSource& source, bool follows_gap, size_t part_bytes) {
  const CheckpointEnd end = TRY(end_of(source));
  if (end.base.configuration->cluster_id != archive.cluster())
    return Error::failed("the node's checkpoint belongs to a different cluster");
  const uint64_t bytes = source.snapshot.bytes;
  BaseName name{end.base.index, end.base.stamp, bytes, follows_gap, archive.keys().front().secret};
  Manifest manifest{source.snapshot, 0, {end.base.index, end.base.term, end.state_hash}};
  std::string part;
  std::string stored;
  for (uint64_t at = 0; at < bytes; at += part.size()) {
    const std::string path = name.part_path(manifest.parts++);
    TRY(source.read(at, std::min<uint64_t>(part_bytes, bytes - at), part));
    TRY(archive.store(path, part));
    TRY(archive.load(path, stored));
    if (stored != part)
      return Error::corrupt("object " + archive.full_name(path) + " differs from what was written");
  }
  TRY(archive.store(name.path(), serialized(manifest)));
  return name;
}

Result<Pruned> prune(Archive& archive, const Stamp& now, Duration retention, size_t part_bytes) {
  const std::vector<BaseName> bases = TRY(archive.bases());
  auto kept = std::ranges::find_if(bases, [&](const BaseName& base) {
    return std::min(now.lease_ms - base.stamp.lease_ms, now.wall_ms - base.stamp.wall_ms) <
               in_ms(retention) &&
           !MUTANT(kPruneYoungBases);
  });
  if (kept == bases.begin()) return Pruned{};
  for (--kept; kept->index != bases.front().index; --kept) {
    if (TRY(is_intact(archive, *kept, part_bytes))) break;
  }
  // Bases go first, so that no listed base lacks a part or its log.
  std::vector<std::string> paths;
  for (const BaseName& base : bases) {
    if (base.index < kept->index) paths.push_back(base.path());
  }
  TRY(add_old_parts(archive, *kept, paths));
  TRY(add_old_segments(archive, *kept, paths));
  for (size_t i = 0; i < std::min(paths.size(), limits::kArchiveRemovalsMax); ++i) {
    const Result<> removed = archive.remove(paths[i]);
    if (removed.is(ErrorKind::kDenied)) return Pruned{.refusal = removed.message()};
    TRY(removed);
  }
  return Pruned{.has_removed = !paths.empty(), .has_more = paths.size() > limits::kArchiveRemovalsMax};
}

}  // namespace patronus::archive
