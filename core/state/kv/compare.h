// Evaluates the comparisons of batches. Read-only etcd transactions evaluate them too, without a log entry.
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

// True if the comparison holds for one key of its range. `found` is nullopt for a missing key. It doesn't
// handle kLock.
[[nodiscard]] bool holds_for(const Compare& compare, const std::optional<KeyView>& found);

}  // namespace patronus
