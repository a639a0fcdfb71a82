#include "core/state/restore/retired_keys.h"

#include <tuple>

namespace patronus {
namespace {

size_t free_first(auto& all) {
  all.erase(all.begin());
  return 1;
}

}  // namespace

bool RetiredKeys::take_rows(RowBudget& budget, std::vector<Row>& out) {
  bool more = false;
  const auto take = [&](auto& table) {
    table.changes().feed(CopyTo::kCheckpoint).take(table, budget, out);
    more = more || table.changes().is_in_checkpoint();
  };
  for (Keys& keys : all_) std::apply([&](auto&... table) { (take(table), ...); }, Keys::tables(keys));
  return more;
}

bool RetiredKeys::can_free() const {
  const auto is_needed = [](const auto&... table) { return (table.changes().is_in_checkpoint() || ...); };
  return !all_.empty() && !std::apply(is_needed, Keys::tables(all_.front()));
}

void RetiredKeys::free_some(WorkMeter& meter) {
  for (size_t freed = 0; freed < limits::kRestoreStepRows;) {
    const size_t more = free_part(all_.front());
    if (more == 0) return all_.pop_front();
    meter.add(more * limits::kLookedKeyWork);
    freed += more;
  }
}

size_t RetiredKeys::free_part(Keys& keys) {
  if (!nodes_.empty()) return Tree::free_node(nodes_);
  if (!keys.elements_.all_.empty()) {
    Collection& collection = keys.elements_.all_.begin()->second.collection;
    collection.rows.give_up(nodes_);
    collection.by_score.give_up(nodes_);
    collection.by_end.give_up(nodes_);
    return free_first(keys.elements_.all_);
  }
  if (!keys.spaces_.empty()) {
    Space& space = keys.spaces_.begin()->second;
    if (!space.by_age.empty()) return space.by_age.drop_some();
    if (!space.by_field_end.empty()) return space.by_field_end.drop_some();
    if (!space.expiring.empty()) return space.expiring.drop_some();
    return space.items.empty() ? free_first(keys.spaces_) : space.items.drop_some();
  }
  if (!keys.attachments_.empty()) return keys.attachments_.drop_some();
  if (!keys.elements_.garbage_.empty()) return free_first(keys.elements_.garbage_);
  if (!keys.long_keys_.items_.empty()) return free_first(keys.long_keys_.items_);
  if (!keys.due_.empty()) return free_first(keys.due_);
  size_t dropped = 0;
  for (Changes* changes : {&keys.changes(), &keys.long_keys_.changes(), &keys.elements_.changes()})
    dropped += changes->feed(CopyTo::kCheckpoint).drop_changes(limits::kRestoreStepRows);
  return dropped;
}

}  // namespace patronus
