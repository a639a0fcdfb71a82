// What each operation of the log declares about itself, in a row of operation_table.h.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/result.h"
#include "core/state/rights/role.h"

namespace patronus {

// What the audit log says about an operation. nullopt: nothing.
struct AuditedAction {
  std::string action;  // such as site.create
  std::string object;
  std::string detail;
  std::string user;  // the acting user, if Command::authority is empty
};
using Audited = std::optional<AuditedAction>;
inline Audited audited(std::string action, std::string object, std::string detail = {},
                       std::string user = {}) {
  return AuditedAction{std::move(action), std::move(object), std::move(detail), std::move(user)};
}

// The name for operations that `patronusctl backup log` omits, because they change no data that a restore
// could bring back. An example is the renewal of a lease.
inline constexpr std::string_view kNotListed;
inline constexpr std::nullptr_t kNeverAudited = nullptr;

template <typename Op>
struct Operation {
  using Audit = Audited (*)(const Op&, const WriteResult&);
  // No parameter has a default, so the author of a new row must choose each value.
  constexpr Operation(UserRole needed, std::string_view name, Audit record)
      : role(needed), listed_as(name), audit(record) {}

  UserRole role;  // the role that a user needs; internal writes need none
  std::string_view listed_as;
  Audit audit;
};

// See edits_named_rows().
template <typename Op>
inline constexpr bool kEditsNamedRows = false;

}  // namespace patronus
