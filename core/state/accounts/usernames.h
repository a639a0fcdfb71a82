// Usernames, by which web applications know users. An application gives an account to anybody who has its
// name, so a username is never assigned to a second user. Each stays reserved as a lower-case key of
// kUsernameNamespace, whose value is the user's id.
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
// Call this after an operation has succeeded. It reserves the username that the operation has chosen, or
// derives a username for a new user.
void settle_username(const AccountOp& op, const WriteResult& result, Accounts& accounts, Transaction& keys);
// Assigns usernames to all users when the cluster reaches protocol::kUsernames. Older users get the better
// names.
void name_all_users(Accounts& accounts, Transaction& keys);

}  // namespace patronus
