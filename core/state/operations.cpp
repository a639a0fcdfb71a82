#include "core/state/operations.h"

#include "core/state/operation_table.h"

namespace patronus {

UserRole role_for(const WriteOp& op) {
  const auto* batch = std::get_if<BatchOp>(&op);
  if (batch != nullptr && is_system_namespace(batch->ns)) return UserRole::kAdmin;
  if (const auto* clear = std::get_if<ClearOp>(&op); clear != nullptr && clear->drops_settings)
    return UserRole::kAdmin;
  return visit_operation(op, [](const auto&, const auto& row) { return row.role; });
}

std::string_view listed_name(const WriteOp& op) {
  return visit_operation(op, [](const auto&, const auto& row) { return row.listed_as; });
}

bool edits_named_rows(const WriteOp& op) {
  return std::visit([]<typename Op>(const Op&) { return kEditsNamedRows<Op>; }, op);
}

const std::string* namespace_of(const WriteOp& op) {
  return std::visit(
      [](const auto& concrete) -> const std::string* {
        if constexpr (requires { concrete.ns; }) return &concrete.ns;
        return nullptr;
      },
      op);
}

}  // namespace patronus
