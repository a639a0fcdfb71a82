#include "io/node/operations/responses.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <ctime>

#include "core/base/limits.h"

namespace patronus::api {
namespace {

constexpr size_t kUsualHeaders = 2;  // the type and an ETag

Problem responses_exhausted(const WriteResult& result) {
  const int64_t seconds = std::max<int64_t>(static_cast<int64_t>((result.number + 999) / 1'000), 1);
  return Problem::too_many_requests(
      "idempotency_keys_exhausted",
      "this user's writes with an Idempotency-Key are more than the cluster can remember for " +
          std::to_string(limits::kResponseKeptMin / std::chrono::minutes(1)) +
          " minutes; write more slowly, write without a key, or try again in " + std::to_string(seconds) +
          " s",
      seconds);
}

}  // namespace

http::Response json_response(int status, std::string body) {
  http::Response response;
  response.status = status;
  response.headers.reserve(kUsualHeaders);
  response.headers.push_back({"Content-Type", "application/json"});
  response.body = std::move(body);
  return response;
}

http::Response no_content() {
  http::Response response;
  response.status = 204;
  return response;
}

std::string etag(Index revision) {
  std::array<char, 22> text{'"'};
  char* end = std::to_chars(&text[1], &text.back(), revision.value).ptr;
  *end++ = '"';
  return {text.data(), end};
}

Problem upgrade_pending() {
  return Problem::conflict("upgrade_pending",
                           "not every node knows this yet; finish the upgrade of all nodes first");
}

Problem write_problem(const WriteResult& result) {
  const bool maybe = result.maybe_applied;
  switch (result.outcome) {
    case Outcome::kUnauthorized:
      return Problem::unauthenticated("unauthorized", "the session has ended; log in again");
    case Outcome::kForbidden:
      return Problem::forbidden("forbidden", "the caller's role or grants no longer allow this");
    case Outcome::kOutOfScope:
      return Problem::forbidden(
          "forbidden", "this lease belongs to a user or token with namespaces that you may not write");
    case Outcome::kQuotaExceeded:
      return Problem::insufficient_storage(
          "quota_exceeded",
          result.id.empty() ? "the state would outgrow the cluster's quota; delete keys first, or raise it "
                              "with patronusctl config set quota_bytes"
                            : "the namespace " + result.id + " would outgrow its quota of " +
                                  std::to_string(result.number) +
                                  " bytes; delete keys first, or raise it with patronusctl namespace set, or "
                                  "with patronusctl app set if it is its application's");
    case Outcome::kKeyReused:
      return Problem::invalid("idempotency_key_reused", "this Idempotency-Key was used for another request");
    case Outcome::kKeyCapReached:
      return responses_exhausted(result);
    case Outcome::kWouldBreakQuorum:
      return Problem::conflict("would_break_quorum",
                               "without this node, too few healthy voters with free disk space would remain "
                               "for a majority; repair another node first")
          .with_maybe_applied(maybe);
    case Outcome::kLeads:
      return Problem::conflict(
                 "leads", "this node is the leader; move leadership first, with patronusctl leader transfer")
          .with_maybe_applied(maybe);
    case Outcome::kNoLeader:
      return Problem::unavailable("no_leader", "no leader is known; nothing was written");
    case Outcome::kTooOld:
      return upgrade_pending();
    case Outcome::kMaybeApplied:
      return Problem::timeout("commit_unknown",
                              "the write was not confirmed in time; it may or may not take effect");
    case Outcome::kHeldBack:
    case Outcome::kBusy:
      return Problem::unavailable("busy", "too many writes are waiting").with_maybe_applied(maybe);
    case Outcome::kFull:
      return Problem::insufficient_storage(
                 "log_full",
                 "there is no room for more writes: the disks of a majority are full, or checkpoints fail; "
                 "patronusctl status says whose")
          .with_retry()
          .with_maybe_applied(maybe);
    default:
      return Problem::invalid("refused", "the write can't be applied");
  }
}

}  // namespace patronus::api
