// Errors with which the connection itself refuses a request.
#pragma once

#include <string>
#include <string_view>

#include "io/protocols/http/message.h"

namespace patronus::http {

struct Refusal {
  int status = 400;
  std::string_view code;  // for programs; static storage
  std::string detail;     // for people: what is wrong
};

[[nodiscard]] Refusal bad_request(std::string detail);
[[nodiscard]] Refusal bad_target(std::string detail);

// The error as application/problem+json (RFC 9457); closes the connection.
[[nodiscard]] Response problem_response(const Refusal& refusal);

}  // namespace patronus::http
