// The authenticated sender of a request, in any protocol: a user, or a program with an API token.
#pragma once

#include <string>
#include <utility>

#include "core/node/requests/request.h"
#include "core/state/command.h"
#include "core/state/operations.h"

namespace patronus {

struct Caller {
  std::string user;     // the id of a user, or of a program's token
  std::string session;  // empty for a program
  UserRole role = UserRole::kViewer;
  bool is_confined = false;   // the token is restricted to certain namespaces
  bool lacks_factor = false;  // a user who may do nothing but add a second factor
  // The session was refreshed recently, so Gateway::keep_alive() can be skipped.
  bool was_seen_lately = false;
  bool is_personal_token = false;  // only at an application's login; `session` is then the token's id

  [[nodiscard]] bool is_program() const { return session.empty(); }
  // The data with which the state machine checks that the caller still exists and has the `needed` role.
  [[nodiscard]] Authority authority(UserRole needed) const { return {session, user, needed}; }
};

// A write by the caller, with the role that the operation needs.
[[nodiscard]] inline ClientWrite write_by(const Caller& caller, WriteOp&& op) {
  ClientWrite write;
  write.authority = caller.authority(role_for(op));
  write.op = std::move(op);
  return write;
}

}  // namespace patronus
