#include "core/raft/stored_log.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace patronus {

std::deque<StoredLog::Stretch>::const_iterator StoredLog::stretch_of(Index index) const {
  return std::ranges::partition_point(stretches_,
                                      [&](const Stretch& stretch) { return stretch.last < index; });
}

Term StoredLog::term_at(Index index) const {
  PATRONUS_ASSERT(base() <= index && index <= last(), "the entry is stored");
  return index == base() ? base_.term : stretch_of(index)->term;
}

size_t StoredLog::bytes_after(Index index) const {
  size_t bytes = 0;
  for (auto at = stretch_of(index.next()); at != stretches_.end(); ++at) bytes += at->bytes;
  return bytes;
}

void StoredLog::add(const Stretch& next, size_t joined_max) {
  PATRONUS_ASSERT(next.last > last(), "entries are stored in order");
  bytes_ += next.bytes;
  if (empty() || stretches_.back().term != next.term || stretches_.back().bytes >= joined_max)
    return stretches_.push_back(next);
  stretches_.back().last = next.last;
  stretches_.back().bytes += next.bytes;
}

void StoredLog::remove_first_stretch() {
  base_ = {first_stretch().last, first_stretch().term};
  bytes_ -= first_stretch().bytes;
  stretches_.pop_front();
}

void StoredLog::load(std::vector<Entry>&& entries) {
  PATRONUS_ASSERT(!entries.empty(), "something was read");
  size_t bytes = 0;
  for (const Entry& entry : entries) bytes += entry.encoded_bytes() + Entry::kMemoryOverheadBytes;
  loaded_.push_back({std::move(entries), bytes});
}

void StoredLog::unload_except(std::span<const Index> needed) {
  std::erase_if(loaded_, [&](const Loaded& range) {
    return std::ranges::none_of(needed, [&](Index index) { return range.has(index); });
  });
}

std::span<const Entry> StoredLog::loaded_from(Index first) const {
  const auto found = std::ranges::find_if(loaded_, [&](const Loaded& range) { return range.has(first); });
  if (found == loaded_.end()) return {};
  return std::span(found->entries).subspan(first.value - found->entries.front().index.value);
}

size_t StoredLog::loaded_bytes() const {
  size_t bytes = 0;
  for (const Loaded& range : loaded_) bytes += range.bytes;
  return bytes;
}

}  // namespace patronus
