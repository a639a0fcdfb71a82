// The files of a node on its machine: certificates, secrets and the configuration that names them. They
// belong to the user `patronus` if it exists, since the node runs as that user.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/types.h"

namespace patronus::ctl {

// The directories.
struct NodePlace {
  std::string configuration = "/etc/patronus";  // patronusd.conf and tls/
  std::string data = "/var/lib/patronus";

  std::string config_file() const { return configuration + "/patronusd.conf"; }
  std::string tls(const std::string& name) const { return configuration + "/tls/" + name; }
  std::string data_directory() const { return data + "/raft"; }
};

// The node's name and addresses.
struct NodeSpot {
  NodeId id;
  std::string host;  // a name or an address
  uint16_t api_port = 8443;
  uint16_t peer_port = 7443;
  // Load balancers in front of the nodes, in the format of PATRONUS_TRUSTED_PROXIES; may be empty.
  std::string proxies;
};

struct NodeFiles {
  // All in PEM format.
  std::string certificate;
  std::string key;
  std::string authorities;
  std::string revocations;
  std::string node_authority;  // only on the first node
  std::string cluster_secret;  // in hex
};

// Adds the names by which programs on this machine reach the node.
[[nodiscard]] std::vector<std::string> with_local_names(std::vector<std::string> names);

// The content of patronusd.conf. `peers` contains id and address of each other node.
[[nodiscard]] std::string configuration_of(const NodePlace& place, const NodeSpot& spot,
                                           const NodeFiles& files,
                                           const std::vector<std::pair<std::string, std::string>>& peers);

// Creates the directory and its parents. Only the node's user can access it.
Result<> make_tls_directory(const NodePlace& place);
// Writes all files. The configuration comes last: once it exists, the machine is set up.
Result<> write_node(const NodePlace& place, const NodeFiles& files, const std::string& configuration);
// Gives a file to the node's user, if root runs this and the user exists.
Result<> give_to_service(const std::string& path);
// Gives a restored directory and its content to the owner of its parent directory, if root runs this.
Result<> give_with_parent(const std::string& directory);
// Creates the data directory of the node that bootstraps a cluster. It contains only a note for that.
Result<> make_first_data_directory(const NodePlace& place);
// Prepares the data directory of a node that joins a cluster: an error if it contains data; removes a note to
// bootstrap.
Result<> clear_joining_data_directory(const NodePlace& place);

}  // namespace patronus::ctl
