// The rows of the SD-WAN's operations (core/state/operation_row.h).
#pragma once

#include <string>
#include <tuple>
#include <utility>

#include "core/state/operation_row.h"
#include "core/state/sdwan/site_agent_ops.h"
#include "core/state/sdwan/table_ops.h"

namespace patronus {

template <>
inline constexpr bool kEditsNamedRows<TableOp> = true;

inline Audited audit_import(std::string action, const WriteResult& result) {
  if (result.number == 0) return std::nullopt;
  const ImportCounts counts = ImportCounts::of(result.number);
  return audited(std::move(action), "",
                 std::to_string(counts.created) + " created, " + std::to_string(counts.changed) + " changed");
}

constexpr auto sdwan_operations() {
  using enum UserRole;
  return std::tuple{
      Operation<PutSiteOp>{kOperator, "sites and policies",
                           [](const auto& op, auto& result) {
                             return audited(result.created ? "site.create" : "site.update", op.id,
                                            op.fields.name);
                           }},
      Operation<DeleteSiteOp>{kOperator, "sites and policies",
                              [](const auto& op, auto&) { return audited("site.delete", op.id); }},
      Operation<PutPolicyOp>{kOperator, "sites and policies",
                             [](const auto& op, auto& result) {
                               return audited(result.created ? "policy.create" : "policy.update", op.id,
                                              op.fields.name);
                             }},
      Operation<DeletePolicyOp>{kOperator, "sites and policies",
                                [](const auto& op, auto&) { return audited("policy.delete", op.id); }},
      Operation<VerdictsOp>{kAdmin, "sites and policies", kNeverAudited},
      Operation<ImportSitesOp>{
          kOperator, "sites and policies",
          [](const auto&, auto& result) { return audit_import("sites.import", result); }},
      Operation<ImportPoliciesOp>{
          kOperator, "sites and policies",
          [](const auto&, auto& result) { return audit_import("policies.import", result); }},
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
                               }},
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
  };
}

}  // namespace patronus
