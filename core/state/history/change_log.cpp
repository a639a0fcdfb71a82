#include "core/state/history/change_log.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/limits.h"

namespace patronus {

ChangeList ChangeLog::of(std::string_view ns) const {
  return is_divided_ ? histories_.of(ns, compacted_.revision())
                     : ChangeList(compacted_.revision(), shared_.of(ns));
}

ChangeList ChangeLog::to_watch(std::string_view ns, Index seen) const {
  const ChangeList history = of(ns);
  return history.compacted() <= seen ? history : kept_.after(ns, seen).value_or(history);
}

bool ChangeLog::for_each_changed(Index after, const std::function<void(std::string_view ns)>& visit) const {
  if (after < std::max(recent_after_, compacted_.revision())) return false;
  for (auto at = recent_.rbegin(); at != recent_.rend() && at->first > after; ++at) visit(at->second);
  return true;
}

void ChangeLog::note_recent(std::string_view ns, Index revision) {
  // The changes of a long write carry the revision of its first entry. Keep `recent_` sorted: readers learn
  // of these changes only when the write ends.
  if (!recent_.empty()) revision = std::max(revision, recent_.back().first);
  if (recent_.empty() || recent_.back().second != ns) recent_.emplace_back(revision, ns);
  recent_.back().first = revision;
  if (recent_.size() <= limits::kRecentNamespacesMax) return;
  recent_after_ = recent_.front().first;
  recent_.pop_front();
}

void ChangeLog::add(std::string_view ns, KeyChange change, const Registry& registry,
                    std::optional<uint64_t> before_hash) {
  note_recent(ns, change.revision);
  kept_.add(ns, change);
  PATRONUS_INVARIANT(!is_divided_ || shared_.empty(), "the log of version 1 stays empty after the upgrade");
  if (is_divided_) {
    histories_.add(ns, std::move(change), before_hash, registry.settings(ns).history_bytes, compacted_);
  } else {
    shared_.add(ns, std::move(change), compacted_);
  }
}

void ChangeLog::end(std::string_view ns, Index revision, const Registry& registry) {
  note_recent(ns, revision);
  feed_.add_all_keys(ns);
  kept_.drop(ns);
  histories_.end(ns, revision, registry.settings(ns).history_bytes, compacted_);
}

bool ChangeLog::compact(std::string_view ns, Index oldest, Index at, const Registry& registry) {
  note_recent(ns, at);
  if (!histories_.compact(ns, oldest, registry.settings(ns).history_bytes, compacted_)) return false;
  kept_.drop(ns);
  return true;
}

void ChangeLog::forget(Index revision, const Registry& registry) {
  feed_.add_all_namespaces();
  shared_.compact(revision, compacted_);
  histories_.remove_all();
  kept_.drop(std::nullopt);
  registry.for_each_settings([&](const std::string& ns, const NamespaceSettings& settings) {
    set_budget(ns, settings.history_bytes);
  });
}

void ChangeLog::set_budget(std::string_view ns, Histories::Budget budget) {
  if (is_divided_ && !namespace_fault(ns)) histories_.set_budget(ns, budget, compacted_);
}

void ChangeLog::follow(protocol::Version version) {
  if (is_divided_ || version < protocol::kNamespaces) return;
  is_divided_ = true;
  for (auto& [ns, changes] : shared_.take(compacted_.revision()))
    histories_.adopt(ns, std::move(changes), compacted_);
}

std::optional<std::string> ChangeLog::load_row(std::string_view key, std::string_view value,
                                               const Loading& how) {
  const auto kind = static_cast<RowKind>(key.front());
  if (kind == RowKind::kCompacted) return compacted_.load_row(key, value, how);
  if (kind == RowKind::kChange) return shared_.load_row(key, value, how, compacted_.revision());
  return histories_.load_row(key, value, how);
}

std::optional<std::string> ChangeLog::finish_loading(const Keys& keys, protocol::Version version) {
  is_divided_ = version >= protocol::kNamespaces;
  if (is_divided_ ? !shared_.empty() : histories_.hash() != 0)
    return "the changes of keys are those of another version";
  shared_.finish_loading();
  return histories_.finish_loading(keys);
}

}  // namespace patronus
