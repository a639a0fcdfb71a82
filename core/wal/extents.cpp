#include "core/wal/extents.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/wal/format.h"

namespace patronus::wal {
namespace {

// Once an extent has this size, the next batch begins a new extent.
constexpr size_t kExtentBytes = limits::kAppendBytesMax;

bool take_entries(std::string_view payload, const Extent& extent, std::vector<Entry>& entries) {
  Reader in(payload);
  while (in.ok() && in.remaining() > 0) {
    const auto kind = static_cast<RecordKind>(in.u8());
    if (kind == RecordKind::kHardState) {
      (void)decode<HardState>(in);
    } else if (kind == RecordKind::kEpochs) {
      (void)in.bytes(limits::kUserRecordBytesMax);
    } else {
      auto entry = decode<Entry>(in);
      const Index next{extent.first.value + entries.size()};
      if (entry.index < extent.first || entry.index > std::min(next, extent.last)) continue;
      // As in recovery, an entry replaces an earlier entry with the same index.
      entries.resize(entry.index.value - extent.first.value);
      entries.push_back(std::move(entry));
    }
  }
  return in.ok();
}

}  // namespace

void Extents::add(const Entry& entry, const Place& batch) {
  while (!all_.empty() && all_.back().first >= entry.index) all_.pop_back();
  if (!all_.empty()) {
    Extent& last = all_.back();
    last.last = std::min(last.last, entry.index.prev());
    const bool has_room = last.place.end == batch.end || last.bytes < kExtentBytes;
    if (last.place.segment == batch.segment && last.term == entry.term && has_room) {
      last.place.end = batch.end;
      last.last = entry.index;
      last.bytes += entry.encoded_bytes();
      return;
    }
  }
  all_.push_back({batch, entry.index, entry.index, entry.term, entry.encoded_bytes()});
}

void Extents::forget_before(uint64_t segment) {
  while (!all_.empty() && all_.front().place.segment < segment) all_.pop_front();
}

const Extent* Extents::find(Index index) const {
  const auto at =
      std::ranges::partition_point(all_, [&](const Extent& extent) { return extent.last < index; });
  return at != all_.end() && at->first <= index ? &*at : nullptr;
}

StoredLog Extents::stored_before(Index checkpointed, size_t tail_bytes) const {
  auto end =
      std::ranges::partition_point(all_, [&](const Extent& extent) { return extent.last < checkpointed; });
  for (size_t tail = 0; end != all_.begin() && tail < tail_bytes;) tail += (--end)->bytes;
  if (end == all_.begin()) return {};
  // The term before the first entry is unknown, so that entry becomes the base.
  StoredLog stored(first() > Index{1} ? EntryId{first(), all_.front().term} : EntryId{});
  for (auto at = all_.begin(); at != end; ++at) {
    if (at->last > stored.base()) stored.add({at->last, at->term, at->bytes});
  }
  return stored;
}

std::optional<std::vector<Entry>> read_extent(const Extent& extent, std::string_view bytes,
                                              Incarnation incarnation) {
  std::vector<Entry> entries;
  for (size_t offset = 0; offset < bytes.size();) {
    const std::optional<BatchView> batch = read_batch(bytes, offset, incarnation);
    if (!batch || !take_entries(batch->payload, extent, entries)) return std::nullopt;
    offset += batch->bytes;
  }
  if (entries.empty() || entries.back().index != extent.last) return std::nullopt;
  return entries;
}

}  // namespace patronus::wal
