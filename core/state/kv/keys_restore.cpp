// Replaces the keys by those of a snapshot.
#include "core/base/mutant.h"
#include "core/state/kv/keys.h"

namespace patronus {

// Walks over both sets of keys in order. Equal keys are skipped, and keep their revisions.
RestoreCounts Keys::become(const Staging& staging, Index at) {
  RestoreCounts counts;
  auto ns = namespaces_.begin();
  auto slot = Namespace::iterator{};
  bool is_inside = false;  // `ns` is a staged namespace, and `slot` a position in it
  const auto erase_until = [&](const std::string_view* key) {
    while (slot != ns->second.end() && (key == nullptr || slot->first < *key)) {
      if (MUTANT(kRestoreKeepsOthers)) {
        ++slot;
        continue;
      }
      if (!MUTANT(kForgetRestoredRow)) touch(ns->first, slot->first);
      slot = take_out(ns->first, ns->second, slot);
      ++counts.deleted;
    }
  };
  const auto leave = [&] {
    erase_until(nullptr);
    ns = ns->second.empty() ? namespaces_.erase(ns) : std::next(ns);
    is_inside = false;
  };
  const auto pass_until = [&](const std::string_view* name) {
    while (ns != namespaces_.end() && (name == nullptr || ns->first < *name)) {
      if (is_system_namespace(ns->first)) {
        ++ns;
        continue;
      }
      slot = ns->second.begin();
      leave();
    }
  };
  for (const auto& [number, piece] : staging.pieces()) {
    StagedReader in(piece.view());
    while (const std::optional<StagedRow> row = in.next()) {
      if (row->ns == kStagedTables) break;
      if (row->lease && lease_record(row->lease) == nullptr && !MUTANT(kRestoreWithoutLease)) continue;
      const Lifetime life = life_of(row->ttl_ms, row->lease);
      if (is_inside && ns->first != row->ns) leave();
      if (!is_inside) {
        pass_until(&row->ns);
        if (ns == namespaces_.end() || ns->first != row->ns)
          ns = namespaces_.emplace_hint(ns, std::string(row->ns), Namespace{});
        slot = ns->second.begin();
        is_inside = true;
      }
      erase_until(&row->key);
      const bool is_there = slot != ns->second.end() && slot->first == row->key;
      if (is_there) {
        const Record& record = slot->second.record;
        const bool is_equal = record.content_type == row->content_type && record.value.view() == row->value;
        if (is_equal && record.expires_lease_ms == life.expires_lease_ms && record.lease == life.lease) {
          ++counts.unchanged;
          ++slot;
          continue;
        }
      }
      touch(row->ns, row->key);
      if (!is_there) slot = ns->second.emplace_hint(slot, std::string(row->key), Stored{});
      assign(ns->first, slot, Blob(std::string(row->value)), row->content_type, at, life);
      ++counts.put;
      ++slot;
    }
  }
  if (is_inside) leave();
  pass_until(nullptr);
  return counts;
}

}  // namespace patronus
