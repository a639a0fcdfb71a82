// Finds out whether a cluster still runs, before a node restores it from off-site copies: two clusters with
// the same users and keys would exist then.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/protocols/tls/context.h"

namespace patronus::backup {

struct MemberSearch {
  NodeId self;                              // this node, as it identifies itself to the others
  std::vector<std::string> addresses;       // host:port of the other nodes' peer listeners
  std::shared_ptr<const tls::Context> tls;  // null: plain text
};

struct FoundMember {
  NodeId node;
  std::string address;
  ClusterId cluster;
};

struct FoundMembers {
  std::vector<FoundMember> members;  // nodes that belong to a cluster and have its data
  // A node that accepts the connection but can't be identified, or a name that can't be looked up now: then a
  // cluster may run even if no member was found. Empty if there is none.
  std::string doubt;
};

// Asks one address after the other, and all addresses of a host name. A name that doesn't exist and a node
// that can't be reached count as lost. Takes up to two seconds for a silent machine.
[[nodiscard]] FoundMembers find_members(const MemberSearch& search);

}  // namespace patronus::backup
