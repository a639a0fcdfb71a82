#include "core/state/audit/audit.h"

#include "core/state/accounts/api_token.h"
#include "core/state/operation_table.h"

namespace patronus {
namespace {

std::string listed(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : ", ") + word;
  return text;
}

}  // namespace

Audited audit_creation(const CreateUserOp& op, const WriteResult&) {
  return audited("user.create", op.id, op.email + ", " + std::string(role_text(op.role)),
                 op.first ? op.id : "");
}

Audited audit_update(const UpdateUserOp& op, const WriteResult&) {
  std::vector<std::string> changes;
  if (op.email) changes.push_back("email " + *op.email);
  if (op.name) changes.emplace_back("name");
  if (op.role) changes.push_back("role " + std::string(role_text(*op.role)));
  if (op.disabled) changes.emplace_back(*op.disabled ? "disabled" : "enabled");
  if (op.password) changes.emplace_back("password");
  return audited("user.update", op.id, listed(changes));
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

// Of the system's own keys, only tokens matter to administrators.
Audited audit_batch(const BatchOp& op, const WriteResult&) {
  if (op.ns != kApiTokenNamespace || op.then.empty()) return std::nullopt;
  const BatchStep& step = op.then.front();
  if (step.kind == StepKind::kDelete) return audited("token.revoke", step.key);
  const std::optional<ApiToken> token = decode_api_token(step.value.view());
  return audited("token.create", step.key,
                 token ? token->name + ", " + std::string(role_text(token->role)) : "");
}

std::optional<AuditRecord> audit_of(const Command& command, const WriteResult& result, const Stamp& stamp) {
  // The use of an old token is refused, but ends the session.
  if (result.outcome != Outcome::kOk && result.outcome != Outcome::kTokenReused) return std::nullopt;
  Audited done = visit_operation(command.op, [&](const auto& op, const auto& row) {
    return row.audit != nullptr ? row.audit(op, result) : std::nullopt;
  });
  if (!done) return std::nullopt;
  AuditRecord record;
  record.index = result.revision;
  record.wall_ms = stamp.wall_ms;
  record.user = command.authority ? command.authority->user : done->user;
  record.action = std::move(done->action);
  record.object = std::move(done->object);
  record.detail = std::move(done->detail);
  record.role = role_for(command.op);
  return record;
}

bool may_be_audited(const WriteOp& op) {
  if (const auto* batch = std::get_if<BatchOp>(&op)) return batch->ns == kApiTokenNamespace;
  return visit_operation(op, [](const auto&, const auto& row) { return row.audit != nullptr; });
}

std::string audit_text(const AuditRecord& record, const Accounts& accounts) {
  std::string text = record.action;
  if (!record.object.empty()) text += " " + record.object;
  if (!record.detail.empty()) text += " (" + record.detail + ")";
  const User* user = accounts.user(record.user);
  if (!record.user.empty()) text += " by " + (user != nullptr ? user->email : "user " + record.user);
  return text;
}

}  // namespace patronus
