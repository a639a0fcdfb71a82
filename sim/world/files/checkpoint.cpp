#include "sim/world/files/checkpoint.h"

#include <filesystem>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/snapshot/format.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

void demand_written(const Result<>& written) {
  if (!written.ok()) throw Violation("files", written.message());
}

}  // namespace

std::string difference(const std::string& path, const Disk::CheckpointStore& wanted) {
  const bool is_empty = !wanted.end.base.index;
  if (!std::filesystem::exists(path)) return is_empty ? "" : "it is gone";
  // When LMDB opens a file for writing, it clears megabytes of memory.
  Result<CheckpointStore> opened = CheckpointStore::open_to_read(path, kMapBytes);
  if (!opened.ok()) return opened.message();
  auto& store = *opened;
  const Result<std::optional<CheckpointInfo>> read = store.about();
  if (!read.ok()) return read.message();
  const auto& about = *read;
  if (!about || is_empty) return !about && is_empty ? "" : "it has a checkpoint or not";
  if (*about != CheckpointInfo{wanted.incarnation, wanted.end, about->rows, wanted.installed})
    return "it is of entry " + std::to_string(about->end.base.index.value) + " and not of entry " +
           std::to_string(wanted.end.base.index.value);
  auto row = wanted.rows.begin();
  const auto is_other = [&](std::string_view key, std::string_view value) -> Result<> {
    if (row == wanted.rows.end() || row->first != key || row->second != value)
      return Error::corrupt("another row");
    ++row;
    return {};
  };
  const Result<> other = store.read(is_other);
  return !other.ok() ? other.message() : row == wanted.rows.end() ? "" : "rows are missing";
}

void write_checkpoint(const std::string& path, const Disk::CheckpointStore& wanted) {
  std::filesystem::remove(path);
  std::filesystem::remove(path + "-lock");
  if (!wanted.end.base.index) return;
  Result<CheckpointStore> opened = CheckpointStore::open(path, kMapBytes);
  if (!opened.ok()) throw Violation("files", opened.message());
  auto& store = *opened;
  std::vector<Row> rows;
  for (const auto& [key, value] : wanted.rows) rows.push_back({key, RowValue{value, {}}});
  demand_written(store.begin());
  demand_written(store.write(rows));
  demand_written(store.commit(wanted.incarnation, wanted.end, wanted.installed));
}

std::pair<Snapshot, std::string> as_snapshot(const Disk::CheckpointStore& state) {
  std::string bytes;
  snapshot::Encoder encoder(state.end, bytes);
  for (const auto& [key, value] : state.rows) encoder.add(key, value, bytes);
  encoder.finish(bytes);
  return {encoder.snapshot(), std::move(bytes)};
}

}  // namespace patronus::sim
