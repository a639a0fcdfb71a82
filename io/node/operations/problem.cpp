#include "io/node/operations/problem.h"

#include "io/contract/codec.h"
#include "io/contract/problem.h"

namespace patronus::api {

http::Response problem_response(const Problem& problem, const Origin& origin) {
  http::Response response;
  response.status = problem.status;
  response.problem = problem.code;
  response.is_retryable = problem.retryable;
  response.headers.push_back({"Content-Type", "application/problem+json"});
  if (problem.status == 401) response.headers.push_back({"WWW-Authenticate", "Bearer"});
  if (problem.retry_after_seconds || problem.status == 429 || (problem.status == 503 && problem.retryable)) {
    response.headers.push_back({"Retry-After", std::to_string(problem.retry_after_seconds.value_or(1))});
  }
  if (!problem.etag.empty()) response.headers.push_back({"ETag", problem.etag});
  contract::Problem body{.type = "about:blank",
                         .title = std::string(http::reason_phrase(problem.status)),
                         .status = problem.status,
                         .code = std::string(problem.code),
                         .detail = problem.detail,
                         .request_id = origin.request_id,
                         .retryable = problem.retryable,
                         .maybe_applied = problem.maybe_applied,
                         .leader = origin.leader,
                         .passkey_ids = problem.passkey_ids};
  for (const json::FieldError& error : problem.errors) body.errors.push_back({error.field, error.reason});
  response.body = contract::to_json(body);
  return response;
}

}  // namespace patronus::api
