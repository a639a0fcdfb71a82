// Replaces the keys by those of a snapshot, all in one entry, as clusters below protocol::kPreparedRestores
// do.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/writes.h"

namespace patronus {
namespace {

// The views point into the staged pieces.
void for_each_staged(const Staging& staging, const Transaction& keys, const auto& visit) {
  for (const auto& [number, piece] : staging.pieces()) {
    StagedReader in(piece.view());
    while (const std::optional<StagedRow> row = in.next()) {
      keys.keys().meter().add(limits::kLookedKeyWork + work_of_bytes(in.bytes().size()));
      const bool is_orphan = row->lease && !Leases(keys.keys()).lives(row->lease);
      if (!row->is_key() || (is_orphan && !MUTANT(kRestoreWithoutLease))) continue;
      KeyView one{row->key, {}, row->content_type, keys.expiry_after(row->ttl_ms), row->lease};
      one.type = row->type;
      one.set_stored(row->value);
      visit(row->ns, one);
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
    const auto is_less = [&](std::string_view a, std::string_view b) {
      keys.keys().meter().add(1);
      return a < b;
    };
    if (!std::ranges::is_sorted(names, is_less)) std::ranges::sort(names, is_less);
    const Space& space = keys.keys().space(ns);
    std::vector<Item> others;
    auto next = names.begin();
    for (const Item& item : space.items) {
      keys.keys().meter().add(limits::kLookedKeyWork);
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

// Gives a staged collection the id of the key's present one if they are equal, and else a new one. Returns
// its head.
std::string restore_collection(const KeyView& one, const Collection& staged,
                               const std::optional<KeyView>& old, Transaction& keys) {
  CollectionHead head = CollectionHead::of(one.head);
  head.size = staged.size();
  head.bytes = staged.cost();
  keys.keys().meter().add(work_of_bytes(staged.cost()));
  bool is_equal = old && old->type == one.type;
  if (is_equal) {
    head.id = CollectionHead::of(old->head).id;
    Tree::diff(keys.keys().elements().of(head.id).rows, staged.rows, [&](auto&&...) {
      keys.keys().meter().add(limits::kLookedKeyWork);
      is_equal = false;
    });
  }
  if (is_equal) return head.encoded();
  head.id = keys.keys().elements().next_id();
  keys.overwrite_elements(head.id, staged);
  return head.encoded();
}

}  // namespace

std::optional<StagedCollections> staged_collections(const Staging& staging, WorkMeter& meter) {
  StagedCollections all;
  std::map<uint64_t, ValueType> types;
  for (const auto& [number, piece] : staging.pieces()) {
    StagedReader in(piece.view());
    while (const std::optional<StagedRow> row = in.next()) {
      meter.add(limits::kChangedElementWork + work_of_bytes(in.bytes().size()));
      if (row->type != ValueType::kBytes &&
          !types.emplace(CollectionHead::of(row->value).id, row->type).second)
        return std::nullopt;
      if (row->ns != kStagedElements) continue;
      const ElementName name = ElementName::of(row->key);
      const auto type = types.find(name.collection);
      if (type == types.end() ||
          !all[name.collection].add_row(type->second, {name.name, row->value}, protocol::kCollections))
        return std::nullopt;
    }
  }
  for (const auto& [id, type] : types) {
    if (all[id].empty() && type != ValueType::kStream) return std::nullopt;
  }
  return all;
}

RestoreCounts restore_keys(const Staging& staging, const StagedCollections& collections, Transaction& keys) {
  RestoreCounts counts;
  if (!MUTANT(kRestoreKeepsOthers)) counts.deleted = remove_others(staging, keys);
  for_each_staged(staging, keys, [&](std::string_view ns, KeyView one) {
    const std::optional<KeyView> old = keys.keys().find(ns, one.key);
    const std::string head =
        one.is_collection()
            ? restore_collection(one, collections.at(CollectionHead::of(one.head).id), old, keys)
            : "";
    one.head = head;
    if (old && old->content_type == one.content_type && old->value == one.value && old->head == one.head &&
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
