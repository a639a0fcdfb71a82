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

}  // namespace patronus::api
