// Requests to the routes of io/contract, and their responses as structs.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "io/client/http_client.h"
#include "io/contract/codec.h"
#include "io/contract/problem.h"
#include "io/contract/route.h"

namespace patronus::client {

// Builds a request. `names` replace the {parameters} of `path`, in order.
[[nodiscard]] Question question_to(http::Method method, std::string_view path,
                                   std::initializer_list<std::string_view> names);
// Adds nothing if the value is empty.
void add_parameter(Question& request, std::string_view name, std::string_view value);
// Adds an Idempotency-Key, so that the write takes effect once even if it is retried on another node.
void apply_once(Question& request);

template <typename Response, typename Body>
struct Request : Question {
  Request& with(const Body& content) {
    body = contract::to_json(content);
    return *this;
  }
  Request& query(std::string_view name, std::string_view value) {
    add_parameter(*this, name, value);
    return *this;
  }
  Request& once() {
    apply_once(*this);
    return *this;
  }
  Request& repeatable() {
    is_safe_to_repeat = true;
    return *this;
  }
  Request& without_token() {
    with_token = false;
    return *this;
  }
};

template <typename Response, typename Body>
[[nodiscard]] Request<Response, Body> to(const contract::Route<Response, Body>& route, const auto&... names) {
  Request<Response, Body> request{question_to(route.method, route.path, {names...})};
  request.response = &contract::table_of<Response>();
  return request;
}

[[nodiscard]] auto to_key_named(const auto& route, const std::string& ns, const std::string& key) {
  auto request = to(route, ns, key);
  // Escape the key "watch": unescaped, it would be the path of the namespace's watch.
  if (key == "watch") request.path.replace(request.path.rfind('w'), 1, "%77");
  return request;
}

[[nodiscard]] inline bool is_success(const HttpReply& reply) { return reply.status / 100 == 2; }
[[nodiscard]] contract::Problem problem_of(const HttpReply& reply);

// An HTTP response with its body parsed into `result`. If the request failed, `result` has its default
// values.
template <typename Response>
struct Answer : HttpReply {
  explicit Answer(HttpReply reply) : HttpReply(std::move(reply)) {
    if (is_success(*this)) contract::take_fields(body, contract::table_of<Response>(), &result);
  }
  const Response& operator*() const& { return result; }
  const Response* operator->() const& { return &result; }
  // On a temporary, these operators would return a dangling reference. Bind a reference to `result` instead,
  // which keeps the temporary alive.
  const Response& operator*() const&& = delete;
  const Response* operator->() const&& = delete;

  Response result = {};
};

}  // namespace patronus::client
