// Describes changes of access for the audit log, with names instead of ids: a record must stay readable
// after its users and tokens are gone. The texts are part of the state.
#pragma once

#include <string>
#include <vector>

#include "core/state/accounts/accounts.h"
#include "core/state/kv/keys.h"
#include "core/state/operations.h"
#include "core/state/rights/application.h"

namespace patronus {

// Returns the detail for the operation's audit record. Call this before the operation is applied. An empty
// result means that the record keeps the detail from operation_table.h.
[[nodiscard]] std::string describe_access_change(const WriteOp& op, const Accounts& accounts,
                                                 const Keys& keys, protocol::Version version);

// Lists an application's APIs and limits, such as "redis" and "quota 1024".
[[nodiscard]] std::vector<std::string> describe_resources(const Application& application);

}  // namespace patronus
