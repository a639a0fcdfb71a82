// The node of this machine, and its cluster, as root sees them without a login: by the node's files.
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
  // In place of a node's address: this machine's node, on loopback. It is known by its key, since its
  // certificate may lack the address, or have expired.
  static constexpr const char* kHere = "";

  // Throws Stop.
  OwnNode(const std::string& config_file, Duration timeout);

  const Config& config() const { return config_; }
  [[nodiscard]] HttpReply ask(const std::string& address, Question request);
  // A diagnostic request, with the cluster secret as its proof.
  [[nodiscard]] HttpReply diagnose(const std::string& address, Question request);
  // nullopt unless a node of this cluster answers there.
  [[nodiscard]] std::optional<contract::ClusterStatus> status_at(const std::string& address);
  // Whether a node with this node's id answers there, and isn't the process on this machine.
  [[nodiscard]] bool is_elsewhere(const std::string& address);
  // True if the node's address is an IP address that this machine doesn't have, and that doesn't lead here.
  [[nodiscard]] bool has_lost_address();

 private:
  // What tells the node's processes apart; empty if the node with this id doesn't answer there.
  std::string process_at(const std::string& address);

  Config config_;
  HttpClient client_;
  std::string pin_;
};

// For a node whose machine has got another address; nullopt otherwise, and if its files can't be read.
[[nodiscard]] std::optional<findings::Finding> changed_address(const std::string& config_file);

// The running members to which this machine can't open a new connection. A firewall usually lets established
// connections pass, so the nodes' own probes notice its rule only after a restart. Empty unless this machine
// has a member.
[[nodiscard]] std::vector<findings::Finding> closed_peer_ports(const std::string& config_file,
                                                               const contract::ClusterStatus& status);

}  // namespace patronus::ctl
