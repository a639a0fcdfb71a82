// Parameters and headers that several operations have, and how they are read.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "io/contract/limits.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operation.h"
#include "io/node/operations/view.h"

namespace patronus::api {

inline constexpr Schema kFlag = one_of("0 1 true false");
using contract::kRole;

inline constexpr Parameter kConsistency{
    "consistency", one_of("linearizable stale"),
    "linearizable: reflects all previously acknowledged writes. stale: reads this node's local state; "
    "X-Patronus-Staleness-Ms reports its maximum age."};
inline constexpr Parameter kMinRevision{
    "min_revision", integer(0),
    "Wait until this node has applied the given revision. Returns 503 revision_not_reached on timeout."};
inline constexpr Parameter kMaxStaleness{
    "max_staleness", kText,
    "A duration such as 2s or 500ms. The read may be stale, but reflects all writes committed more than this "
    "long ago. Returns 503 too_stale if this node cannot guarantee that."};
inline constexpr Parameter kLimit{"limit", integer(1, limits::kListItemsMax, limits::kListItemsDefault),
                                  "The maximum number of items to return."};
inline constexpr Parameter kCursor{"cursor", kText, "The cursor returned with the previous page."};
inline constexpr Parameter kRedirect{
    "redirect", one_of("1"), "Respond with a 307 redirect to the leader instead of forwarding the request."};
// See io/node/operations/relay.h.
inline constexpr Parameter kAboutNode{
    "node", kText,
    "The target node. The receiving node forwards the request to it. Defaults to the receiving node."};
inline constexpr Parameter kDryRun{"dry_run", kFlag,
                                   "If 1, only report what would happen, including any errors."};

inline constexpr Parameter kIfMatch{"If-Match", kText, "Proceed only if the mod_revision still matches."};
inline constexpr Parameter kIfNoneMatch{"If-None-Match", one_of("*"),
                                        "Proceed only if the resource does not exist."};
inline constexpr Parameter kIdempotencyKey{
    "Idempotency-Key", text(limits::kIdempotencyKeyBytesMax),
    "A write that is retried with the same key is applied only once and returns the same response. Keys are "
    "retained for at least ten minutes, and for up to a day if space allows (128 MiB shared by all users). "
    "If users exceed that space within ten minutes, the user who writes the most receives 429 with "
    "Retry-After."};

// Headers of responses.
inline constexpr Parameter kStaleness{"X-Patronus-Staleness-Ms", kInteger,
                                      "For stale reads: the response reflects all writes committed more than "
                                      "this long ago. Absent while this node cannot determine its lag."};
inline constexpr Parameter kEtag{"ETag", kText, "The mod_revision in quotes."};

// Reads a parameter that is 1 or 0; 0 if it is missing.
Checked<bool> flag(const http::Request& request, std::string_view name);

// The page of a list that a request wants.
struct PageWanted {
  size_t limit = limits::kListItemsDefault;
  std::string after;  // the cursor: empty for the first page
};
Checked<PageWanted> page_wanted(const http::Request& request);

// Reads the write's Idempotency-Key, if it has one; the key is valid for this user only.
Checked<std::optional<IdempotencyKey>> idempotency(const http::Request& request, const std::string& user);

// The error if the request has a body; nullopt if it has none.
[[nodiscard]] std::optional<Problem> no_body(const http::Request& request);

// write_by() the caller, with the request's Idempotency-Key; a Problem if that is invalid.
[[nodiscard]] Step write_for(const Call& call, WriteOp&& op,
                             std::function<Step(const WriteResult&, Now)>&& then);

// A read as recent as the parameters consistency, min_revision and max_staleness say.
[[nodiscard]] Step read_for(const http::Request& request, Query&& query, Consistency standard,
                            std::function<Step(const ReadResult&, Now)>&& then);
// Waits until this node's state is as recent as that, then answers from it. Takes the call's request.
template <typename Service>
using Respond = std::type_identity_t<Step (*)(Service& node, const http::Request& request,
                                              const ReadResult& read, Now now)>;
template <typename Service>
[[nodiscard]] Step read_state(Service& node, Call& call, Consistency standard, Respond<Service> respond) {
  Step step = read_for(call.request, ReachedQuery{}, standard, nullptr);
  if (auto* read = std::get_if<Read>(&step)) {
    read->then = [&node, respond, request = std::move(call.request)](const ReadResult& result, Now now) {
      return respond(node, request, result, now);
    };
  }
  return step;
}

}  // namespace patronus::api
