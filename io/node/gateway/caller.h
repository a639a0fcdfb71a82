// Who makes a request, in any protocol.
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
  bool is_confined = false;        // its token is for some namespaces, and nothing else
  bool lacks_factor = false;       // a user who may do nothing but add a second factor
  bool was_seen_lately = false;    // when the session was identified, Gateway::keep_alive() had nothing to do
  bool is_personal_token = false;  // only at an application's login; `session` is then the token's id

  [[nodiscard]] bool is_program() const { return session.empty(); }
  // With this the state checks whether the caller is still known, and has the role.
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
