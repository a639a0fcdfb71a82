#include "io/node/version_one/refusals.h"

#include <algorithm>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "io/base/json/utf8.h"

namespace patronus::version_one {
namespace {

bool is_binary(std::string_view key) { return has_control_character(key) || !json::is_valid_utf8(key); }

bool has_binary(const std::vector<BatchStep>& steps) {
  return std::ranges::any_of(steps, [](const BatchStep& step) {
    return step.kind == StepKind::kPut ? is_binary(step.key)
                                       : step.end.empty() && has_control_character(step.key);
  });
}

}  // namespace

bool has_binary_key(const StateView& store, const WriteOp& op) {
  if (store.version() >= protocol::kWideKeys) return false;
  if (const auto* put = std::get_if<PutOp>(&op)) return is_binary(put->key);
  if (const auto* edits = std::get_if<EditOp>(&op))
    return std::ranges::any_of(edits->edits, is_binary, &Edit::key);
  const auto* batch = std::get_if<BatchOp>(&op);
  if (batch == nullptr) return false;
  return has_binary(batch->then) || (batch->otherwise && has_binary(*batch->otherwise)) ||
         std::ranges::any_of(batch->branches, [](const BatchBranch& branch) {
           return has_binary(branch.then) || has_binary(branch.otherwise);
         });
}

bool lacks_room_for_edits(const StateView& store) {
  return store.version() < protocol::kQuotaByGrowth &&
         store.room() < store.quota() / limits::kEditsReservedShare;
}

}  // namespace patronus::version_one
