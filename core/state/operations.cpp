#include "core/state/operations.h"

#include "core/state/operation_table.h"

namespace patronus {

UserRole role_for(const WriteOp& op) {
  const auto* batch = std::get_if<BatchOp>(&op);
  if (batch != nullptr && is_system_namespace(batch->ns)) return UserRole::kAdmin;
  return visit_operation(op, [](const auto&, const auto& row) { return row.role; });
}

}  // namespace patronus
