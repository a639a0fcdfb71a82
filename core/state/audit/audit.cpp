#include "core/state/audit/audit.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "core/base/mutant.h"
#include "core/base/text.h"
#include "core/state/accounts/api_token.h"
#include "core/state/audit/access_changes.h"
#include "core/state/kv/access_keys.h"
#include "core/state/kv/leases/lock_place.h"
#include "core/state/operation_table.h"
#include "core/state/rights/registry.h"

namespace patronus {
namespace {

bool is_audited_namespace(std::string_view ns) {
  const SystemData* row = system_data(ns);
  return row != nullptr && row->audit == SystemData::Audit::kAudited;
}

std::string shortened(const std::string& text, size_t bytes_max) {
  return text.size() <= bytes_max ? text : text.substr(0, bytes_max - 3) + "...";
}

// Keys of the system whose values apply() doesn't read. The rest of the key is the record's object.
struct AuditedKeys {
  std::string_view ns;
  std::string_view prefix;
  const char* put;
  const char* deletion;
};
constexpr AuditedKeys kBalancerKeys{kJoinNamespace, "balancer.", "balancer.add", "balancer.remove"};
constexpr std::array<AuditedKeys, 7> kAuditedKeys{{
    {kJoinNamespace, "token.", "node.invite", "node.uninvite"},
    {kJoinNamespace, "authority-change", "authority.replace", "authority.replace"},
    kBalancerKeys,
    {kJoinNamespace, "front.settings", "balancer.set", "balancer.set"},
    {kJoinNamespace, "front.certificate", "balancer.certificate.set", "balancer.certificate.unset"},
    {kNotificationNamespace, "target.", "notify.add", "notify.remove"},
    {kNotificationNamespace, "pause", "notify.pause", "notify.resume"},
}};

// The first step says what a batch is about.
const AuditedKeys* audited_keys(const WriteOp& op) {
  const auto* batch = std::get_if<BatchOp>(&op);
  if (batch == nullptr || batch->then.empty()) return nullptr;
  const auto row = std::ranges::find_if(kAuditedKeys, [&](const AuditedKeys& keys) {
    return batch->ns == keys.ns && batch->then.front().key.starts_with(keys.prefix);
  });
  return row == kAuditedKeys.end() ? nullptr : &*row;
}

Audited audit_step(const AuditedKeys& keys, const BatchStep& step) {
  return audited(step.kind == StepKind::kDelete ? keys.deletion : keys.put,
                 shortened(step.key.substr(keys.prefix.size()), limits::kAuditObjectBytesMax));
}

// Of what nodes write there by themselves, only the enrolment of a load balancer is somebody's action.
Audited audit_keys(const Command& command, protocol::Version version) {
  const auto* batch = std::get_if<BatchOp>(&command.op);
  if (batch == nullptr || version < protocol::kBalancers) return std::nullopt;
  if (command.authority) {
    const AuditedKeys* keys = audited_keys(command.op);
    return keys == nullptr ? std::nullopt : audit_step(*keys, batch->then.front());
  }
  if (batch->ns != kBalancerKeys.ns) return std::nullopt;
  const auto enrolment = std::ranges::find_if(batch->then, [](const BatchStep& step) {
    return step.kind == StepKind::kPut && step.key.starts_with(kBalancerKeys.prefix);
  });
  return enrolment == batch->then.end() ? std::nullopt : audit_step(kBalancerKeys, *enrolment);
}

// As many grants as fit.
std::string described(const NamespaceSettings& settings) {
  std::vector<std::string> parts{settings.is_private ? "private" : "not private"};
  if (settings.quota_bytes) parts.push_back("quota " + std::to_string(*settings.quota_bytes));
  if (settings.history_bytes) parts.push_back("history " + std::to_string(*settings.history_bytes));
  if (settings.eviction == Eviction::kExpiring) parts.emplace_back("evicts");
  if (settings.eviction == Eviction::kOldest) parts.emplace_back("evicts the oldest");
  if (settings.eviction == Eviction::kNever) parts.emplace_back("never evicts");
  for (const Grant& grant : settings.grants) {
    parts.push_back(std::string(grantee_text(grant.kind)) + " " + grant.name +
                    (grant.access == Action::kWrite ? " writes" : " reads"));
  }
  return shortened(join(parts), limits::kAuditDetailBytesMax);
}

Audited audit_settings(const ClusterSettings& settings) {
  if (settings.history.empty()) return audited("config.set", "");
  const SettingsChange& change = settings.history.back();
  std::vector<std::string> names;
  std::vector<std::string> edits;
  for (const SettingEdit& edit : change.edits) {
    // Leading empty names get no separator. The text is part of the state.
    if (!names.empty() || !edit.name.empty()) names.push_back(edit.name);
    edits.push_back(edit.name + (edit.after ? "=" + *edit.after : " unset"));
  }
  return audited(change.rolled_back_to ? "config.rollback" : "config.set",
                 shortened(join(names), limits::kAuditObjectBytesMax),
                 shortened(join(edits), limits::kAuditDetailBytesMax));
}

Audited audit_config(std::string_view key, std::string_view value) {
  if (key == kSecretKey) {
    const SecretRecord record = deserialized<SecretRecord>(value).value_or(SecretRecord{});
    if (record.previous.empty() && !record.retired.empty())
      return audited("secret.retire", record.retired.back());
    return audited("secret.switch", record.active, "from " + record.previous);
  }
  if (key == kProviderKey) {
    const std::optional<ProviderRecord> record = deserialized<ProviderRecord>(value);
    return record ? audited("sso.set", record->issuer, record->change) : audited("sso.remove", "");
  }
  if (key == kBackupKey) {
    const std::optional<BackupRecord> record = deserialized<BackupRecord>(value);
    return record ? audited("backup.set", "", record->change) : audited("backup.unset", "");
  }
  if (key.starts_with(kWeightKeyPrefix))
    return audited("node.weight", std::string(key.substr(kWeightKeyPrefix.size(), limits::kNodeIdBytesMax)),
                   value.empty() ? "100" : std::string(value.substr(0, 3)));
  return audit_settings(deserialized<ClusterSettings>(value).value_or(ClusterSettings{}));
}

// Returns "held by NAME", or nullopt if the lease is that of the user `except`.
std::optional<std::string> holder_of(LeaseId id, std::string_view except, const StateView& state) {
  const std::optional<LeaseView> lease = state.leases().lease(id);
  if (!lease || !lease->scope || lease->scope->creator == except) return std::nullopt;
  const std::string name = principal_name(state, lease->scope->creator);
  return "held by " + (name.empty() ? lease->scope->creator : name);
}

// A token that is limited to namespaces belongs to a program, whose processes may share locks and leases but
// use different tokens, as during a rotation. Recording those would flood the log.
Audited audit_forced_end(const LeaseOp& op, const Authority& caller, const StateView& state) {
  const auto* revocation = std::get_if<EndLeaseOp>(&op);
  const auto* release = std::get_if<ReleaseLockOp>(&op);
  if (revocation == nullptr && release == nullptr) return std::nullopt;
  const std::optional<Principal> who = state.principal(caller.user, caller.session.empty());
  if (!who || who->is_limited()) return std::nullopt;
  if (revocation != nullptr) {
    const std::optional<std::string> holder = holder_of(revocation->id, caller.user, state);
    if (!holder) return std::nullopt;
    return audited(
        "lease.revoke", to_hex(revocation->id.value),
        *holder + "; keys and locks: " + std::to_string(state.leases().count_keys(revocation->id)));
  }
  const std::optional<KeyView> entry = state.get(kLockNamespace, place_key(release->lock, release->token));
  // An entry that expires by itself belongs to a client that only waits for the lock.
  if (!entry || entry->expires_lease_ms != 0) return std::nullopt;
  // A person who doesn't name the lease intervenes by hand, even if the holder runs under their account.
  const bool is_by_hand = !caller.session.empty() && !release->lease;
  const std::optional<std::string> holder =
      holder_of(entry->lease, is_by_hand ? std::string_view() : caller.user, state);
  if (!holder) return std::nullopt;
  return audited("lock.release", release->lock,
                 *holder + "; fencing token " + std::to_string(release->token.value));
}

// A logout has no authority, and is the action of the session's user.
Audited audit_single_session(const EndSessionsOp& op, const std::optional<Authority>& caller,
                             const Accounts& accounts) {
  const std::optional<SessionView> session = op.id.empty() ? std::nullopt : accounts.session_view(op.id);
  if (!session) return std::nullopt;
  const std::string owner(session->user_id);
  if (caller && caller->user != owner) return audited("session.end", owner, "1 ended: session " + op.id);
  return audited("session.end", op.id, "1 ended", owner);
}

}  // namespace

Audited audit_by_state(const Command& command, const StateView& state) {
  if (const auto* lease = std::get_if<LeaseOp>(&command.op);
      lease != nullptr && command.authority && state.version() >= protocol::kExactAudit)
    return audit_forced_end(*lease, *command.authority, state);
  if (const auto* end = std::get_if<EndSessionsOp>(std::get_if<AccountOp>(&command.op));
      end != nullptr && state.version() >= protocol::kExactAudit)
    return audit_single_session(*end, command.authority, state.accounts());
  return std::nullopt;
}

// An entry has one record, however many namespaces its commands have cleared.
Audited audit_flush(const RedisOp& op, const WriteResult& result) {
  if (result.number == 0) return std::nullopt;
  if (result.flushed.size() <= 1)
    return audited("namespace.clear", result.id, "keys: " + std::to_string(result.number));
  const auto by_name = [](const FlushedNamespace& ns) { return std::to_string(ns.keys) + " in " + ns.name; };
  const auto by_number = [&](const FlushedNamespace& ns) {
    return std::to_string(ns.keys) + " in database " +
           (ns.name.size() > op.application.size() ? ns.name.substr(op.application.size() + 1) : "0");
  };
  std::string detail = "keys: " + join(result.flushed, ", ", by_name);
  if (detail.size() > limits::kAuditDetailBytesMax) detail = "keys: " + join(result.flushed, ", ", by_number);
  return audited("namespace.clear",
                 shortened(join(result.flushed, ", ", &FlushedNamespace::name), limits::kAuditObjectBytesMax),
                 std::move(detail));
}

Audited audit_application(const PutApplicationOp& op, const WriteResult&) {
  std::vector<std::string> parts = describe_resources(op.application);
  if (op.token) parts.insert(parts.begin(), "token " + op.token->id);
  for (const LoginHost& host : op.application.hosts) {
    parts.push_back("host " + host.host);
    for (const std::string& upstream : host.upstreams) parts.push_back("to " + upstream);
    for (const LoginRule& rule : host.rules) {
      std::string text =
          rule.path + (rule.is_public ? " public" : " for " + std::string(role_text(rule.role)));
      for (const std::string& group : rule.groups)
        text += (&group == rule.groups.data() ? " in " : " or ") + group;
      parts.push_back(std::move(text));
    }
  }
  const char* action = op.expected ? "app.set" : op.token ? "app.add" : "app.adopt";
  return audited(action, op.name, shortened(join(parts), limits::kAuditDetailBytesMax));
}

Audited audit_creation(const CreateUserOp& op, const WriteResult&) {
  return audited("user.create", op.id, op.email + ", " + std::string(role_text(op.role)),
                 op.first ? op.id : "");
}

Audited audit_update(const UpdateUserOp& op, const WriteResult&) {
  std::vector<std::string> changes;
  if (op.email) changes.push_back("email " + *op.email);
  if (op.name) changes.emplace_back("name");
  if (!op.username.empty()) changes.push_back("username " + op.username);
  if (op.role) changes.push_back("role " + std::string(role_text(*op.role)));
  if (op.disabled) changes.emplace_back(*op.disabled ? "disabled" : "enabled");
  if (op.password) changes.emplace_back("password");
  if (op.drops_factors) changes.emplace_back("factors removed");
  return audited("user.update", op.id, join(changes));
}

Audited audit_factors(const ChangeFactorsOp& op, const WriteResult&) {
  if (op.totp || op.passkey)
    return audited("factor.add", op.user_id, op.totp ? "totp" : "passkey " + op.passkey->name);
  if (op.drops_totp || !op.drops_passkey.empty())
    return audited("factor.remove", op.user_id, op.drops_totp ? "totp" : "passkey");
  return audited("factor.add", op.user_id, "recovery codes");
}

Audited audit_provider_user(const PutProviderUserOp& op, const WriteResult& result) {
  const std::string role = op.role ? ", " + std::string(role_text(*op.role)) : "";
  return audited(result.created ? "user.create" : "user.update", result.id,
                 op.email + role + ", by the provider", result.id);
}

Audited audit_login(const OpenSessionOp& op, const WriteResult&) {
  // In the order of LoginProof::Kind.
  const std::array<std::string, 6> ways{
      "",
      ", with totp",
      ", with a recovery code",
      ", with a passkey",
      ", by the provider",
      ", confirmed in session " + op.proof.id.substr(0, limits::kAccountIdBytesMax)};
  return audited("session.open", op.id,
                 "from " + op.address + ways.at(static_cast<size_t>(op.proof.kind) - 1), op.user_id);
}

Audited audit_use(const UseApplicationOp& op, const WriteResult&) {
  if (!op.is_login && op.token_id.empty()) return std::nullopt;
  return audited("app.login", op.application.empty() ? op.host : op.application, "", op.user_id);
}

// If it did nothing, it is not recorded, or any user could fill the audit log with such requests.
Audited audit_end(const EndSessionsOp& op, const WriteResult& result) {
  if (result.number == 0) return std::nullopt;
  return audited("session.end", op.id, std::to_string(result.number) + " ended", op.user_id);
}

// Ordinary use of a session is not audited.
Audited audit_refresh(const RefreshSessionOp& op, const WriteResult& result) {
  if (result.outcome != Outcome::kTokenReused) return std::nullopt;
  return audited("session.stolen", op.id, "an old refresh token was used, so the session was ended");
}

Audited audit_correction(const CorrectTimeOp& op, const WriteResult&) {
  return audited(
      "time.correct", "",
      "set back by " + std::to_string(op.set_back_ms / 1000) + " s, to what most nodes' clocks show");
}

// The result's id names the namespaces of a selection.
Audited audit_restore(const FinishRestoreOp& op, const WriteResult& result) {
  const std::string detail =
      std::to_string(op.rows) + " rows" + (result.id.empty() ? "" : " of " + result.id);
  return audited("state.restore", op.id, shortened(detail, limits::kAuditDetailBytesMax));
}

Audited audit_batch(const BatchOp& op, const WriteResult&) {
  if (!is_audited_namespace(op.ns) || op.then.empty()) return std::nullopt;
  const BatchStep& step = op.then.front();
  const bool deletes = step.kind == StepKind::kDelete;
  const std::string_view value = step.value.view();
  if (op.ns == kConfigNamespace) return audit_config(step.key, value);
  if (op.ns == kSettingsNamespace)
    return audited("namespace.set", step.key,
                   described(deserialized<NamespaceSettings>(value).value_or(NamespaceSettings{})));
  if (op.ns == kGroupNamespace) {
    if (deletes) return audited("group.delete", step.key);
    const size_t users = deserialized<Group>(value).value_or(Group{}).users.size();
    return audited("group.set", step.key, "users: " + std::to_string(users));
  }
  if (deletes) return audited("token.revoke", step.key);
  const std::optional<ApiToken> token = decode_api_token(value);
  // A new token has no certificate, and nothing else changes one.
  if (token && !token->keys.empty())
    return audited("token.certificate", step.key, token->name + ", key " + token->keys.back());
  return audited("token.create", step.key,
                 token ? token->name + ", " + std::string(role_text(token->role)) : "");
}

std::optional<AuditRecord> audit_of_keys(std::string_view user, std::string_view ns, Index at,
                                         const Stamp& stamp, const AuditLog& log) {
  // The cluster's time may have been set back.
  const AuditRecord* latest = MUTANT(kAuditEachWrite) ? nullptr : log.latest_of_keys(user, ns);
  if (latest != nullptr && std::abs(stamp.wall_ms - latest->wall_ms) < in_ms(limits::kKeyAuditInterval))
    return std::nullopt;
  return AuditRecord{at, stamp.wall_ms,      std::string(user), std::string(kKeysWritten), std::string(ns),
                     "", UserRole::kOperator};
}

std::optional<AuditRecord> audit_of(const Command& command, const WriteResult& result, const Stamp& stamp,
                                    protocol::Version version, const Audited& by_state) {
  // The use of an old token is refused, but ends the session.
  if (result.outcome != Outcome::kOk && result.outcome != Outcome::kTokenReused) return std::nullopt;
  Audited done = visit_operation(command.op, [&](const auto& op, const auto& row) {
    return row.audit != nullptr ? row.audit(op, result) : std::nullopt;
  });
  if (by_state) done = by_state;
  if (!done) done = audit_keys(command, version);
  if (!done) return std::nullopt;
  AuditRecord record;
  record.index = result.revision;
  record.wall_ms = stamp.wall_ms;
  record.user = command.authority ? command.authority->user : done->user;
  record.action = std::move(done->action);
  record.object = std::move(done->object);
  // It concerns all of another user's sessions.
  if (record.object.empty() && record.user != done->user && version >= protocol::kInvitations)
    record.object = done->user;
  record.detail = std::move(done->detail);
  record.role = role_for(command.op);
  return record;
}

bool may_be_audited(const WriteOp& op) {
  if (const auto* batch = std::get_if<BatchOp>(&op))
    return is_audited_namespace(batch->ns) || audited_keys(op) != nullptr;
  return visit_operation(op, [](const auto&, const auto& row) { return row.audit != nullptr; });
}

std::string audit_text(const AuditRecord& record, const Accounts& accounts) {
  std::string text = record.action;
  if (!record.object.empty()) text += " " + record.object;
  if (!record.detail.empty()) text += " (" + record.detail_text() + ")";
  const User* user = accounts.user(record.user);
  if (!record.user.empty()) text += " by " + (user != nullptr ? user->email : "user " + record.user);
  return text;
}

}  // namespace patronus
