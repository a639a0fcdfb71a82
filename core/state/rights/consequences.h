// Cascading changes of access. When a user, group or identity provider is removed or changed, the access that
// derives from it ends in the same entry. When an API token is created, its namespaces become private in the
// same entry. So no request can omit these changes or race with them.
#pragma once

#include <optional>
#include <string_view>

#include "core/raft/configuration.h"
#include "core/state/accounts/accounts.h"
#include "core/state/kv/transaction.h"
#include "core/state/operations.h"

namespace patronus {

// Returns the effective role of the user whom the operation changes; nullopt if there is none. Call this
// before the operation is applied.
[[nodiscard]] std::optional<UserRole> role_before(const AccountOp& op, const Accounts& accounts);

// These are called after an operation has succeeded, and commit. `caller` is the id of a user or token.
void follow_accounts(const AccountOp& op, std::optional<UserRole> before, std::string_view caller,
                     Accounts& accounts, Transaction& keys);
void follow_system_keys(const BatchOp& op, std::string_view caller, Accounts& accounts, Transaction& keys);
// Migrates existing tokens and namespaces, in the entry that raises the version to protocol::kClosedAccess.
void close_access(const Configuration& members, Accounts& accounts, Transaction& keys);

}  // namespace patronus
