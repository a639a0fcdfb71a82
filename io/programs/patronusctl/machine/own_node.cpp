#include "io/programs/patronusctl/machine/own_node.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/network.h"
#include "io/contract/cluster/health.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/machine/renew.h"
#include "io/programs/uv/net/own_addresses.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/recovery_token.h"

namespace patronus::ctl {
namespace {

constexpr std::chrono::seconds kLocalCheckTimeout{3};

// The member that runs on this machine. Null if there is none, or if its files can't be read.
const contract::NodeView* own_member(const std::string& config_file, const contract::ClusterStatus& status) {
  if (!is_there(config_file)) return nullptr;
  try {
    const Config config = read_node(config_file);
    const contract::NodeView* member = status.node(config.node_id);
    return member != nullptr && member->peer_address == config.advertised_peer ? member : nullptr;
  } catch (const Stop&) {
    return nullptr;
  }
}

}  // namespace

OwnNode::OwnNode(const std::string& config_file, Duration timeout)
    : config_(read_node(config_file)), client_(client_of_own_node(config_, timeout)) {
  if (!config_.https_tls) return;
  const std::string& path = config_.https_tls->certificate.path;
  pin_ = key_pin_of(certificate_in(or_stop(read_text(path)), path).get());
}

HttpReply OwnNode::ask(const std::string& address, Question request) {
  if (!address.empty()) return client_.ask("https://" + address, request);
  Address own = config_.listen_https.value_or(Address{});
  if (own.host.empty() || own.host == "0.0.0.0") own.host = "127.0.0.1";
  if (own.host == "::") own.host = "::1";
  request.trusts_anyone = true;
  request.pinned_key = pin_;
  return client_.ask("https://" + own.text(), request);
}

HttpReply OwnNode::diagnose(const std::string& address, Question request) {
  HttpReply reply = ask(address, to(contract::kGetStatus));
  if (reply.status != 200) return reply;
  const Answer<contract::ClusterStatus> open(std::move(reply));
  auth::OpensslCrypto crypto(config_.cluster_secrets.back());
  request.headers.push_back("Authorization: Recovery " + auth::recovery_token(open->cluster_id, crypto));
  return ask(address, std::move(request));
}

std::optional<contract::ClusterStatus> OwnNode::status_at(const std::string& address) {
  const Answer<contract::ClusterStatus> status(diagnose(address, to(contract::kGetStatus)));
  return status.status == 200 && status->is_complete() ? std::optional(*status) : std::nullopt;
}

std::string OwnNode::process_at(const std::string& address) {
  const Answer<contract::NodeWithReport> node(diagnose(address, to(contract::kGetNode, config_.node_id)));
  if (node.header("x-patronus-node") != config_.node_id) return "";
  return node->report.value_or(contract::NodeReport{}).process + "#";
}

bool OwnNode::is_elsewhere(const std::string& address) {
  const std::string there = process_at(address);
  return !there.empty() && there != process_at(kHere);
}

bool OwnNode::has_lost_address() {
  const Address address = parse_address(config_.advertised_api).value_or(Address{});
  const std::optional<Network> ip = parse_ip(address.host);
  const auto is_it = [&](const std::string& own) { return parse_ip(own) == ip; };
  if (!ip || address.is_loopback() || std::ranges::any_of(uv::own_addresses(), is_it)) return false;
  // Behind NAT, the machine doesn't have the node's address and may be unable to connect to it. The address
  // is still valid if the leader reaches the node.
  const std::optional<contract::ClusterStatus> status = status_at(kHere);
  const contract::NodeView* self = status ? status->node(config_.node_id) : nullptr;
  if (self != nullptr && self->healthy && status->healthy && status->nodes.size() > 1) return false;
  const std::string there = process_at(config_.advertised_api);
  return there.empty() || there != process_at(kHere);
}

std::optional<findings::Finding> changed_address(const std::string& config_file) {
  if (!is_there(config_file)) return std::nullopt;
  try {
    OwnNode node(config_file, kLocalCheckTimeout);
    if (!node.has_lost_address()) return std::nullopt;
    const std::string command = "patronusctl setup --reconfigure";
    return findings::Finding{
        findings::Severity::kWarning,
        "address_changed",
        node.config().node_id,
        "node " + node.config().node_id + " is configured for " + node.config().advertised_api +
            ", but this machine doesn't have that address",
        "unless NAT forwards the address to this machine, update the node's address: " + command,
        command};
  } catch (const Stop&) {
    return std::nullopt;
  }
}

std::vector<findings::Finding> closed_peer_ports(const std::string& config_file,
                                                 const contract::ClusterStatus& status) {
  const contract::NodeView* self = own_member(config_file, status);
  if (self == nullptr) return {};
  std::vector<NodeId> ids;
  std::vector<Address> addresses;
  for (const contract::NodeView& node : status.nodes) {
    const std::optional<Address> address = parse_address(node.peer_address);
    if (&node == self || !node.healthy || node.link_down || !address) continue;
    ids.push_back(node.id);
    addresses.push_back(*address);
  }
  const std::vector<bool> open = accept_connections(addresses, kLocalCheckTimeout);
  std::vector<findings::Finding> found;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (open[i]) continue;
    found.push_back({findings::Severity::kOk, "peer_port_closed", ids[i],
                     "this machine can't open a new connection to node " + ids[i] + " at " +
                         addresses[i].text() +
                         ", so the link between the two nodes will fail when either of them restarts",
                     "allow TCP port " + std::to_string(addresses[i].port) +
                         " from the other nodes in the firewall of " + ids[i],
                     ""});
  }
  return found;
}

}  // namespace patronus::ctl
