// Joins a cluster with a token. The token's pin verifies the cluster, which then sends everything that the
// node needs.
#pragma once

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/time.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/http_client.h"
#include "io/protocols/auth/join_token.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::ctl {

struct Joined {
  NodeFiles files;
  std::string proxies;                                     // for PATRONUS_TRUSTED_PROXIES, see NodeSpot
  std::vector<std::pair<std::string, std::string>> peers;  // id and address of each other node
};
struct JoinFault {
  std::string text;
  int code = 0;  // exit code
};
// Sends the request with the token's secret and returns the cluster's response. Asks the nodes one after the
// other, and again if a response may have been lost. If a node of the same name counts as up, waits until the
// cluster would have noticed its end.
[[nodiscard]] std::variant<HttpReply, JoinFault> send_join(const auth::JoinToken& token,
                                                           const std::string& body, Duration timeout);
// `names` are additional names that clients use for the node. `own` is the machine's key and request. Store
// them before the call, since a used token works only for the same request.
[[nodiscard]] std::variant<Joined, JoinFault> join_cluster(const auth::JoinToken& token, const NodeSpot& spot,
                                                           const std::vector<std::string>& names,
                                                           const tls::KeyAndRequest& own, Duration timeout);

}  // namespace patronus::ctl
