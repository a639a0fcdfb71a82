#include "io/services/etcd/errors.h"

#include <utility>

#include "io/base/json/writer.h"

namespace patronus::etcd {
namespace {

int status_of(Code code) {
  switch (code) {
    case Code::kNotFound:
      return 404;
    case Code::kPermissionDenied:
      return 403;
    case Code::kResourceExhausted:
      return 429;
    case Code::kFailedPrecondition:
      return 412;
    case Code::kUnavailable:
      return 503;
    case Code::kUnauthenticated:
      return 401;
    case Code::kUnknown:  // of locks and elections; etcd has 500, which would count as a failure of the node
      return 409;
    default:
      return 400;
  }
}

// Every error that will pass is "unavailable". Patroni tries that again, and would stop PostgreSQL's primary
// after any other.
Error error_of_problem(const http::Response& response) {
  const std::string_view problem = response.problem;
  switch (response.status) {
    case 401:
      return error(Code::kUnauthenticated, "invalid auth token");
    case 403:
      if (problem == "like_a_web_page")
        return error(
            Code::kPermissionDenied,
            "this request could have come from a web page, so it requires a token; to connect without one, "
            "send it to localhost with Content-Type: application/json and no Origin or Sec-Fetch header");
      return permission_denied();
    case 413:
      return error(Code::kInvalidArgument, "request is too large");
    case 429:
      return error(Code::kUnavailable, problem == "too_many_connections"
                                           ? "too many connections for this application"
                                           : "too many requests");
    case 503:
      return problem == "no_leader" ? no_leader()
                                    : error(Code::kUnavailable, "unavailable: " + std::string(problem));
    case 504:
      return error(Code::kUnavailable, "request timed out");
    case 507:
      // Another leader may have room.
      if (problem == "log_full")
        return error(Code::kUnavailable, "the log is full because a disk is out of space");
      return error(Code::kResourceExhausted, "mvcc: database space exceeded");
    default:
      if (response.is_retryable || response.status >= 500)
        return error(Code::kUnavailable, "unavailable: " + std::string(problem));
      return error(Code::kInvalidArgument, std::string(problem));
  }
}

}  // namespace

Error error(Code code, const std::string& text) { return {code, "etcdserver: " + text}; }

Error compacted() { return error(Code::kOutOfRange, "mvcc: required revision has been compacted"); }
Error future_revision() { return error(Code::kOutOfRange, "mvcc: required revision is a future revision"); }
Error keys_have_changed() {
  return error(Code::kUnavailable,
               "the revision being read is no longer in the namespace's history; retry, or increase the "
               "namespace's history size");
}
Error no_key() { return error(Code::kInvalidArgument, "key is not provided"); }
Error permission_denied() { return error(Code::kPermissionDenied, "permission denied"); }
Error no_leader() { return error(Code::kUnavailable, "no leader"); }

http::Response error_response(const Error& error) {
  http::Response response;
  response.status = status_of(error.code);
  response.rpc = error;
  response.headers.push_back({"Content-Type", "application/json"});
  json::Writer(response.body)
      .begin_object()
      .field("error", error.text)
      .field("message", error.text)
      .field("code", static_cast<int>(error.code))
      .finish();
  return response;
}

void translate_problem(http::Response& response) {
  http::Response translated = error_response(error_of_problem(response));
  if (response.status == 429) translated.status = 429;
  translated.problem = response.problem;
  translated.close = response.close;
  response = std::move(translated);
}

}  // namespace patronus::etcd
