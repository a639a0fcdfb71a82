// Which operations the audit log records, and how it describes them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/raft/entry.h"
#include "core/state/accounts/accounts.h"
#include "core/state/audit/audit_log.h"
#include "core/state/command.h"
#include "core/state/operation_row.h"
#include "core/state/state_view.h"

namespace patronus {

// The action of a command that ends a session, a lock or a lease. It depends on who owns that, so call this
// before the command is applied. nullopt: the command's row in operation_table.h decides.
[[nodiscard]] Audited audit_by_state(const Command& command, const StateView& state);

// The audit record of a command that was applied with this result. nullopt: it is not audited. `by_state` is
// from audit_by_state().
[[nodiscard]] std::optional<AuditRecord> audit_of(const Command& command, const WriteResult& result,
                                                  const Stamp& stamp, protocol::Version version,
                                                  const Audited& by_state = std::nullopt);

// For a person's write of keys. They are too many, so nullopt if the log has a recent one of this user and
// namespace. It names no key, since keys may be secrets such as the ids of sessions.
[[nodiscard]] std::optional<AuditRecord> audit_of_keys(std::string_view user, std::string_view ns, Index at,
                                                       const Stamp& stamp, const AuditLog& log);

// True if the operation gets an audit record whenever it succeeds.
[[nodiscard]] bool may_be_audited(const WriteOp& op);

// The record as one line of text. `accounts` are needed for the user's email.
[[nodiscard]] std::string audit_text(const AuditRecord& record, const Accounts& accounts);

}  // namespace patronus
