// A row for each operation of the log: its role, its name among an archive's changes, its audit record and
// its need of quota. The table is slow to compile, so only source files include it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "core/state/operations.h"
#include "core/state/result.h"

namespace patronus {

// What the audit log says about an operation. nullopt: nothing.
struct AuditedAction {
  std::string action;  // such as site.create
  std::string object;
  std::string detail;
  std::string user;  // who did it, if Command::authority is empty
};
using Audited = std::optional<AuditedAction>;
inline Audited audited(std::string action, std::string object, std::string detail = {},
                       std::string user = {}) {
  return AuditedAction{std::move(action), std::move(object), std::move(detail), std::move(user)};
}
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
Audited audit_application(const PutApplicationOp& op, const WriteResult& result);
Audited audit_import(std::string action, const WriteResult& result);

// An import needs this much of the quota for each row, besides its own size.
inline constexpr size_t kImportedRowOverhead = 320;

// What changes no data that a restore could bring back, such as the renewal of a lease.
inline constexpr std::string_view kNotListed;
inline constexpr std::nullptr_t kNeverAudited = nullptr;

template <typename Op>
struct Operation {
  using Audit = Audited (*)(const Op&, const WriteResult&);
  // Only the last parameter has a default, so that a new row decides the others.
  constexpr Operation(UserRole needed, std::string_view name, Audit record, size_t bytes = 0)
      : role(needed), listed_as(name), audit(record), room(bytes) {}

  UserRole role;  // that a user needs; the system needs none
  std::string_view listed_as;
  Audit audit;
  size_t room;  // it is refused if fewer bytes are left of the state's quota
};

inline constexpr std::tuple kOperations = [] {
  using enum UserRole;
  return std::tuple{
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
      // The role is the kind of its records, which have a space of their own.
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

      Operation<PutSiteOp>{kOperator, "sites and policies",
                           [](const auto& op, auto& result) {
                             return audited(result.created ? "site.create" : "site.update", op.id,
                                            op.fields.name);
                           },
                           limits::kTableRowBytesMax},
      Operation<DeleteSiteOp>{kOperator, "sites and policies",
                              [](const auto& op, auto&) { return audited("site.delete", op.id); }},
      Operation<PutPolicyOp>{kOperator, "sites and policies",
                             [](const auto& op, auto& result) {
                               return audited(result.created ? "policy.create" : "policy.update", op.id,
                                              op.fields.name);
                             },
                             limits::kTableRowBytesMax},
      Operation<DeletePolicyOp>{kOperator, "sites and policies",
                                [](const auto& op, auto&) { return audited("policy.delete", op.id); }},
      Operation<VerdictsOp>{kAdmin, "sites and policies", kNeverAudited},
      Operation<ImportSitesOp>{kOperator, "sites and policies",
                               [](const auto&, auto& result) { return audit_import("sites.import", result); },
                               kImportedRowOverhead},
      Operation<ImportPoliciesOp>{
          kOperator, "sites and policies",
          [](const auto&, auto& result) { return audit_import("policies.import", result); },
          kImportedRowOverhead},
      Operation<ChangeSitesOp>{kOperator, "sites and policies",
                               [](const auto&, auto& result) {
                                 return result.number == 0
                                            ? Audited()
                                            : audited("sites.change", "",
                                                      std::to_string(result.number) + " changed");
                               }},

      Operation<InviteSitesOp>{kAdmin, "site agents",
                               [](const auto& op, auto&) {
                                 return audited("site.invite", op.id,
                                                "sites: " + std::to_string(op.sites.size()));
                               },
                               limits::kTableRowBytesMax},
      Operation<WithdrawInvitationOp>{kAdmin, "site agents",
                                      [](const auto& op, auto&) { return audited("site.uninvite", op.id); }},
      Operation<ClaimSiteOp>{kAdmin, "site agents",
                             [](const auto& op, auto& result) {
                               if (!result.created) return Audited();
                               const std::string host =
                                   op.status.host.empty() ? "" : ", on " + op.status.host;
                               return audited("site.join", op.site, "invitation " + op.invitation + host);
                             }},
      Operation<RevokeAgentOp>{kOperator, "site agents",
                               [](const auto& op, auto&) { return audited("site.revoke", op.site); }},
      Operation<AgentReportsOp>{kAdmin, kNotListed, kNeverAudited},

      // Too frequent to audit.
      Operation<GrantLeaseOp>{kOperator, kNotListed, kNeverAudited},
      Operation<RenewLeaseOp>{kOperator, kNotListed, kNeverAudited},
      Operation<EndLeaseOp>{kOperator, "end lease", kNeverAudited},
      Operation<AcquireLockOp>{kOperator, kNotListed, kNeverAudited},
      Operation<ReleaseLockOp>{kOperator, kNotListed, kNeverAudited},

      Operation<EditOp>{kOperator, "edit", kNeverAudited},
      // Each command checks the right to its namespaces.
      Operation<RedisOp>{kOperator, "redis",
                         [](const auto&, auto& result) {
                           return result.number == 0 ? Audited()
                                                     : audited("namespace.clear", result.id,
                                                               "keys: " + std::to_string(result.number));
                         }},
      Operation<RedisHolderOp>{kAdmin, kNotListed, kNeverAudited},
      Operation<StagePieceOp>{kOperator, kNotListed, kNeverAudited},
      Operation<LongStepOp>{kAdmin, kNotListed, kNeverAudited},

      Operation<RaiseVersionOp>{kAdmin, kNotListed, kNeverAudited},

      // Replicas come and go with the load, so they would push other records out of the audit log.
      Operation<AdmitReplicaOp>{kAdmin, kNotListed, kNeverAudited},
      Operation<ForgetReplicaOp>{kAdmin, kNotListed, kNeverAudited},
  };
}();

// Calls `visit` with the operation and its row.
template <typename Op, typename Visit>
decltype(auto) visit_operation(const Op& op, const Visit& visit) {
  return visit(op, std::get<Operation<Op>>(kOperations));
}
template <typename... Ops, typename Visit>
decltype(auto) visit_operation(const std::variant<Ops...>& op, const Visit& visit) {
  return std::visit([&](const auto& one) { return visit_operation(one, visit); }, op);
}

}  // namespace patronus
