// Executes writes of single keys, and clears and compacts namespaces.
#include "core/state/kv/writes.h"

#include "core/base/mutant.h"
#include "core/state/rights/closures.h"
#include "core/state/version_one/room.h"

namespace patronus {
namespace {

// nullopt if the key is as expected.
std::optional<WriteResult> unexpected(const std::optional<KeyView>& old, const Expected& expected) {
  if (!expected || MUTANT(kIgnoreExpected) || (old ? old->mod_revision : Index{}) == *expected)
    return std::nullopt;
  WriteResult result = refused(Outcome::kPreconditionFailed);
  if (old) result.record = old->numbers();
  return result;
}

}  // namespace

WriteResult run(const PutOp& op, Transaction& keys) {
  if (namespace_fault(op.ns) || key_fault(op.key, keys.terms().version)) return refused(Outcome::kRefused);
  if (op.expected) {
    if (auto refusal = unexpected(keys.keys().get(op.ns, op.key), op.expected)) return *refusal;
  }
  if (version_one::lacks_room(op, keys)) return refused(Outcome::kQuotaExceeded);
  KeyView content{.key = op.key,
                  .content_type = MUTANT(kMisapplyPuts) ? op.ns : op.content_type,
                  .expires_lease_ms = keys.expiry_after(op.ttl_ms)};
  content.set_value(op.value);
  WriteResult result;
  result.record = keys.put(op.ns, content).numbers();
  result.created = result.record.version == 1;
  if (std::optional<WriteResult> refusal = keys.commit(op.ns, Share::kOrdinary)) return *refusal;
  return result;
}

WriteResult run(const DeleteOp& op, Transaction& keys) {
  if (is_lease_namespace(op.ns)) return refused(Outcome::kRefused);
  const std::optional<KeyView> old = keys.keys().get(op.ns, op.key);
  if (auto refusal = unexpected(old, op.expected)) return *refusal;
  if (!old) return refused(Outcome::kNotFound);
  if (!MUTANT(kKeepDeleted)) keys.remove(op.ns, op.key);
  keys.commit();
  return {};
}

WriteResult run(const ClearOp& op, Transaction& keys) {
  if (namespace_fault(op.ns)) return refused(Outcome::kRefused);
  const std::optional<KeyView> settings = keys.keys().get(kSettingsNamespace, op.ns);
  if (auto refusal = unexpected(settings, op.expected)) return *refusal;
  const size_t count = keys.keys().count(op.ns);
  if (op.drops_settings && !settings && count == 0) return refused(Outcome::kNotFound);
  keys.clear(op.ns);
  if (const NamespaceSettings& own = keys.keys().registry().settings(op.ns);
      op.drops_settings && own.is_private && keys.terms().version >= protocol::kClosedAccess &&
      !MUTANT(kRemovalOpens))
    keep_closed(op.ns, {.admits_earlier_tokens = own.admits_earlier_tokens}, keys);
  if (op.drops_settings) keys.erase(kSettingsNamespace, op.ns);
  keys.commit();
  return done(op.ns, count);
}

WriteResult run(const CompactOp& op, Transaction& keys) {
  if (namespace_fault(op.ns)) return refused(Outcome::kRefused);
  if (op.revision >= keys.terms().at) return refused(Outcome::kOutOfOrder);
  return keys.compact(op.ns, op.revision) ? WriteResult() : refused(Outcome::kNotFound);
}

}  // namespace patronus
