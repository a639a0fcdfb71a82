#include "io/node/operations/parameters.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/operations.h"
#include "io/base/values/duration.h"
#include "io/base/values/switch.h"
#include "io/protocols/http/syntax.h"

namespace patronus::api {
namespace {

Problem bad_parameter(std::string detail) { return Problem::bad_request("bad_parameter", std::move(detail)); }

// Adds the parameters consistency, min_revision and max_staleness.
Checked<ClientRead> with_read_conditions(const http::Request& request, ClientRead read) {
  if (const std::string* text = request.param("consistency")) {
    if (*text != "linearizable" && *text != "stale")
      return bad_parameter("consistency must be linearizable or stale, not '" + *text + "'");
    read.consistency = *text == "stale" ? Consistency::kStale : Consistency::kLinearizable;
  }
  if (const std::string* text = request.param("min_revision")) {
    const std::optional<uint64_t> revision = http::parse_number(*text);
    if (!revision) return bad_parameter("min_revision must be a revision number, not '" + *text + "'");
    read.min_revision = Index{*revision};
  }
  if (const std::string* text = request.param("max_staleness")) {
    read.max_staleness = parse_duration(*text);
    if (!read.max_staleness)
      return bad_parameter("max_staleness must be a duration such as 2s or 500ms, not '" + *text + "'");
    if (request.param("consistency") != nullptr && read.consistency == Consistency::kLinearizable)
      return bad_parameter("a linearizable read is never stale; omit either consistency or max_staleness");
    read.consistency = Consistency::kStale;
  }
  return read;
}

}  // namespace

Checked<bool> flag(const http::Request& request, std::string_view name) {
  const std::string* text = request.param(name);
  if (text == nullptr) return false;
  if (text->empty()) return true;
  if (const std::optional<bool> is_on = parse_switch(*text)) return *is_on;
  return bad_parameter(std::string(name) + " must be 1 or 0, not '" + *text + "'");
}

Checked<PageWanted> page_wanted(const http::Request& request) {
  PageWanted page;
  if (const std::string* cursor = request.param("cursor")) page.after = *cursor;
  const std::string* text = request.param("limit");
  if (text == nullptr) return page;
  const std::optional<uint64_t> limit = http::parse_number(*text);
  if (!limit || *limit == 0 || *limit > limits::kListItemsMax)
    return bad_parameter("limit must be between 1 and " + std::to_string(limits::kListItemsMax) + ", not '" +
                         *text + "'");
  page.limit = static_cast<size_t>(*limit);
  return page;
}

Checked<std::optional<IdempotencyKey>> idempotency(const http::Request& request, const std::string& user) {
  const std::string* key = request.header("idempotency-key");
  if (key == nullptr) return std::nullopt;
  const bool printable = std::all_of(key->begin(), key->end(), [](char c) { return c > 0x20 && c < 0x7f; });
  if (key->empty() || key->size() > limits::kIdempotencyKeyBytesMax || !printable) {
    return Problem::bad_request("bad_header", "Idempotency-Key must consist of 1 to " +
                                                  std::to_string(limits::kIdempotencyKeyBytesMax) +
                                                  " visible ASCII characters");
  }
  // If the key is reused for a different request, the hash differs and the request is refused.
  uint64_t hash = hash64(request.method_name);
  if (!MUTANT(kKeyForAnyPath)) hash = hash64(request.target, hash);
  hash = hash64(request.body, hash);
  for (const std::string_view name : {"content-type", "if-match", "if-none-match"}) {
    const std::string* value = request.header(name);
    hash = hash64(value == nullptr ? std::string_view() : std::string_view(*value),
                  hash + (value == nullptr ? 0 : 1));
  }
  return IdempotencyKey{user, *key, hash};
}

std::optional<Problem> no_body(const http::Request& request) {
  // Some libraries always send JSON, so accept an empty object.
  if (request.body.empty() || request.body == "{}") return std::nullopt;
  return Problem::bad_request("unexpected_body", "this operation does not accept a request body");
}

Step write_for(const Call& call, WriteOp&& op, std::function<Step(const WriteResult&, Now)>&& then) {
  ClientWrite write = write_by(*call.caller, std::move(op));
  write.idempotency = TRY(idempotency(call.request, call.caller->user));
  return Write{std::move(write), std::move(then)};
}

Step read_for(const http::Request& request, Query&& query, Consistency standard,
              std::function<Step(const ReadResult&, Now)>&& then) {
  ClientRead read;
  read.query = std::move(query);
  read.consistency = standard;
  return Read{TRY(with_read_conditions(request, std::move(read))), std::move(then)};
}

}  // namespace patronus::api
