#include "core/state/version_one/room.h"

#include "core/state/kv/key_rows.h"

namespace patronus::version_one {
namespace {

constexpr size_t kNumberBytesMax = 20;

bool applies(const Transaction& keys) { return keys.terms().version < protocol::kQuotaByGrowth; }

size_t put_growth(std::string_view key, size_t value, std::string_view content_type, bool ends) {
  return key_cost(key.size(), value, content_type.size()) + (ends ? kExpiryOverheadBytes : 0);
}

}  // namespace

bool lacks_room(const PutOp& op, const Transaction& keys) {
  return applies(keys) &&
         put_growth(op.key, op.value.size(), op.content_type, op.ttl_ms != 0) > keys.room().ordinary;
}

bool lacks_room(const BatchOp& op, const std::vector<const BatchStep*>& steps, const Transaction& keys) {
  if (!applies(keys)) return false;
  size_t added = 0;
  for (const BatchStep* step : steps) {
    if (step->kind != StepKind::kPut) continue;
    const KeyView content = step->keeps_value ? keys.keys().get(op.ns, step->key).value()
                                              : KeyView{step->key, step->value.view(), step->content_type};
    added += put_growth(step->key, content.value.size(), content.content_type,
                        step->ttl_ms != 0 || step->lease || step->keeps_life);
  }
  return added > keys.room().ordinary;
}

bool lacks_room(const EditOp& op, const Transaction& keys) {
  if (!applies(keys)) return false;
  size_t added = 0;
  for (const Edit& edit : op.edits) {
    const bool ends = edit.life == EditLife::kLimited;
    const size_t value = edit.kind == EditKind::kAdd ? kNumberBytesMax : edit.value.size();
    if (edit.kind == EditKind::kKeep && ends) added += kExpiryOverheadBytes;
    if (stores_value(edit)) added += put_growth(edit.key, value, kValueType, ends);
  }
  return added > keys.room().ordinary;
}

}  // namespace patronus::version_one
