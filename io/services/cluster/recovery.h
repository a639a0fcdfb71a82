// /api/v1/admin/recovery: what a node can save after its cluster has lost its majority forever, and the
// request to continue alone. The caller needs a token derived from the cluster secret.
#pragma once

#include <optional>

#include "io/node/operations/problem.h"
#include "io/protocols/auth/crypto.h"
#include "io/protocols/http/message.h"
#include "io/services/cluster/node_status.h"

namespace patronus::api {

// Why the request is refused: a wrong token; for a POST also if the cluster is not lost, or if the node's
// data is no longer what the body describes.
[[nodiscard]] std::optional<Problem> refuse_recovery(const http::Request& request, const NodeId& self,
                                                     const RecoveryInfo& remains, auth::Crypto& crypto);
// 200 with the recovery info; 202 if `begun`.
[[nodiscard]] http::Response recovery_response(const NodeId& self, const RecoveryInfo& remains, bool begun);

}  // namespace patronus::api
