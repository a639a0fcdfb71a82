// Joins a cluster with a token. The token's pin verifies the cluster, which then sends everything that the
// node needs. The functions throw Stop.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "io/contract/cluster/joins.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/http_client.h"
#include "io/protocols/auth/tokens/join_token.h"
#include "io/protocols/tls/openssl.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::ctl {

// The SHA-256 of a root certificate, as a token has it.
[[nodiscard]] std::string pin_for(const X509* certificate);

struct Joined {
  NodeFiles files;
  std::string proxies;                                     // for PATRONUS_TRUSTED_PROXIES, see NodeSpot
  std::vector<std::pair<std::string, std::string>> peers;  // id and address of each other node
};
// Sends the request with the token's secret and returns the cluster's response, also a refusal. Asks the
// nodes one after the other, and again if a response may have been lost. If a machine of the same name counts
// as up, waits until the cluster would have noticed its end.
[[nodiscard]] HttpReply ask_with_token(const auth::JoinToken& token, Question request, Duration timeout);
[[nodiscard]] Stop refusal_of(const HttpReply& reply);
[[nodiscard]] contract::JoinAnswer send_join(const auth::JoinToken& token, const contract::JoinRequest& body,
                                             Duration timeout);
// `names` are additional names that clients use for the node. `own` is the machine's key and request. Store
// them before the call, since a used token works only for the same request.
[[nodiscard]] Joined join_cluster(const auth::JoinToken& token, const NodeSpot& spot,
                                  const std::vector<std::string>& names, const tls::KeyAndRequest& own,
                                  Duration timeout);

}  // namespace patronus::ctl
