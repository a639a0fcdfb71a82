// Executes writes of single keys.
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/keys.h"

namespace patronus {
namespace {

bool is_expected(const Record* record, const Expected& expected) {
  if (!expected || MUTANT(kIgnoreExpected)) return true;
  return (record == nullptr ? Index{} : record->mod_revision) == *expected;
}

WriteResult precondition_failed(const Record* record) {
  WriteResult result;
  result.outcome = Outcome::kPreconditionFailed;
  if (record != nullptr) result.record = numbers_of(*record);
  return result;
}

}  // namespace

WriteResult Keys::apply(const PutOp& op, const KeyWrite& write) {
  if (namespace_fault(op.ns) || key_fault(op.key)) return refused(Outcome::kRefused);
  const Position at = position_of(op.ns, op.key);
  const bool exists = at.is_taken && !is_expired(at.slot->second.record);
  const Record* record = exists ? &at.slot->second.record : nullptr;
  if (!is_expected(record, op.expected)) return precondition_failed(record);
  const size_t replaced =
      at.is_taken && write.room.is_by_growth ? record_cost(op.key, at.slot->second.record) : 0;
  if (growth(replaced, put_growth(op.key, op.value.size(), op.content_type, op.ttl_ms != 0)) >
      write.room.ordinary)
    return refused(Outcome::kQuotaExceeded);
  WriteResult result;
  result.created = !exists;
  const Lifetime life = life_of(op.ttl_ms);
  const std::string& type = MUTANT(kMisapplyPuts) ? op.ns : op.content_type;
  result.record = numbers_of(put_at(at, {op.ns, op.key}, op.value, type, life, write));
  return result;
}

WriteResult Keys::apply(const DeleteOp& op, const KeyWrite& write) {
  if (is_lease_namespace(op.ns)) return refused(Outcome::kRefused);
  const Record* record = get(op.ns, op.key);
  if (!is_expected(record, op.expected)) return precondition_failed(record);
  const bool is_done = MUTANT(kKeepDeleted) ? record != nullptr : erase(op.ns, op.key, write);
  return is_done ? WriteResult{} : refused(Outcome::kNotFound);
}

}  // namespace patronus
