// Executes edits (edit_ops.h).
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/number_text.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/writes.h"
#include "core/state/version_one/room.h"

namespace patronus {
namespace {

// Which edits are refused for lack of room.
enum class Lack : uint8_t { kNone, kForValues, kForExpiries };

// `end` and `new_end`: when the key expires, and when it would; 0: never.
bool meets(EditIf condition, bool exists, int64_t end, int64_t new_end) {
  switch (condition) {
    case EditIf::kAlways:
      return true;
    case EditIf::kMissing:
      return !exists || MUTANT(kSetExisting);
    case EditIf::kExists:
      return exists;
    case EditIf::kEndless:
      return end == 0;
    case EditIf::kEnding:
      return end != 0;
    case EditIf::kLater:
      return end != 0 && new_end > end;
    case EditIf::kSooner:
      return end == 0 || new_end < end;
    case EditIf::kEndingAndSooner:
      return end != 0 && new_end < end;
  }
  return false;
}

// Computes the new value of kAdd or kAppend, and the number in the result.
EditOutcome compute(const Edit& edit, const std::optional<KeyView>& old, size_t bytes_max, Blob& value,
                    int64_t& number) {
  if (edit.kind == EditKind::kAdd) {
    const std::optional<int64_t> before = old ? exact_number(old->value) : 0;
    if (!before) return EditOutcome::kNoNumber;
    if (__builtin_add_overflow(*before, edit.number, &number)) return EditOutcome::kOverflow;
    value = Blob(std::to_string(number));
    return EditOutcome::kDone;
  }
  const std::string_view before = old ? old->value : std::string_view();
  if (before.size() + edit.value.size() > bytes_max) return EditOutcome::kTooLarge;
  std::string all;
  all.reserve(before.size() + edit.value.size());  // append() alone could take twice as much
  value = Blob(std::move(all.append(before).append(edit.value.view())));
  number = static_cast<int64_t>(value.size());
  return EditOutcome::kDone;
}

// `kept`: bytes of values that the operation stores again.
EditOutcome execute(const std::string& ns, const Edit& edit, Lack lack, size_t& kept, Transaction& keys,
                    EditResult& result) {
  const std::optional<KeyView> old = keys.keys().get(ns, edit.key);
  const int64_t now_ms = keys.keys().lease_ms();
  const int64_t end = old ? Leases(keys.keys()).end_of(*old) : 0;
  const bool ends = edit.life == EditLife::kLimited;
  if (edit.returns_old && old) result.old = old->own_value();
  if (edit.kind == EditKind::kKeep)
    result.number = !old ? -2 : end == 0 ? -1 : std::max<int64_t>(end - now_ms, 0);
  if ((!stores_value(edit) && !old) || !meets(edit.condition, old.has_value(), end, now_ms + edit.ttl_ms))
    return EditOutcome::kUnmet;
  if (edit.kind == EditKind::kDelete || (ends && edit.ttl_ms == 0)) {
    keys.erase(ns, edit.key);
    return EditOutcome::kDone;
  }
  if (stores_value(edit) ? lack != Lack::kNone : ends && lack == Lack::kForExpiries)
    return EditOutcome::kQuotaFull;
  // A short command can store a long value again.
  if (old && (edit.kind == EditKind::kKeep || edit.kind == EditKind::kAppend)) {
    kept += old->value.size();
    if (kept > limits::kEditsKeptBytesMax) return EditOutcome::kTooLarge;
  }
  Blob computed;
  if (edit.kind == EditKind::kAdd || edit.kind == EditKind::kAppend) {
    const size_t bytes_max = key_limits(keys.terms().version).value_bytes;
    const EditOutcome outcome = compute(edit, old, bytes_max, computed, result.number);
    if (outcome != EditOutcome::kDone) return outcome;
  }
  // A new value has no type. A changed one keeps its type.
  KeyView content{.key = edit.key,
                  .content_type = !old || edit.kind == EditKind::kSet ? kValueType : old->content_type};
  content.set_value(edit.kind == EditKind::kSet ? edit.value : computed);
  if (edit.kind == EditKind::kKeep) content.share_value_of(*old);
  if (ends) content.expires_lease_ms = keys.expiry_after(edit.ttl_ms);
  if (edit.life == EditLife::kKeep && old) {
    content.expires_lease_ms = old->expires_lease_ms;
    content.lease = old->lease;
  }
  keys.put(ns, content);
  return EditOutcome::kDone;
}

}  // namespace

// If the edits don't fit, they are executed again without those that need room.
WriteResult run(const EditOp& op, Transaction& keys) {
  const auto is_faulty = [&](const Edit& one) {
    return key_fault(one.key, keys.terms().version).has_value();
  };
  if (namespace_fault(op.ns) || std::ranges::any_of(op.edits, is_faulty) ||
      std::ranges::count_if(op.edits, &Edit::returns_old) > 1)
    return refused(Outcome::kRefused);
  WriteResult result;
  const auto attempt = [&](Lack lack) {
    result.edits.assign(op.edits.size(), {});
    size_t kept = 0;
    for (size_t i = 0; i < op.edits.size(); ++i)
      result.edits[i].outcome = execute(op.ns, op.edits[i], lack, kept, keys, result.edits[i]);
    return !keys.commit(op.ns, lack == Lack::kNone ? Share::kEdits : Share::kOrdinary);
  };
  if (version_one::lacks_room(op, keys) || (!attempt(Lack::kNone) && !attempt(Lack::kForValues)))
    attempt(Lack::kForExpiries);
  return result;
}

}  // namespace patronus
