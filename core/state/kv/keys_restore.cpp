// Replaces the keys by those of a snapshot.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "core/state/kv/leases.h"
#include "core/state/kv/writes.h"

namespace patronus {
namespace {

// The views point into the staged pieces.
void for_each_staged(const Staging& staging, const Transaction& keys, const auto& visit) {
  for (const auto& [number, piece] : staging.pieces()) {
    StagedReader in(piece.view());
    while (const std::optional<StagedRow> row = in.next()) {
      const bool is_orphan = row->lease && !Leases(keys.keys()).lives(row->lease);
      if (row->ns == kStagedTables || (is_orphan && !MUTANT(kRestoreWithoutLease))) continue;
      visit(row->ns,
            KeyView{row->key, row->value, row->content_type, keys.expiry_after(row->ttl_ms), row->lease});
    }
  }
}

// Removes the keys of clients that aren't staged.
uint64_t remove_others(const Staging& staging, Transaction& keys) {
  std::map<std::string_view, std::vector<std::string_view>> staged;
  for_each_staged(staging, keys,
                  [&](std::string_view ns, const KeyView& one) { staged[ns].push_back(one.key); });
  std::vector<std::string> namespaces;
  for (const auto& [ns, space] : keys.keys().spaces()) {
    if (!is_system_namespace(ns)) namespaces.push_back(ns);
  }
  uint64_t deleted = 0;
  for (const std::string& ns : namespaces) {
    std::vector<std::string_view>& names = staged[ns];
    // Long keys come in the order of their rows.
    if (!std::ranges::is_sorted(names)) std::ranges::sort(names);
    const Space& space = keys.keys().space(ns);
    std::vector<Item> others;
    auto next = names.begin();
    for (const Item& item : space.items) {
      while (next != names.end() && *next < item.key()) ++next;
      const bool is_cleared = space.is_cleared(item.view());
      if (!is_cleared && next != names.end() && *next == item.key()) continue;
      others.push_back(item);
      deleted += is_cleared ? 0 : 1;
    }
    for (; !others.empty(); others.pop_back()) keys.overwrite(ns, others.back().key(), {});
  }
  return deleted;
}

}  // namespace

RestoreCounts restore_keys(const Staging& staging, Transaction& keys) {
  RestoreCounts counts;
  if (!MUTANT(kRestoreKeepsOthers)) counts.deleted = remove_others(staging, keys);
  for_each_staged(staging, keys, [&](std::string_view ns, KeyView one) {
    const std::optional<KeyView> old = keys.keys().find(ns, one.key);
    if (old && old->content_type == one.content_type && old->value == one.value &&
        old->expires_lease_ms == one.expires_lease_ms && old->lease == one.lease) {
      ++counts.unchanged;
      return;
    }
    one.create_revision = old ? old->create_revision : keys.terms().at;
    one.mod_revision = keys.terms().at;
    one.version = old ? old->version + 1 : 1;
    keys.overwrite(ns, one.key, Item(one));
    ++counts.put;
  });
  return counts;
}

}  // namespace patronus
