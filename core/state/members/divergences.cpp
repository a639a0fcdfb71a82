#include "core/state/members/divergences.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <utility>

#include "core/base/archive.h"
#include "core/state/store.h"

namespace patronus {
namespace {

std::string key_of_divergence(const Divergence& divergence) {
  return divergence.node + "/" + to_hex(divergence.incarnation.value) +
         (divergence.has_majority ? "" : "/disputed");
}

}  // namespace

bool is_recorded(const StateView& store, const Divergence& divergence) {
  return store.get(kDivergenceNamespace, key_of_divergence(divergence)).has_value();
}

BatchOp record(const Divergence& divergence) {
  const std::string key = key_of_divergence(divergence);
  const Compare is_missing{key, CompareTarget::kExists, CompareRelation::kEqual, 0, {}};
  const BatchStep put{StepKind::kPut, key, Blob(serialized(divergence)), {}, in_ms(limits::kDivergenceKept)};
  return {std::string(kDivergenceNamespace), {is_missing}, {put}, std::nullopt};
}

std::vector<Divergence> divergences_in(const StateView& store) {
  std::vector<Divergence> all;
  store.kv().for_each(kDivergenceNamespace, {"", kNoEnd}, SIZE_MAX, [&](const KeyView& stored) {
    if (std::optional<Divergence> decoded = deserialized<Divergence>(stored.value))
      all.push_back(std::move(*decoded));
    return true;
  });
  std::ranges::stable_sort(all, std::greater<>(), &Divergence::index);
  return all;
}

}  // namespace patronus
