// Executes edits (edit_ops.h).
#include <algorithm>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/number_text.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/keys.h"

namespace patronus {
namespace {

// Like a value that is written over HTTP without a type.
constexpr std::string_view kValueType = "application/octet-stream";
constexpr size_t kNumberBytesMax = 20;

// An upper bound of what the edit adds to the state, whatever is there.
size_t growth_max(const Edit& edit) {
  const size_t expiry = edit.life == EditLife::kLimited ? kExpiryOverheadBytes : 0;
  if (edit.kind == EditKind::kDelete) return 0;
  if (edit.kind == EditKind::kKeep) return expiry;
  const size_t value = edit.kind == EditKind::kAdd ? kNumberBytesMax : edit.value.size();
  return key_cost(edit.key.size(), value, kValueType.size()) + expiry;
}

EditResult refused(EditResult result, EditOutcome outcome) {
  result.outcome = outcome;
  return result;
}

}  // namespace

WriteResult Keys::apply(const EditOp& op, const KeyWrite& write) {
  const auto& edits = op.edits;
  const bool is_valid =
      !namespace_fault(op.ns) &&
      std::none_of(edits.begin(), edits.end(), [](const Edit& one) { return key_fault(one.key); }) &&
      std::count_if(edits.begin(), edits.end(), [](const Edit& one) { return one.returns_old; }) <= 1;
  if (!is_valid) return patronus::refused(Outcome::kRefused);
  size_t added = 0;
  for (const Edit& edit : edits) added += growth_max(edit);
  if (added > write.room.ordinary && write.room.is_by_growth) {
    added = 0;
    for (const Edit& edit : edits) added += growth_by(op.ns, edit);
  }
  WriteResult result;
  result.edits.reserve(edits.size());
  size_t kept = 0;
  for (const Edit& edit : edits)
    result.edits.push_back(execute(op.ns, edit, added <= write.room.ordinary, kept, write));
  return result;
}

size_t Keys::growth_by(std::string_view ns, const Edit& edit) const {
  const Record* record = get(ns, edit.key);
  if (record == nullptr) return edit.kind == EditKind::kKeep ? 0 : growth_max(edit);
  if (edit.kind == EditKind::kDelete) return 0;
  size_t content = record->value.size() + record->content_type.size();
  if (edit.kind == EditKind::kSet) content = edit.value.size() + kValueType.size();
  if (edit.kind == EditKind::kAppend) content += edit.value.size();
  const std::optional<int64_t> number =
      edit.kind == EditKind::kAdd ? exact_number(record->value.view()) : std::nullopt;
  if (int64_t sum = 0; number && !__builtin_add_overflow(*number, edit.number, &sum))
    content = std::to_string(sum).size() + record->content_type.size();
  const bool had_end = record->expires_lease_ms != 0 || record->lease;
  // An expiry that is dropped gives no room: the next edit of the same operation could set it again for free.
  return growth(record->value.size() + record->content_type.size(), content) +
         (edit.life == EditLife::kLimited && !had_end ? kExpiryOverheadBytes : 0);
}

EditResult Keys::execute(const std::string& ns, const Edit& edit, bool has_room, size_t& kept,
                         const KeyWrite& write) {
  const Record* record = get(ns, edit.key);
  EditResult result;
  if (edit.returns_old && record != nullptr) result.old = record->value;
  if (edit.kind == EditKind::kKeep) {
    const int64_t end = record == nullptr ? 0 : end_of(*record);
    result.number = record == nullptr ? -2 : end == 0 ? -1 : std::max<int64_t>(end - lease_ms_, 0);
  }
  const bool needs_key = edit.kind == EditKind::kKeep || edit.kind == EditKind::kDelete;
  if ((needs_key && record == nullptr) || !meets(edit, record)) return refused(result, EditOutcome::kUnmet);
  if (edit.kind == EditKind::kDelete || (edit.life == EditLife::kLimited && edit.ttl_ms == 0)) {
    erase(ns, edit.key, write);
    return result;
  }
  if (!has_room && growth_max(edit) > 0) return refused(result, EditOutcome::kQuotaFull);
  // A short command can store a long value again.
  if (record != nullptr && (edit.kind == EditKind::kKeep || edit.kind == EditKind::kAppend)) {
    kept += record->value.size();
    if (kept > limits::kEditsKeptBytesMax) return refused(result, EditOutcome::kTooLarge);
  }
  Blob value = edit.value;
  if (edit.kind == EditKind::kKeep) {
    value = record->value;
  } else if (edit.kind == EditKind::kAdd) {
    const std::optional<int64_t> before = record == nullptr ? 0 : exact_number(record->value.view());
    if (!before) return refused(result, EditOutcome::kNoNumber);
    if (__builtin_add_overflow(*before, edit.number, &result.number))
      return refused(result, EditOutcome::kOverflow);
    value = Blob(std::to_string(result.number));
  } else if (edit.kind == EditKind::kAppend) {
    const std::string_view before = record == nullptr ? std::string_view() : record->value.view();
    if (before.size() + value.size() > limits::kValueBytesMax) return refused(result, EditOutcome::kTooLarge);
    if (!before.empty()) {
      std::string all;
      all.reserve(before.size() + value.size());  // append() alone could take twice as much
      value = Blob(std::move(all.append(before).append(value.view())));
    }
    result.number = static_cast<int64_t>(value.size());
  }
  // A new value has no type. A changed one keeps its type.
  const bool is_new = record == nullptr || edit.kind == EditKind::kSet;
  const std::string type(is_new ? kValueType : record->content_type);
  Lifetime life;
  if (edit.life == EditLife::kLimited) life = life_of(edit.ttl_ms);
  if (edit.life == EditLife::kKeep && record != nullptr) life = {record->expires_lease_ms, record->lease};
  put(ns, edit.key, value, type, life, write);
  return result;
}

int64_t Keys::end_of(const Record& record) const {
  const Record* lease = record.lease ? lease_record(record.lease) : nullptr;
  return lease == nullptr ? record.expires_lease_ms : lease->expires_lease_ms;
}

bool Keys::meets(const Edit& edit, const Record* record) const {
  const int64_t end = record == nullptr ? 0 : end_of(*record);
  const int64_t new_end = lease_ms_ + edit.ttl_ms;
  switch (edit.condition) {
    case EditIf::kAlways:
      return true;
    case EditIf::kMissing:
      return record == nullptr || MUTANT(kSetExisting);
    case EditIf::kExists:
      return record != nullptr;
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

}  // namespace patronus
