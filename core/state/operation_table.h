// A row for each operation of the log: its role, its name among an archive's changes, and its audit record.
// The table is slow to compile, so only source files include it.
#pragma once

#include <optional>
#include <string>
#include <tuple>
#include <variant>

#include "core/state/operation_row.h"
#include "core/state/operations.h"
#include "core/state/result.h"

namespace patronus {

Audited audit_creation(const CreateUserOp& op, const WriteResult& result);
Audited audit_update(const UpdateUserOp& op, const WriteResult& result);
Audited audit_factors(const ChangeFactorsOp& op, const WriteResult& result);
Audited audit_provider_user(const PutProviderUserOp& op, const WriteResult& result);
Audited audit_login(const OpenSessionOp& op, const WriteResult& result);
Audited audit_use(const UseApplicationOp& op, const WriteResult& result);
Audited audit_end(const EndSessionsOp& op, const WriteResult& result);
Audited audit_refresh(const RefreshSessionOp& op, const WriteResult& result);
Audited audit_correction(const CorrectTimeOp& op, const WriteResult& result);
Audited audit_restore(const FinishRestoreOp& op, const WriteResult& result);
Audited audit_batch(const BatchOp& op, const WriteResult& result);
Audited audit_flush(const RedisOp& op, const WriteResult& result);
Audited audit_application(const PutApplicationOp& op, const WriteResult& result);

inline constexpr std::tuple kOperations = [] {
  using enum UserRole;
  return std::tuple_cat(bundled_operations(), std::tuple{
      // Too frequent to audit each of them; see audit_of_keys().
      Operation<PutOp>{kOperator, "put", kNeverAudited},
      Operation<DeleteOp>{kOperator, "delete", kNeverAudited},
      Operation<BatchOp>{kOperator, "batch", audit_batch},
      Operation<CompactOp>{kOperator, kNotListed, kNeverAudited},
      // The batches that copy the keys are listed and audited.
      Operation<ImportEtcdOp>{kOperator, kNotListed, kNeverAudited},
      Operation<ClearOp>{kOperator, "clear",
                         [](const auto& op, auto& result) {
                           return audited(op.drops_settings ? "namespace.delete" : "namespace.clear", op.ns,
                                          "keys: " + std::to_string(result.number));
                         }},

      Operation<PutApplicationOp>{kAdmin, "set application", audit_application},
      Operation<RotateApplicationOp>{kAdmin, "rotate token",
                                     [](const auto& op, auto&) {
                                       return audited("app.rotate", op.name,
                                                      "token " + op.token.id + ", overlap " +
                                                          std::to_string(op.overlap_ms / 1000) + " s");
                                     }},
      Operation<RemoveApplicationOp>{kAdmin, "remove application",
                                     [](const auto& op, auto& result) {
                                       return audited("app.remove", op.name,
                                                      "keys: " + std::to_string(result.number));
                                     }},
      Operation<ConfirmTokenOp>{kAdmin, "confirm token",
                                [](const auto& op, auto&) { return audited("token.confirm", op.id); }},

      Operation<CreateUserOp>{kAdmin, "accounts", audit_creation},
      Operation<UpdateUserOp>{kAdmin, "accounts", audit_update},
      Operation<DeleteUserOp>{kAdmin, "accounts",
                              [](const auto& op, auto&) { return audited("user.delete", op.id); }},
      Operation<SetPasswordOp>{
          kViewer, "accounts",
          [](const auto& op, auto&) { return audited("user.password", op.user_id, "", op.user_id); }},
      Operation<OpenSessionOp>{kViewer, "accounts", audit_login},
      Operation<RefreshSessionOp>{kViewer, "accounts", audit_refresh},
      Operation<EndSessionsOp>{kViewer, "accounts", audit_end},
      Operation<TouchSessionsOp>{kAdmin, "accounts", kNeverAudited},
      Operation<ExpireSessionsOp>{kAdmin, "accounts", kNeverAudited},
      Operation<AddSigningKeyOp>{kAdmin, "accounts",
                                 [](const auto& op, auto&) { return audited("key.rotate", op.id); }},
      Operation<CorrectTimeOp>{kAdmin, "accounts", audit_correction},
      Operation<ChangeFactorsOp>{kViewer, "accounts", audit_factors},
      Operation<PutProviderUserOp>{kAdmin, "accounts", audit_provider_user},
      // describe_access_change() has the details of these three.
      Operation<AddPersonalTokenOp>{
          kViewer, "accounts",
          [](const auto& op, auto&) { return audited("personal_token.create", op.user_id); }},
      Operation<RevokePersonalTokensOp>{
          kViewer, "accounts",
          [](const auto& op, auto&) { return audited("personal_token.revoke", op.user_id); }},
      // The role also classifies audit records. Those with kMember have their own space in the audit log.
      Operation<UseApplicationOp>{kMember, kNotListed, audit_use},

      Operation<AdmitNodeOp>{kAdmin, "nodes",
                             [](const auto& op, auto&) {
                               return audited("node.admit", op.id,
                                              op.peer_address +
                                                  (op.admitted_by.empty() ? "" : ", by " + op.admitted_by));
                             }},
      Operation<RemoveNodeOp>{
          kAdmin, "nodes",
          [](const auto& op, auto&) { return audited("node.remove", op.id, op.force ? "by force" : ""); }},
      Operation<ReinitNodeOp>{kAdmin, "nodes",
                              [](const auto& op, auto&) {
                                return audited("node.reinit", op.id, op.diverged ? "its state differs" : "");
                              }},

      Operation<BeginRestoreOp>{kAdmin, kNotListed, kNeverAudited},
      Operation<StageRowsOp>{kAdmin, kNotListed, kNeverAudited},
      Operation<FinishRestoreOp>{kAdmin, "restore", audit_restore},
      Operation<DropStagedOp>{kAdmin, kNotListed, kNeverAudited},

      // Too frequent to audit, unless they are forced; see audit_by_state().
      Operation<GrantLeaseOp>{kOperator, kNotListed, kNeverAudited},
      Operation<RenewLeaseOp>{kOperator, kNotListed, kNeverAudited},
      Operation<EndLeaseOp>{kOperator, "end lease", kNeverAudited},
      Operation<AcquireLockOp>{kOperator, kNotListed, kNeverAudited},
      Operation<ReleaseLockOp>{kOperator, kNotListed, kNeverAudited},

      Operation<EditOp>{kOperator, "edit", kNeverAudited},
      // Each command checks the right to its namespaces.
      Operation<RedisOp>{kOperator, "redis", audit_flush},
      Operation<RedisHolderOp>{kAdmin, kNotListed, kNeverAudited},
      Operation<StagePieceOp>{kOperator, kNotListed, kNeverAudited},
      Operation<LongStepOp>{kAdmin, kNotListed, kNeverAudited},

      Operation<RaiseVersionOp>{kAdmin, kNotListed, kNeverAudited},
      // Operators cause these records, so they must not push out those of administrators.
      Operation<RecordActionOp>{
          kOperator, kNotListed,
          [](const auto& op, auto&) { return audited(op.action, op.object, op.detail, op.user); }},

      // Replicas come and go with the load, so they would push other records out of the audit log.
      Operation<AdmitReplicaOp>{kAdmin, kNotListed, kNeverAudited},
      Operation<ForgetReplicaOp>{kAdmin, kNotListed, kNeverAudited},
  });
}();

// Calls `visit` with the operation and its row.
template <typename Op, typename Visit>
decltype(auto) visit_operation(const Op& op, const Visit& visit) {
  return visit(op, std::get<Operation<Op>>(kOperations));
}
template <typename... Ops, typename Visit>
decltype(auto) visit_operation(const std::variant<Ops...>& op, const Visit& visit) {
  return std::visit([&](const auto& concrete) { return visit_operation(concrete, visit); }, op);
}

}  // namespace patronus
