// What the comparisons of batches mean. Transactions of etcd that only read make them without an entry.
#pragma once

#include <optional>

#include "core/state/kv/item.h"
#include "core/state/kv/key_ops.h"

namespace patronus {

template <typename T>
bool relates(CompareRelation relation, const T& left, const T& right) {
  switch (relation) {
    case CompareRelation::kEqual:
      return left == right;
    case CompareRelation::kNotEqual:
      return left != right;
    case CompareRelation::kLess:
      return left < right;
    case CompareRelation::kGreater:
      return left > right;
  }
  return false;
}

// Whether it holds for one key of its range, or without `found` for a key that doesn't exist. Not for kLock.
[[nodiscard]] bool holds_for(const Compare& compare, const std::optional<KeyView>& found);

}  // namespace patronus
