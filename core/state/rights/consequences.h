// Access that derives from a person, a group or a provider ends with it, in the same entry, and a program's
// namespaces close when it gets its token. So no request can forget these, and none can race with them.
#pragma once

#include <optional>
#include <string_view>

#include "core/raft/configuration.h"
#include "core/state/accounts/accounts.h"
#include "core/state/kv/transaction.h"
#include "core/state/operations.h"

namespace patronus {

// Call it before the operation is applied: the role in effect of the user whom it changes, if there is one.
[[nodiscard]] std::optional<UserRole> role_before(const AccountOp& op, const Accounts& accounts);

// These are called after an operation has succeeded, and commit. `caller` is the id of a user or token.
void follow_accounts(const AccountOp& op, std::optional<UserRole> before, std::string_view caller,
                     Accounts& accounts, Transaction& keys);
void follow_system_keys(const BatchOp& op, std::string_view caller, Accounts& accounts, Transaction& keys);
// For the entry that reaches protocol::kClosedAccess.
void close_access(const Configuration& members, Accounts& accounts, Transaction& keys);

}  // namespace patronus
