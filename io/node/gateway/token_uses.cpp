#include "io/node/gateway/token_uses.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/base/limits.h"
#include "core/base/number_text.h"
#include "core/state/system_data.h"
#include "io/node/limits.h"

namespace patronus {
namespace {

int64_t stored_use(const StateView& store, const std::string& token_id) {
  const std::optional<KeyView> use = store.kv().get(kTokenUseNamespace, token_id);
  return use ? exact_number(use->value).value_or(0) : 0;
}

}  // namespace

int64_t TokenUses::last(const StateView& store, const std::string& token_id) const {
  const auto own = uses_.find(token_id);
  return std::max(stored_use(store, token_id), own == uses_.end() ? 0 : own->second.wall_ms);
}

bool TokenUses::may_propose(std::string name, int64_t wall_ms) {
  if (std::abs(wall_ms - proposed_since_ms_) >= in_ms(limits::kTokenUseRetry)) {
    proposed_.clear();
    proposed_since_ms_ = wall_ms;
  }
  return proposed_.size() < limits::kUsersMax && proposed_.insert(std::move(name)).second;
}

std::optional<BatchOp> TokenUses::take_write(const StateView& store, int64_t wall_ms) {
  std::erase_if(uses_, [&](const auto& use) { return store.api_token(use.first) == nullptr; });
  BatchOp op{std::string(kTokenUseNamespace), {}, {}, std::nullopt};
  for (auto& [id, use] : uses_) {
    // A write may be lost or refused, for example because the quota is full.
    const bool is_due = use.wall_ms - stored_use(store, id) >= in_ms(limits::kTokenUsePrecision) &&
                        std::abs(wall_ms - use.proposed_wall_ms) >= in_ms(limits::kTokenUseRetry);
    if (!is_due || op.then.size() == limits::kBatchOpsMax / 2) continue;
    use.proposed_wall_ms = wall_ms;
    op.then.push_back({StepKind::kPut, id, Blob(std::to_string(use.wall_ms)), "text/plain"});
  }
  if (op.then.empty()) return std::nullopt;
  store.kv().for_each(kTokenUseNamespace, {"", kNoEnd}, SIZE_MAX, [&](const KeyView& stored) {
    const std::string id(stored.key);
    if (store.api_token(id) == nullptr) op.then.push_back({StepKind::kDelete, id, Blob(), ""});
    return op.then.size() < limits::kBatchOpsMax;
  });
  return op;
}

}  // namespace patronus
