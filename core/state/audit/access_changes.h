// Describes changes of access for the audit log, with names instead of ids: a record must stay readable
// after its users and tokens are gone. The texts are part of the state.
#pragma once

#include <string>

#include "core/state/accounts/accounts.h"
#include "core/state/kv/keys.h"
#include "core/state/operations.h"

namespace patronus {

// The detail of the operation's record, by the state before it is applied. Empty if the record keeps the
// detail of operation_table.h.
[[nodiscard]] std::string describe_access_change(const WriteOp& op, const Accounts& accounts,
                                                 const Keys& keys, protocol::Version version);

}  // namespace patronus
