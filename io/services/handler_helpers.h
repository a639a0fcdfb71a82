// Small functions that the handlers of several services share.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/node/requests/request.h"
#include "core/state/state_view.h"
#include "io/protocols/auth/tokens/bearer.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

// The credentials in the header "Authorization: SCHEME CREDENTIALS"; nullopt without such a header.
[[nodiscard]] inline std::optional<std::string_view> authorization_of(const http::Request& request,
                                                                      std::string_view scheme) {
  const std::string* header = request.header("authorization");
  return header == nullptr ? std::nullopt : auth::credentials_of(*header, scheme);
}

// Unlike write_by(), the write has no caller whose permissions the state machine checks.
[[nodiscard]] inline ClientWrite write_by_node(WriteOp&& op) {
  ClientWrite write;
  write.op = std::move(op);
  return write;
}

// The email address of the user with this id, or the name of the API token; empty if neither exists.
[[nodiscard]] inline std::string principal_name(const StateView& state, const std::string& id) {
  if (const User* user = state.accounts().user(id)) return user->email;
  const ApiToken* token = state.api_token(id);
  return token != nullptr ? token->name : "";
}

}  // namespace patronus::api
