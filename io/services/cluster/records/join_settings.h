// What a node needs to let machines join with a token (io/services/cluster/enrolment/joins.h).
#pragma once

#include <memory>
#include <optional>

#include "io/protocols/auth/node_issuer.h"

namespace patronus::api {

using auth::NodeAuthority;

struct JoinSettings {
  std::optional<NodeAuthority> authority;    // nullopt if this node doesn't have the CA's files
  std::shared_ptr<auth::NodeIssuer> issuer;  // null: no node can join with a token
  bool is_first_node = false;  // this node has the CA's files, so the CA was created on its machine
};

}  // namespace patronus::api
