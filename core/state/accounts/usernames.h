// The names by which applications know users. An application gives an account to whoever has its name, so a
// name is never given to a second user: it stays a key of kUsernameNamespace, in lower case, whose value is
// the user's id.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/state/accounts/accounts.h"
#include "core/state/kv/transaction.h"

namespace patronus {

// Why an administrator can't choose this name; nullopt if its form is valid.
[[nodiscard]] std::optional<std::string> username_fault(std::string_view name);

// kNameTaken if the operation chooses a name that another user has or had.
[[nodiscard]] Outcome check_username(const AccountOp& op, const Keys& keys);
// After an operation that has succeeded: reserves the name that it has chosen, or derives one for a new user.
void settle_username(const AccountOp& op, const WriteResult& result, Accounts& accounts, Transaction& keys);
// When the cluster reaches protocol::kUsernames. Earlier users choose first.
void name_all_users(Accounts& accounts, Transaction& keys);

}  // namespace patronus
