#include "core/state/history/kept_changes.h"

#include <algorithm>
#include <iterator>

#include "core/base/assert.h"
#include "core/base/limits.h"

namespace patronus {
namespace {

constexpr int64_t kKeptChangesMs = 60'000;  // lease time for which a deletion is kept after its last change
constexpr std::ptrdiff_t kKeptEarlierChanges = 1'024;  // earlier changes kept for lagging watches
// Once a quarter of the limit is used, changes are kept without their old values.
constexpr size_t kKeptValuesShare = 4;
constexpr size_t kKeptChangeBytes = 80;  // besides key and values
constexpr size_t kKeptChangesFreedAtOnce = 1'024;

}  // namespace

void KeptChanges::begin(std::string_view ns, Index revision, const ChangeList& history, WorkMeter& meter) {
  if (history.compacted() >= revision) return;
  const auto own = history.after(revision.prev());
  const bool has_many = own - history.begin() > kKeptEarlierChanges;
  const Index after = has_many ? (own - kKeptEarlierChanges - 1)->revision : history.compacted();
  const auto [at, is_new] = all_.try_emplace({revision, std::string(ns)}, Kept{after});
  if (!is_new) return;
  at->second.until_lease_ms = lease_ms_ + kKeptChangesMs;
  for (auto change = history.after(after); change != history.end(); ++change) append(at->second, *change);
  meter.add(at->second.changes.size() * limits::kLookedKeyWork);
}

void KeptChanges::add_if_kept(std::string_view ns, const KeyChange& change) {
  const auto at = all_.find({change.revision, std::string(ns)});
  if (at == all_.end()) return;
  at->second.until_lease_ms = lease_ms_ + kKeptChangesMs;
  append(at->second, change);
  set_bytes_max(bytes_max_);
}

void KeptChanges::set_bytes_max(size_t bytes_max) {
  bytes_max_ = bytes_max;
  while (bytes_ > bytes_max_) discard(all_.begin());
}

void KeptChanges::append(Kept& kept, KeyChange change) {
  if (change.before && bytes_ > bytes_max_ / kKeptValuesShare) change.forget_replaced();
  size_t bytes = kKeptChangeBytes + change.key().size();
  for (const Item* item : {&change.before, &change.after}) bytes += *item ? item->view().value.size() : 0;
  kept.bytes += bytes;
  bytes_ += bytes;
  kept.changes.push_back(std::move(change));
}

std::optional<ChangeList> KeptChanges::after(std::string_view ns, Index seen) const {
  for (auto at = all_.lower_bound({seen.next(), ""}); at != all_.end(); ++at) {
    const auto& [name, kept] = *at;
    // A refused deletion has no changes, and its list must not hide a later deletion.
    const bool has_unseen = !kept.changes.empty() && kept.changes.back().revision > seen;
    if (name.second == ns && kept.after <= seen && has_unseen)
      return ChangeList(kept.after, &kept.changes).up_to(name.first);
  }
  return std::nullopt;
}

KeptChanges::All::iterator KeptChanges::discard(All::iterator at) {
  PATRONUS_INVARIANT(at != all_.end() && bytes_ >= at->second.bytes,
                     "the bytes are those of the kept deletions");
  bytes_ -= at->second.bytes;
  garbage_.push_back(std::move(at->second.changes));
  return all_.erase(at);
}

void KeptChanges::drop(std::optional<std::string_view> ns) {
  for (auto at = all_.begin(); at != all_.end();)
    at = !ns || at->first.second == *ns ? discard(at) : std::next(at);
}

void KeptChanges::expire(int64_t lease_ms) {
  lease_ms_ = lease_ms;
  while (!all_.empty() && all_.begin()->second.until_lease_ms <= lease_ms) discard(all_.begin());
}

void KeptChanges::free_some(WorkMeter& meter) {
  std::deque<KeyChange>& changes = garbage_.front();
  const size_t count = std::min(changes.size(), kKeptChangesFreedAtOnce);
  changes.resize(changes.size() - count);
  meter.add(count * limits::kLookedKeyWork);
  if (changes.empty()) garbage_.pop_front();
}

}  // namespace patronus
