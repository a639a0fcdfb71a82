#include "core/state/history/histories.h"

#include <algorithm>
#include <vector>

#include "core/base/assert.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

// What a history takes of the shared budget besides its changes.
constexpr size_t kHistoryOverheadBytes = 512;

size_t shared_budget() { return CEILING(kChangeLogBytes, limits::kChangeLogBytesMax); }

// After a mass deletion, each deleted key that the history still holds would pin a page of the allocator. So
// this packs the deleted keys of the last `count` changes into one allocation, except those that an earlier
// change shares.
void pack_deleted(std::deque<KeyChange>& changes, size_t count) {
  std::vector<Item*> deleted;
  for (auto change = changes.end() - static_cast<std::ptrdiff_t>(count); change != changes.end(); ++change) {
    if (!change->after && change->before.mod_revision() < changes.front().revision)
      deleted.push_back(&change->before);
  }
  Item::pack(deleted);
}

}  // namespace

ChangeList Histories::of(std::string_view ns, Index floor) const {
  const auto at = all_.find(ns);
  return at == all_.end() ? ChangeList(floor, nullptr)
                          : ChangeList(at->second.compacted, &at->second.changes, at->second.keep_from);
}

size_t Histories::bytes(std::string_view ns) const {
  const auto at = all_.find(ns);
  return at == all_.end() ? 0 : at->second.bytes;
}

Histories::All::iterator Histories::make(std::string_view ns, Budget budget, Index floor) {
  auto history = all_.lower_bound(ns);
  if (history != all_.end() && history->first == ns) return history;
  changes_.touch(head_key(ns), *this);
  history = all_.emplace_hint(history, ns, History{});
  history->second.compacted = floor;
  history->second.budget = budget;
  hash_ += head_hash(ns, history->second);
  share(history, true);
  return history;
}

void Histories::add(std::string_view ns, KeyChange change, std::optional<uint64_t> before_hash, Budget budget,
                    Compacted& floor) {
  if (budget == 0U) return end(ns, change.revision, budget, floor);
  const auto history = make(ns, budget, floor.revision());
  History& own = history->second;
  if (change.revision < own.compacted) return trim(history, floor);  // of a long write
  if (std::exchange(own.latest, change.revision) != change.revision) own.latest_bytes = 0;
  // An entry that deletes many large values would push its own changes out of the history before any watch
  // has seen them. So drop the deleted value, unless an earlier change needs it as its new content.
  if (!change.after && own.latest_bytes > budget.value_or(shared_budget()) / 2 &&
      (own.changes.empty() || change.before.mod_revision() < own.changes.front().revision))
    change.forget_replaced();
  const size_t bytes_before = own.bytes;
  append(history, std::move(change), before_hash);
  own.latest_bytes += own.bytes - bytes_before;
  trim(history, floor);
}

void Histories::adopt(std::string_view ns, std::deque<KeyChange>&& all, Compacted& floor) {
  const auto history = make(ns, std::nullopt, floor.revision());
  for (KeyChange& change : all) append(history, std::move(change), std::nullopt);
}

void Histories::append(All::iterator history, KeyChange&& change, std::optional<uint64_t> before_hash) {
  auto& [ns, own] = *history;
  const size_t chunk_bytes =
      std::min(limits::kHistoryRowBytes, own.budget.value_or(shared_budget()) / limits::kHistoryRowsMin);
  const bool begins_chunk = own.chunks.empty() || own.chunks.back().bytes >= chunk_bytes;
  if (begins_chunk) {
    const Chunk last = own.chunks.empty() ? Chunk{} : own.chunks.back();
    pack_deleted(own.changes, last.count);
    changes_.touch(chunk_key(ns, last.number + 1), *this);
    share(history, false);
    own.chunks.push_back(
        {last.number + 1, last.first + last.count, 0, 0, first_hash(ns, last.number + 1), changes_.mark()});
  } else {
    Chunk& last = own.chunks.back();
    if (std::exchange(last.touched, changes_.mark()) != changes_.mark() && !MUTANT(kForgetHistoryRow))
      changes_.touch(chunk_key(ns, last.number), *this);
    hash_ -= last.hash;
  }
  const size_t cost = count_in(own.chunks.back(), change, before_hash);
  hash_ += own.chunks.back().hash;
  own.changes.push_back(std::move(change));
  own.bytes += cost;
  bytes_ += cost;
  if (begins_chunk) {
    share(history, true);
  } else if (!own.budget) {
    shared_bytes_ += cost;
  }
}

void Histories::share(All::iterator history, bool enters) {
  const auto& [ns, own] = *history;
  if (own.budget) return;
  const std::pair size(own.chunks.empty() ? 0 : own.bytes - own.chunks.back().bytes, ns);
  const std::pair age(own.changes.empty() ? own.compacted : own.changes.front().revision, ns);
  const size_t bytes = kHistoryOverheadBytes + own.bytes;
  PATRONUS_INVARIANT(enters || shared_bytes_ >= bytes, "the shared budget counts each of its histories");
  PATRONUS_INVARIANT(by_size_.contains(size) != enters && by_age_.contains(age) != enters,
                     "both indexes have exactly the histories that are in the shared budget");
  shared_bytes_ = enters ? shared_bytes_ + bytes : shared_bytes_ - bytes;
  if (enters) {
    by_size_.insert(size);
    by_age_.insert(age);
  } else {
    by_size_.erase(size);
    by_age_.erase(age);
  }
}

void Histories::set_head(All::iterator history, Index compacted, Index keep_from) {
  auto& [ns, own] = *history;
  if (std::exchange(own.touched, changes_.mark()) != changes_.mark()) changes_.touch(head_key(ns), *this);
  hash_ -= head_hash(ns, own);
  own.compacted = compacted;
  own.keep_from = keep_from;
  hash_ += head_hash(ns, own);
}

void Histories::drop_chunk(All::iterator history) {
  auto& [ns, own] = *history;
  PATRONUS_INVARIANT(!own.chunks.empty() && own.chunks.front().count <= own.changes.size(),
                     "a history has the changes of its chunks");
  PATRONUS_INVARIANT(own.chunks.front().bytes <= own.bytes && own.bytes <= bytes_,
                     "the bytes of each chunk are counted");
  const Chunk chunk = own.chunks.front();
  changes_.touch(chunk_key(ns, chunk.number), *this);
  share(history, false);
  set_head(history, own.changes[chunk.count - 1].revision, own.keep_from);
  const auto end = own.changes.begin() + static_cast<std::ptrdiff_t>(chunk.count);
  for (auto change = own.changes.begin(); change != end; ++change) {
    change->before.prefetch();
    change->after.prefetch();
  }
  own.changes.erase(own.changes.begin(), end);
  own.chunks.pop_front();
  own.bytes -= chunk.bytes;
  bytes_ -= chunk.bytes;
  dropped_bytes_ += own.budget ? 0 : chunk.bytes;
  hash_ -= chunk.hash;
  share(history, true);
}

void Histories::remove(All::iterator history) {
  while (!history->second.chunks.empty()) drop_chunk(history);
  PATRONUS_INVARIANT(history->second.changes.empty() && history->second.bytes == 0,
                     "each change belongs to a chunk");
  changes_.touch(head_key(history->first), *this);
  share(history, false);
  hash_ -= head_hash(history->first, history->second);
  dropped_bytes_ += kHistoryOverheadBytes;
  all_.erase(history);
}

void Histories::trim(All::iterator history, Compacted& floor) {
  const History& own = history->second;
  while (own.bytes > own.budget.value_or(UINT64_MAX) || own.changes.size() > limits::kHistoryChangesMax)
    drop_chunk(history);
  while (shared_bytes_ > (MUTANT(kTrimSharedHistoryEarly) ? shared_budget() / 4 * 3 : shared_budget())) {
    PATRONUS_INVARIANT(!by_size_.empty() && by_size_.size() == by_age_.size(),
                       "shared bytes belong to an indexed history");
    const auto& [size, largest] = *by_size_.rbegin();
    const bool is_unfair = size > shared_budget() / limits::kHistoryFairShare;
    const auto loser = all_.find(is_unfair ? largest : by_age_.begin()->second);
    if (loser->second.chunks.empty()) {
      floor.raise(std::max(loser->second.compacted, loser->second.keep_from));
      remove(loser);
    } else {
      drop_chunk(loser);
    }
  }
}

void Histories::set_budget(std::string_view ns, Budget budget, Compacted& floor) {
  // A namespace with its own budget needs a history at once, so that it doesn't depend on the floor, which
  // other namespaces raise.
  const auto history = budget ? make(ns, budget, floor.revision()) : all_.find(ns);
  if (history == all_.end()) return;
  share(history, false);
  history->second.budget = budget;
  share(history, true);
  trim(history, floor);
}

void Histories::end(std::string_view ns, Index revision, Budget budget, Compacted& floor) {
  const auto history = make(ns, budget, floor.revision());
  while (!history->second.chunks.empty()) drop_chunk(history);
  share(history, false);
  set_head(history, std::max(revision, history->second.compacted), Index{});
  share(history, true);
  trim(history, floor);
}

bool Histories::compact(std::string_view ns, Index oldest, Budget budget, Compacted& floor) {
  if (oldest < of(ns, floor.revision()).oldest()) return false;
  if (!oldest) return true;
  const auto history = make(ns, budget, floor.revision());
  const History& own = history->second;
  if (oldest == own.keep_from) return false;
  set_head(history, own.compacted, oldest);
  while (!own.chunks.empty() && own.changes[own.chunks.front().count - 1].revision < oldest)
    drop_chunk(history);
  trim(history, floor);
  return true;
}

void Histories::remove_all() {
  while (!all_.empty()) remove(all_.begin());
}

}  // namespace patronus
