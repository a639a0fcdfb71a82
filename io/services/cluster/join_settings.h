// What a node needs to let machines join with a token (io/services/cluster/joins.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "io/protocols/auth/node_issuer.h"

namespace patronus::api {

// The authority as read from files on one node, to be written to the state.
struct NodeAuthority {
  std::string certificate;  // PEM, as are the next two
  std::string key;
  std::string roots;  // what clients and nodes trust: the root's certificate and this one
  std::string pin;    // SHA-256 of the root's certificate
  int64_t not_after = 0;
};

struct JoinSettings {
  std::optional<NodeAuthority> authority;    // nullopt if this node has no files of it
  std::shared_ptr<auth::NodeIssuer> issuer;  // null: no node can join with a token
  bool is_first_node = false;  // it has read such files, so the authority was created on its machine
};

}  // namespace patronus::api
