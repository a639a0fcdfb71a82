#include "core/raft/log.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

template <typename Iterator>
std::vector<Entry> first_entries(Iterator begin, Iterator last, size_t bytes_max, size_t entries_max) {
  auto end = begin;
  size_t bytes = 0;
  while (end != last && static_cast<size_t>(end - begin) < entries_max) {
    bytes += end->encoded_bytes();
    if (bytes > bytes_max && end != begin) break;
    ++end;
  }
  return {begin, end};
}

}  // namespace

Log::Log(std::vector<Entry> entries, Base base, StoredLog stored)
    : stored_(std::move(stored)),
      place_{base.index, base.term, base.stamp},
      entries_(std::make_move_iterator(entries.begin()), std::make_move_iterator(entries.end())) {
  if (!entries_.empty() && entries_.front().index <= base.index) {
    PATRONUS_ASSERT(entries_.back().index >= base.index, "the log reaches up to its base");
    // The term before the first entry is unknown, so the first entry becomes the base.
    const Entry& first = entries_.front();
    place_ = {};
    if (first.index > Index{1}) {
      place_ = {first.index, first.term, first.stamp};
      if (!stored_.empty()) stored_.add({first.index, first.term, first.encoded_bytes()});
      entries_.pop_front();
    }
  }
  PATRONUS_ASSERT(stored_.empty() || stored_.last() == place_.index, "memory continues what is stored");
  for (size_t i = 0; i < entries_.size(); ++i) {
    PATRONUS_ASSERT(entries_[i].index.value == place_.index.value + i + 1,
                    "recovery gives consecutive entries");
    ends_.push_back(ends_.back() + entries_[i].encoded_bytes());
    if (entries_[i].index < base.configuration_index) note_configuration(entries_[i]);
  }
  // The base's configuration is committed, so it is never truncated.
  if (base.configuration)
    configurations_.push_back({base.configuration_index, std::move(*base.configuration)});
  for (const Entry& entry : entries_) {
    if (entry.index > base.index) note_configuration(entry);
  }
  durable_ = last_index();
}

std::optional<Term> Log::term_at(Index index) const {
  if (index == place_.index) return place_.term;
  if (index < stored_base() || index > last_index()) return std::nullopt;
  return index < place_.index ? stored_.term_at(index) : entry_at(index).term;
}

const Entry& Log::at(Index index) const {
  PATRONUS_ASSERT(is_loaded(index), "the entry is in memory");
  return index > place_.index ? entry_at(index) : stored_.loaded_from(index).front();
}

size_t Log::bytes_after(Index index) const {
  if (index < place_.index) return stored_.bytes_after(index) + ends_.back() - ends_.front();
  return ends_.back() - end_of(std::min(index, last_index()));
}

size_t Log::memory_of(Index after, Index through) const {
  const Index from = std::max(after, place_.index);
  if (through <= from) return 0;
  return end_of(through) - end_of(from) + (through.value - from.value) * Entry::kMemoryOverheadBytes;
}

std::vector<Entry> Log::slice(Index first, size_t bytes_max, size_t entries_max) const {
  if (first > last_index()) return {};
  PATRONUS_ASSERT(is_loaded(first), "the first entry is in memory");
  if (first <= place_.index) {
    const std::span<const Entry> loaded = stored_.loaded_from(first);
    return first_entries(loaded.begin(), loaded.end(), bytes_max, entries_max);
  }
  const auto begin = entries_.begin() + static_cast<std::ptrdiff_t>(first.value - place_.index.value - 1);
  return first_entries(begin, entries_.end(), bytes_max, entries_max);
}

void Log::append(std::span<const Entry> entries, PersistId id) {
  for (const Entry& entry : entries) {
    PATRONUS_ASSERT(entry.index == last_index().next(), "entries are appended without a gap");
    PATRONUS_ASSERT(entry.term >= last_term(), "terms do not fall along a log");
    ends_.push_back(ends_.back() + entry.encoded_bytes());
    entries_.push_back(entry);
    note_configuration(entry);
  }
  if (entries.empty()) return;
  PATRONUS_ASSERT(under_way_.empty() || under_way_.back().id < id, "writes are issued in order");
  under_way_.push_back({id, last_index()});
}

void Log::truncate_from(Index first) {
  PATRONUS_ASSERT(first > place_.index, "compacted entries are committed and stay");
  if (first > last_index()) return;
  while (last_index() >= first) {
    ends_.pop_back();
    entries_.pop_back();
  }
  durable_ = std::min(durable_, first.prev());
  equal_until_ = std::min(equal_until_, first.prev());
  if (!MUTANT(kAckAba)) {
    for (WriteUnderWay& write : under_way_) write.last = std::min(write.last, first.prev());
  }
  if (MUTANT(kKeepTruncatedConfig)) return;
  while (!configurations_.empty() && configurations_.back().index >= first) configurations_.pop_back();
}

void Log::compact_first() { stored_.empty() ? drop_first() : stored_.remove_first_stretch(); }

void Log::store_first(size_t stretch_bytes) {
  if (stored_.empty()) stored_ = StoredLog({place_.index, place_.term});
  const Entry& first = at(place_.index.next());
  stored_.add({first.index, first.term, first.encoded_bytes()}, stretch_bytes);
  drop_first();
}

void Log::drop_first() {
  PATRONUS_ASSERT(!entries_.empty() && entries_.front().index <= durable_,
                  "only entries that are on disk are compacted");
  const Entry& first = entries_.front();
  place_ = {first.index, first.term, first.stamp};
  ends_.pop_front();
  entries_.pop_front();
  while (configurations_.size() > 1 && configurations_[1].index <= place_.index) configurations_.pop_front();
}

void Log::persisted(PersistId id) {
  while (!under_way_.empty() && under_way_.front().id <= id) {
    durable_ = std::max(durable_, std::min(under_way_.front().last, last_index()));
    under_way_.pop_front();
  }
  PATRONUS_ASSERT(durable_ <= last_index(), "nothing beyond the log's end is durable");
}

PersistId Log::write_of(Index index) const {
  if (index <= durable_) return PersistId{};
  for (const WriteUnderWay& write : under_way_) {
    if (write.last >= index) return write.id;
  }
  PATRONUS_ASSERT(false, "an entry that is not durable is part of a write under way");
  return PersistId{};
}

void Log::mark_equal_to_leader(Term term, Index index) {
  equal_until_ = std::max(equal_to_leaders(term), index);
  compared_in_ = term;
}

const Configuration& Log::configuration() const {
  static const Configuration kNone;
  return configurations_.empty() ? kNone : configurations_.back().configuration;
}

Index Log::configuration_index() const {
  return configurations_.empty() ? Index{} : configurations_.back().index;
}

Index Log::latest_membership(const NodeId& id, Incarnation incarnation) const {
  for (auto at = configurations_.rbegin(); at != configurations_.rend(); ++at) {
    if (at->configuration.is_member(id, incarnation)) return at->index;
  }
  return Index{};
}

bool Log::may_vote(const NodeId& id, Incarnation incarnation, Index commit) const {
  for (auto placed = configurations_.rbegin(); placed != configurations_.rend(); ++placed) {
    if (placed->configuration.is_voter(id, incarnation)) return true;
    if (placed->index <= commit) return false;
  }
  return false;
}

void Log::note_configuration(const Entry& entry) {
  if (entry.kind != EntryKind::kConfiguration) return;
  std::optional<Configuration> configuration = decode_configuration(entry.payload.view());
  PATRONUS_ASSERT(configuration.has_value(), "configuration entries are checked before they are appended");
  configurations_.push_back({entry.index, std::move(*configuration)});
}

}  // namespace patronus
