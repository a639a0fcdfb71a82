// The recent changes of keys. They are part of the replicated state, so clients can watch them and read old
// revisions on any node. Each namespace has its own history (histories.h), except in cluster version 1, which
// has one log for all (shared_log.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/protocol.h"
#include "core/state/component.h"
#include "core/state/history/change.h"
#include "core/state/history/compacted.h"
#include "core/state/history/histories.h"
#include "core/state/history/kept_changes.h"
#include "core/state/history/key_feed.h"
#include "core/state/kv/keys.h"
#include "core/state/version_one/shared_log.h"

namespace patronus {

class ChangeLog : public StateComponent {
 public:
  static auto tables(auto& log) { return std::tie(log.compacted_, log.shared_, log.histories_); }

  ChangeList of(std::string_view ns) const;
  // Returns the changes for a watch that has seen all changes up to `seen`. If the history has dropped the
  // next changes, they may come from KeptChanges.
  ChangeList to_watch(std::string_view ns, Index seen) const;
  KeptChanges& kept() { return kept_; }
  const KeptChanges& kept() const { return kept_; }
  void expire(const Stamp& stamp) {
    kept_.expire(stamp.lease_ms);
    feed_.set_time(stamp.lease_ms);
  }
  // Visits every namespace that was changed or compacted after this revision, and perhaps others. Returns
  // false if that is no longer known.
  [[nodiscard]] bool for_each_changed(Index after,
                                      const std::function<void(std::string_view ns)>& visit) const;
  // The bytes that the changes count in their budgets. In version 1, bytes(ns) is always 0.
  size_t bytes() const { return shared_.bytes() + histories_.bytes(); }
  size_t bytes(std::string_view ns) const { return histories_.bytes(ns); }
  // The bytes in use in the shared budget, and the total that this process has dropped from it.
  size_t shared_bytes() const { return shared_.bytes() + histories_.shared_bytes(); }
  uint64_t dropped_bytes() const { return shared_.dropped_bytes() + histories_.dropped_bytes(); }
  uint64_t hash() const { return compacted_.hash() + shared_.hash() + histories_.hash(); }
  // The feed is not part of the replicated state, so readers may change it.
  KeyFeed& feed() const { return feed_; }

  // The changes of an entry come in order. `before_hash` is that of the replaced value, if it is at hand.
  void add(std::string_view ns, KeyChange change, const Registry& registry,
           std::optional<uint64_t> before_hash = {});
  // Discards a namespace's history up to this revision, because that entry changed too many keys to list.
  void end(std::string_view ns, Index revision, const Registry& registry);
  // Compacts the namespace so that `oldest` is its oldest readable revision; `at` is the current entry.
  // Returns false if the namespace is already compacted that far.
  [[nodiscard]] bool compact(std::string_view ns, Index oldest, Index at, const Registry& registry);
  // As end() for all namespaces, which keep their budgets.
  void forget(Index revision, const Registry& registry);
  void set_budget(std::string_view ns, Histories::Budget budget);
  // Gives each namespace its own history if the cluster has reached that version.
  void follow(protocol::Version version);

  // The store calls each component by its own type.
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method)
  void load_base(const Base& base) { recent_after_ = base.index; }
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how);
  [[nodiscard]] std::optional<std::string> finish_loading(const Keys& keys, protocol::Version version);

 private:
  void note_recent(std::string_view ns, Index revision);

  Compacted compacted_;
  SharedLog shared_;
  Histories histories_;
  bool is_divided_ = false;
  KeptChanges kept_;
  // Not part of the state: the namespaces that have changed after a revision, each with its last change.
  std::deque<std::pair<Index, std::string>> recent_;
  Index recent_after_;
  mutable KeyFeed feed_;
};

}  // namespace patronus
