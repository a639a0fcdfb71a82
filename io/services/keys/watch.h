// Changes of keys as Server-Sent Events (WHATWG HTML, section 9.2). The id of an event is its revision. If a
// revision has several events, only the last one has an id. So a client that resumes after an id has seen the
// whole revision.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/types.h"
#include "core/state/history/change_log.h"
#include "io/node/operations/call.h"
#include "io/node/operations/problem.h"
#include "io/node/streams/watch_format.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

// Reads GET /state/{namespace}/watch. Without Last-Event-ID and from_revision, the watch starts after
// `applied`, the state's revision. The problem has status 410 if the client needs compacted changes,
// or has seen revisions that don't exist: an older state was restored since.
Checked<WatchList> understand_watch(const http::Request& request, const ChangeLog& log, Index applied);
// Why the client may not watch a namespace; nullopt if it may.
using NamespaceCheck = std::function<std::optional<Problem>(std::string_view ns)>;
// The same for POST /state/watch, whose body lists several watches.
Checked<WatchList> understand_watches(const Call& call, const NamespaceCheck& check, const ChangeLog& log,
                                      Index applied);

// The answer to a user who has as many watches as one may have.
[[nodiscard]] Problem too_many_watches();

// The events of a stream, as in WatchFormat.
[[nodiscard]] std::string next_events(WatchList& watched, const ChangeLog& log, Index applied,
                                      size_t bytes_max);

}  // namespace patronus::api
