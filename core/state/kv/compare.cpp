#include "core/state/kv/compare.h"

namespace patronus {

bool holds_for(const Compare& compare, const std::optional<KeyView>& found) {
  const KeyView entry = found.value_or(KeyView{});
  const auto is_number = [&](uint64_t number) { return relates(compare.relation, number, compare.number); };
  switch (compare.target) {
    case CompareTarget::kExists:
      return is_number(found ? 1 : 0);
    case CompareTarget::kVersion:
      return is_number(entry.version);
    case CompareTarget::kModRevision:
      return is_number(entry.mod_revision.value);
    case CompareTarget::kCreateRevision:
      return is_number(entry.create_revision.value);
    case CompareTarget::kLease:
      return is_number(entry.lease.value);
    case CompareTarget::kValue:
      if (!found) return compare.relation == CompareRelation::kNotEqual;
      return relates(compare.relation, entry.value, compare.value.view());
    case CompareTarget::kLock:
      break;
  }
  return false;
}

}  // namespace patronus
