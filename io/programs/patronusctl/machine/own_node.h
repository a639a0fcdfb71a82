// A client for this machine's node and its cluster. It needs no login: it authenticates with the cluster
// secret from the node's files, which root can read.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/findings/findings.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/client/http_client.h"

namespace patronus::ctl {

class OwnNode {
 public:
  // Pass this as `address` to reach this machine's node on loopback. The node is verified by its pinned key,
  // since its certificate may lack the address, or have expired.
  static constexpr const char* kHere = "";

  // Throws Stop.
  OwnNode(const std::string& config_file, Duration timeout);

  const Config& config() const { return config_; }
  [[nodiscard]] HttpReply ask(const std::string& address, Question request);
  // Sends a diagnostic request that is authenticated with the cluster secret.
  [[nodiscard]] HttpReply diagnose(const std::string& address, Question request);
  // The cluster's status from the node at `address`; nullopt unless a node of this cluster responds there.
  [[nodiscard]] std::optional<contract::ClusterStatus> status_at(const std::string& address);
  // Whether a node with the same id responds at `address`, and is a different process from the node on this
  // machine.
  [[nodiscard]] bool is_elsewhere(const std::string& address);
  // True if the node's address is an IP address that this machine doesn't have, and that doesn't lead here.
  [[nodiscard]] bool has_lost_address();

 private:
  // An identifier of the process that runs this node at `address`; empty if no node with this id responds
  // there.
  std::string process_at(const std::string& address);

  Config config_;
  HttpClient client_;
  std::string pin_;
};

// Returns a warning if this machine no longer has its node's address. Returns nullopt otherwise, and if the
// node's files can't be read.
[[nodiscard]] std::optional<findings::Finding> changed_address(const std::string& config_file);

// The running members to which this machine can't open a new connection. A firewall usually lets established
// connections pass, so the nodes' own probes notice its rule only after a restart. Empty unless this machine
// has a member.
[[nodiscard]] std::vector<findings::Finding> closed_peer_ports(const std::string& config_file,
                                                               const contract::ClusterStatus& status);

}  // namespace patronus::ctl
