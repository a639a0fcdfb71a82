// /api/v1/snapshots: lists, creates, downloads and uploads this node's snapshots.
#pragma once

#include <variant>

#include "io/node/operations/call.h"
#include "io/node/operations/problem.h"
#include "io/protocols/http/message.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus::api {

// What a GET or PUT of a part wants of the node's snapshot files, or why it is refused.
Checked<SnapshotQuery> part_query(const http::Request& request);

// The answers to a new snapshot, to a part that was read, and to one that was kept.
[[nodiscard]] Step made_response(SnapshotAnswer&& answer);
[[nodiscard]] Step part_response(SnapshotAnswer&& answer);
[[nodiscard]] Step kept_response(SnapshotAnswer&& answer, const Origin& origin);

}  // namespace patronus::api
