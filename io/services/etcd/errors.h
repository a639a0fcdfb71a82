// Errors as etcd sends them. Clients compare codes and texts.
#pragma once

#include <string>

#include "io/protocols/grpc/status.h"
#include "io/protocols/http/message.h"

namespace patronus::etcd {

using grpc::Code;
using Error = grpc::Status;
// `text` without etcd's usual prefix.
[[nodiscard]] Error error(Code code, const std::string& text);

[[nodiscard]] Error compacted();
[[nodiscard]] Error future_revision();
// A read has taken longer than the history is long.
[[nodiscard]] Error keys_have_changed();
[[nodiscard]] Error no_key();
[[nodiscard]] Error no_leader();
[[nodiscard]] Error permission_denied();

[[nodiscard]] http::Response error_response(const Error& error);

// Translates the response for a Problem (io/node/operations/problem.h).
void translate_problem(http::Response& response);

}  // namespace patronus::etcd
