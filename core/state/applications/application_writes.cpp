#include "core/state/applications/application_writes.h"

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/state/kv/writes.h"
#include "core/state/rights/closures.h"

namespace patronus {
namespace {

std::optional<WriteResult> check_revision(const std::string& name, const Expected& expected,
                                          const Keys& keys) {
  const std::optional<KeyView> stored = keys.get(kApplicationNamespace, name);
  if (!stored && expected != Index{}) return refused(Outcome::kNotFound);
  if (!stored || !expected || *expected == stored->mod_revision) return std::nullopt;
  WriteResult result = refused(Outcome::kPreconditionFailed);
  result.record = stored->numbers();
  return result;
}

Outcome check_names(const PutApplicationOp& op, const Registry& registry) {
  const auto is_anothers = [&](std::string_view owner) { return !owner.empty() && owner != op.name; };
  for (const std::string& ns : op.application.namespaces(op.name)) {
    if (namespace_fault(ns)) return Outcome::kRefused;
    if (is_anothers(registry.owner_of(ns))) return Outcome::kNameTaken;
  }
  for (const LoginHost& login : op.application.hosts) {
    if (is_anothers(registry.application_at(login.host))) return Outcome::kNameTaken;
  }
  return Outcome::kOk;
}

Outcome add_token(const NamedToken& named, Transaction& keys) {
  const Registry& registry = keys.keys().registry();
  if (key_fault(named.id) || registry.token(named.id) != nullptr) return Outcome::kRefused;
  if (registry.tokens().size() >= limits::kApiTokensMax) return Outcome::kLimitReached;
  keys.put(kApiTokenNamespace, {named.id, encode(named.token)});
  return Outcome::kOk;
}

WriteResult change(const PutApplicationOp& op, Transaction& keys) {
  const Registry& registry = keys.keys().registry();
  if (auto refusal = check_revision(op.name, op.expected, keys.keys())) return *refusal;
  if (const Outcome names = check_names(op, registry); names != Outcome::kOk) return refused(names);
  if (!op.expected && registry.applications().size() >= limits::kApplicationsMax)
    return refused(Outcome::kLimitReached);
  const std::string value = serialized(op.application);
  if (value.size() > limits::kApplicationBytesMax) return refused(Outcome::kTooLarge);
  if (const Outcome added = op.token ? add_token(*op.token, keys) : Outcome::kOk; added != Outcome::kOk)
    return refused(added);
  WriteResult result;
  result.record = keys.put(kApplicationNamespace, {op.name, value}).numbers();
  result.created = !op.expected;
  return keys.commit(kApplicationNamespace, Share::kSystem).value_or(result);
}

std::vector<std::string> token_ids_of(const std::string& name, const Keys& keys) {
  keys.meter().add(keys.registry().tokens().size() * limits::kRedisFindWork);
  return keys.registry().tokens_of(name);
}

WriteResult change(const RotateApplicationOp& op, Transaction& keys) {
  const Registry& registry = keys.keys().registry();
  if (registry.application(op.name) == nullptr) return refused(Outcome::kNotFound);
  const int64_t now_ms = keys.terms().wall_ms;
  for (const std::string& id : token_ids_of(op.name, keys.keys())) {
    ApiToken token = *registry.token(id);
    const int64_t end_ms = token.expires_wall_ms == 0 ? INT64_MAX : token.expires_wall_ms;
    const bool is_replaced = std::ranges::binary_search(op.replaced, id);
    if (end_ms <= now_ms || (is_replaced && op.overlap_ms == 0)) {
      keys.remove(kApiTokenNamespace, id);
    } else if (is_replaced && now_ms + op.overlap_ms < end_ms) {
      token.expires_wall_ms = now_ms + op.overlap_ms;
      keys.put(kApiTokenNamespace, {id, encode(token)});
    }
  }
  if (const Outcome added = add_token(op.token, keys); added != Outcome::kOk) return refused(added);
  return keys.commit(kApiTokenNamespace, share_of_revocation(keys.terms().version)).value_or(WriteResult());
}

// Deletes the application's scripts and keyspace event settings, so that a later application with this name
// doesn't inherit them.
void remove_redis_state(const std::string& name, Transaction& keys) {
  keys.erase(kKeyEventsNamespace, name);
  std::vector<std::string> scripts;
  const auto& items = keys.keys().space(kScriptsNamespace).items;
  const std::string prefix = name + '/';
  for (auto at = items.lower_bound(prefix); at != items.end() && at->key().starts_with(prefix); ++at)
    scripts.emplace_back(at->key());
  for (const std::string& key : scripts) keys.remove(kScriptsNamespace, key);
}

WriteResult change(const RemoveApplicationOp& op, Transaction& keys) {
  if (op.expected == Index{}) return refused(Outcome::kPreconditionFailed);
  if (auto refusal = check_revision(op.name, op.expected, keys.keys())) return *refusal;
  const Application* application = keys.keys().registry().application(op.name);
  if (application == nullptr) return refused(Outcome::kNotFound);
  const std::vector<std::string> namespaces = application->namespaces(op.name);
  uint64_t deleted = 0;
  for (const std::string& ns : namespaces) {
    const size_t count = keys.keys().count(ns);
    deleted += count;
    // Even an empty namespace may have old values in its history.
    count > 0 ? keys.clear(ns) : keys.end_history(ns);
  }
  if (keys.terms().version >= protocol::kWholeRemovals) {
    size_t left = limits::kRemovedLocksMax;
    for (const std::string& ns : namespaces) left -= drop_locks(ns, left, keys);
  }
  for (const std::string& id : token_ids_of(op.name, keys.keys())) keys.remove(kApiTokenNamespace, id);
  if (keys.terms().version >= protocol::kClosedAccess) {
    keep_closed(op.name, {application->has_redis}, keys);
    if (!application->etcd_namespace.empty()) keep_closed(application->etcd_namespace, {}, keys);
  }
  for (const std::string& ns : namespaces) keys.erase(kSettingsNamespace, ns);
  remove_redis_state(op.name, keys);
  keys.remove(kApplicationNamespace, op.name);
  keys.commit();
  return done(op.name, deleted);
}

WriteResult change(const ConfirmTokenOp& op, Transaction& keys) {
  const ApiToken* present = keys.keys().registry().token(op.id);
  if (present == nullptr) return refused(Outcome::kNotFound);
  ApiToken token = *present;
  token.created_by = op.user_id;
  token.is_kept = false;
  token.follow(UserRole::kAdmin);
  keys.put(kApiTokenNamespace, {op.id, encode(token)});
  keys.commit();
  return done(op.id);
}

}  // namespace

WriteResult run(const ApplicationOp& op, Transaction& keys) {
  return std::visit([&](const auto& concrete) { return change(concrete, keys); }, op);
}

}  // namespace patronus
