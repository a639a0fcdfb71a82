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
    "linearizable: includes everything that was acknowledged before. stale: what this node has; "
    "X-Patronus-Staleness-Ms says how old that may be."};
inline constexpr Parameter kMinRevision{
    "min_revision", integer(0),
    "Waits until this node has applied this revision; 503 revision_not_reached if that takes too long."};
inline constexpr Parameter kMaxStaleness{"max_staleness", kText,
                                         "A duration such as 2s or 500ms. The read is stale, but includes "
                                         "everything that was committed longer ago; "
                                         "503 too_stale if this node can't know that."};
inline constexpr Parameter kLimit{"limit", integer(1, limits::kListItemsMax, limits::kListItemsDefault),
                                  "The maximum number of items."};
inline constexpr Parameter kCursor{"cursor", kText, "From the previous page."};
inline constexpr Parameter kRedirect{"redirect", one_of("1"),
                                     "307 to the leader, instead of forwarding the request to it."};
// See io/node/operations/relay.h.
inline constexpr Parameter kAboutNode{"node", kText,
                                      "The node that the request is about. The node that receives it passes "
                                      "it on. Without it: the node that receives "
                                      "the request."};
inline constexpr Parameter kDryRun{"dry_run", kFlag, "1: only says what would happen, with the same errors."};

inline constexpr Parameter kIfMatch{"If-Match", kText, "Only if the mod_revision is still this one."};
inline constexpr Parameter kIfNoneMatch{"If-None-Match", one_of("*"), "Only if it doesn't exist."};
inline constexpr Parameter kIdempotencyKey{
    "Idempotency-Key", text(limits::kIdempotencyKeyBytesMax),
    "A repeated write with the same key is done once and gets the same response: for at least ten minutes, "
    "and "
    "for up to a day while there is room (128 MiB for all users). 429 with Retry-After: the users write more "
    "than that within ten minutes, and this user writes the most."};

// Headers of responses.
inline constexpr Parameter kStaleness{
    "X-Patronus-Staleness-Ms", kInteger,
    "Of a stale read: it includes everything that was committed longer ago. Missing while this node doesn't "
    "know how far the cluster is."};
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
