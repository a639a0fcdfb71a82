#include "io/programs/patronusctl/installer/setup/reconfigure.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string_view>

#include "core/base/limits.h"
#include "core/base/network.h"
#include "core/base/text.h"
#include "core/node/belonging/limits.h"
#include "io/base/text.h"
#include "io/contract/cluster/balancers.h"
#include "io/contract/cluster/health.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"
#include "io/programs/patronusctl/installer/balancer/places.h"
#include "io/programs/patronusctl/installer/balancer/set_up.h"
#include "io/programs/patronusctl/installer/setup/moved_certificate.h"
#include "io/programs/patronusctl/installer/setup/network_check.h"
#include "io/programs/patronusctl/machine/own_node.h"
#include "io/programs/patronusctl/machine/start_node.h"
#include "io/programs/uv/net/own_addresses.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {
namespace {

// The other nodes dial a new address once the old one has been silent for kOtherAddressPatience.
constexpr std::chrono::seconds kMoveWait =
    3 * std::chrono::ceil<std::chrono::seconds>(limits::kOtherAddressPatience);

using PeerAddresses = std::map<NodeId, Address>;

// The new address, certificate names and patronusd.conf of the node, and which of them must be rewritten.
struct MovePlan {
  Address api;
  std::vector<std::string> names;  // of the certificate; the host comes first
  std::string configuration;
  bool needs_certificate = false;
  bool needs_settings = false;
};

constexpr std::chrono::seconds kReconnectTimeout{60};

// The address of a node that has a leader, and the cluster status from that node.
struct Majority {
  std::string address;
  contract::ClusterStatus status;
};

Address address_in(const std::string& text) { return parse_address(text).value_or(Address{}); }

PeerAddresses typed_peers(const ReconfigureOptions& options, const Config& config) {
  PeerAddresses peers;
  for (const std::string& typed : options.peers) {
    const size_t sign = std::min(typed.find('='), typed.size());
    const std::string id(trimmed(typed.substr(0, sign)));
    const std::string endpoint(trimmed(typed.substr(std::min(sign + 1, typed.size()))));
    const Address address = parse_address(endpoint).value_or(Address{endpoint, config.peer_address.port});
    if (!is_node_id(id) || !tls::is_alternative_name(address.host))
      throw Stop{kUsage,
                 "invalid --peer '" + typed + "': expected NODE=ADDRESS, such as dashboard2=10.0.0.2"};
    peers[id] = address;
  }
  return peers;
}

std::optional<Majority> find_majority(OwnNode& node, const PeerAddresses& typed,
                                      const std::optional<contract::ClusterStatus>& own) {
  if (own && own->healthy) return Majority{OwnNode::kHere, *own};
  const Config& config = node.config();
  const uint16_t port = address_in(config.advertised_api).port;
  std::vector<std::string> addresses;
  for (const auto& [id, peer] : typed) addresses.push_back(Address{peer.host, port}.text());
  for (const contract::NodeView& member : own.value_or(contract::ClusterStatus{}).nodes) {
    if (member.id != config.node_id && !typed.contains(member.id)) addresses.push_back(member.address);
  }
  for (const PeerAddress& peer : config.peers) {
    if (!own && !typed.contains(peer.id))
      addresses.push_back(Address{address_in(peer.address).host, port}.text());
  }
  for (const std::string& address : addresses) {
    print_error("requesting the cluster status from " + address);
    if (std::optional<contract::ClusterStatus> status = node.status_at(address); status && status->healthy)
      return Majority{address, std::move(*status)};
  }
  return std::nullopt;
}

std::string new_host(OwnNode& node, const ReconfigureOptions& options, const PeerAddresses& typed,
                     const std::optional<Majority>& majority) {
  const Config& config = node.config();
  if (!options.host.empty()) return options.host;
  if (const auto own = typed.find(config.node_id); own != typed.end()) return own->second.host;
  if (!node.has_lost_address()) return address_in(config.advertised_api).host;
  std::vector<std::string> others;
  if (majority && !majority->address.empty()) others.push_back(majority->address);
  for (const auto& [id, peer] : typed) others.push_back(peer.text());
  if (std::string found = balancer::address_for({}, others); !found.empty()) return found;
  std::vector<std::string> own = uv::own_addresses();
  const std::string shared = balancer::stored_configuration().virtual_address;
  const bool was_v6 = config.advertised_api.starts_with('[');
  std::erase_if(own, [&](const std::string& address) {
    return address == shared.substr(0, shared.find('/')) || (address.contains(':')) != was_v6;
  });
  if (own.size() != 1)
    throw Stop{kUsage, "specify the node's new address with --address; this machine has " +
                           shown(uv::own_addresses())};
  return own.front();
}

MovePlan plan_move(const Config& config, const ReconfigureOptions& options, const std::string& host,
                   const PeerAddresses& typed) {
  const Address before = address_in(config.advertised_api);
  MovePlan plan{.api = {host, before.port}, .names = {host}, .configuration = {}};
  const std::string path = config.peer_tls.value_or(TlsPaths{}).certificate.path;
  const std::vector<std::string> present =
      tls::describe(certificate_in(or_stop(read_text(path)), path).get()).names;
  std::vector<std::string> others = options.names.empty() ? present : options.names;
  if (options.names.empty()) std::erase(others, before.host);
  for (const std::string& name : with_local_names(others)) {
    if (name != config.node_id && !std::ranges::contains(plan.names, name)) plan.names.push_back(name);
  }
  const auto comparable = [&](const std::vector<std::string>& names) {
    std::set<std::string> all{ascii_lower(config.node_id)};
    for (const std::string& name : names)
      all.insert(parse_ip(name) ? parse_ip(name).value_or(Network{}).address_text() : ascii_lower(name));
    return all;
  };
  plan.needs_certificate = comparable(plan.names) != comparable(present);

  std::vector<std::pair<std::string, std::string>> settings{{"ADVERTISE_ADDR", plan.api.text()}};
  std::string peers = config.node_id + "=" + Address{host, address_in(config.advertised_peer).port}.text();
  for (const PeerAddress& peer : config.peers) {
    if (!typed.contains(peer.id)) peers += "," + (peer.id.empty() ? "" : peer.id + "=") + peer.address;
  }
  for (const auto& [id, peer] : typed) {
    if (id != config.node_id) peers += "," + id + "=" + peer.text();
  }
  if (!config.peers_name) settings.emplace_back("PEERS", peers);
  for (const auto& [variable, listener] : {std::pair("NODE_ADDR", config.listen_https.value_or(Address{})),
                                           std::pair("PEER_ADDR", config.peer_address)}) {
    if (listener.host == before.host) settings.emplace_back(variable, Address{host, listener.port}.text());
    if (listener.host == "0.0.0.0" && host.contains(':'))
      settings.emplace_back(variable, Address{"::", listener.port}.text());
  }
  const std::string text = or_stop(read_text(options.place.config_file()));
  plan.configuration = with_settings(text, settings);
  plan.needs_settings = plan.configuration != text;
  return plan;
}

bool restart_stops_writes(const Majority& majority, const NodeId& id) {
  const contract::NodeView* member = majority.status.node(id);
  return member != nullptr && member->healthy && member->if_lost == contract::IfLost::kStops &&
         contract::count_voters(majority.status.nodes) > 2;
}

// Waits until the cluster can tolerate this node's restart. After all machines have changed their addresses,
// the nodes may still be reconnecting.
void await_spare_node(OwnNode& node, Majority& majority) {
  const NodeId& id = node.config().node_id;
  if (!restart_stops_writes(majority, id)) return;
  print_error("waiting for the other nodes to reconnect");
  (void)happens_within(kReconnectTimeout, [&] {
    if (auto status = node.status_at(majority.address); status && status->healthy)
      majority.status = std::move(*status);
    return !restart_stops_writes(majority, id);
  });
}

// Throws Stop if the plan is unsafe. Changes nothing.
void check_move(OwnNode& node, const ReconfigureOptions& options, const MovePlan& plan,
                const PeerAddresses& typed, const std::optional<Majority>& majority,
                const std::optional<contract::ClusterStatus>& status) {
  const NodeId& id = node.config().node_id;
  const contract::NodeView* member = status ? status->node(id) : nullptr;
  if (majority && member == nullptr)
    throw Stop{
        kConflict,
        "node " + id + " is not a member of the cluster; run patronusctl setup --remove, then join again"};
  for (const auto& [peer, address] : typed) {
    if (status && status->node(peer) == nullptr)
      throw Stop{kUsage, "invalid --peer: " + peer + " is not a member of the cluster"};
  }
  std::set<std::string> addresses{node.config().advertised_api, plan.api.text()};
  if (member != nullptr) addresses.insert(member->address);
  for (const std::string& address : addresses) {
    if (!node.is_elsewhere(address)) continue;
    throw Stop{kConflict,
               std::string("node ").append(id).append(" is still responding at ").append(address) +
                   " from another machine, so nothing was changed. Stop it there first. If this machine is a "
                   "copy, turn it into a separate cluster with patronusctl node fork --data-dir DIR"};
  }
  if (options.is_forced) return;
  if (parse_ip(plan.api.host) && plan.api.text() != node.config().advertised_api &&
      interface_with(interfaces_here(), plan.api.host) == nullptr) {
    throw Stop{kUsage, "this machine doesn't have the address " + plan.api.host +
                           "; if NAT forwards it here, add --force"};
  }
  if (majority && plan.needs_settings && restart_stops_writes(*majority, id))
    throw Stop{kDegraded,
               "writes would stop while this node restarts because another node is down; see patronusctl "
               "doctor, or add --force"};
}

std::string new_certificate(OwnNode& node, const ReconfigureOptions& options, const MovePlan& plan,
                            const std::optional<Majority>& majority) {
  std::string chain = majority ? certificate_from_cluster(node, majority->address, plan.names) : "";
  if (!chain.empty()) return chain;
  if (!options.kit.empty() || is_there(below(options.authority, kKeyFile)))
    return certificate_from_authority(node, options.authority, options.kit, plan.names);
  throw Stop{
      majority ? kConflict : kNoQuorum,
      std::string(majority ? "this cluster doesn't sign certificates" : "no reachable node has a leader") +
          ", so nothing was changed. Add --kit FILE with the recovery kit, or --authority DIR with the CA" +
          (majority ? ""
                    : ". If other machines also have new addresses, specify each with --peer NODE=ADDRESS")};
}

// Replaces a file, and keeps its owner and mode.
void replace_node_file(const std::string& path, const std::string& content) {
  struct stat before{};
  const bool is_known = ::stat(path.c_str(), &before) == 0;
  or_stop(write_file(path, content, is_known ? before.st_mode & 0777U : kPublic, IfThere::kReplace));
  if (is_known && ::chown(path.c_str(), before.st_uid, before.st_gid) != 0)
    throw Stop{kError, "cannot restore the ownership of '" + path + "'"};
}

// Whether the move is complete: the leader reaches the node, the cluster lists its new address, and the node
// is ready.
bool has_arrived(OwnNode& node) {
  const Config& config = node.config();
  const std::optional<contract::ClusterStatus> status = node.status_at(OwnNode::kHere);
  const contract::NodeView* self = status ? status->node(config.node_id) : nullptr;
  return self != nullptr && status->healthy && self->healthy && self->address == config.advertised_api &&
         node.ask(OwnNode::kHere, to(contract::kGetReady)).status == 200;
}

void await_arrival(OwnNode& node, bool had_majority) {
  const Config& config = node.config();
  const std::string what = "the cluster can reach node " + config.node_id + " at " + config.advertised_api;
  try {
    wait_until(what, "patronusd", kMoveWait, [&] { return has_arrived(node); });
  } catch (const Stop& stop) {
    const NodeSpot spot{config.node_id, "", address_in(config.advertised_api).port, config.peer_address.port,
                        ""};
    throw Stop{had_majority ? kError : kNoQuorum,
               stop.message + "\nThe node's files have been written. " +
                   (had_majority ? firewall_rules(spot, false)
                                 : "Run patronusctl setup --reconfigure on the other machines.") +
                   "\nThen run this command here again."};
  }
}

// Enrols the load balancer again if its address or names must change. Without --name, it keeps its own
// certificate names.
Rows move_balancer(OwnNode& node, const ReconfigureOptions& options, const std::string& old_host,
                   Duration timeout) {
  const std::optional<balancer::Enrolment> self = balancer::stored_enrolment(balancer::kEnrolmentFile);
  if (!self) return {};
  const bool has_address = interface_with(interfaces_here(), self->address) != nullptr;
  const bool has_followed_node =
      self->address == old_host && address_in(node.config().advertised_api).host != old_host;
  if (has_address && !has_followed_node && options.names.empty() &&
      !is_there(balancer::kPendingEnrolmentFile))
    return {};
  balancer::Front front{.names = options.names, .name = self->name};
  if (options.names.empty()) {
    const Answer<contract::BalancerList> shared(
        successful(node.diagnose(OwnNode::kHere, to(contract::kListBalancers))));
    std::ranges::copy_if(balancer::stored_configuration().certificate_names, std::back_inserter(front.names),
                         [&](const std::string& name) {
                           return !parse_ip(name) && name != self->name && name != shared->host &&
                                  !std::ranges::contains(shared->names, name);
                         });
  }
  return balancer::enrol_beside_node(front, options.place.config_file(), timeout);
}

}  // namespace

std::string with_settings(const std::string& text,
                          const std::vector<std::pair<std::string, std::string>>& settings) {
  std::map<std::string, std::string> lines_by_name;
  for (const auto& [name, value] : settings) lines_by_name["PATRONUS_" + name] = value;
  std::set<std::string> replaced;
  std::string changed;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::string_view name = trimmed(std::string_view(line).substr(0, line.find('=')));
    if (name.starts_with("export ")) name = trimmed(name.substr(name.find(' ')));
    if (const auto setting = lines_by_name.find(std::string(name)); setting != lines_by_name.end()) {
      line = setting->first + "=" + setting->second;
      replaced.insert(setting->first);
    }
    changed += line + "\n";
  }
  for (const auto& [name, value] : lines_by_name) {
    if (!replaced.contains(name)) changed.append(name).append("=").append(value).append("\n");
  }
  return changed;
}

int reconfigure(const Connection& connection, const ReconfigureOptions& options) {
  const std::string config_file = options.place.config_file();
  if (!is_there(config_file)) {
    throw Stop{kUsage,
               "this machine has no node. To change the address of a standalone load balancer, run "
               "patronusctl balancer setup --join TOKEN again"};
  }
  if (!options.host.empty()) check_names("--address", {options.host});
  check_names("--name", options.names);
  OwnNode node(config_file, connection.request_timeout());
  const Config& config = node.config();
  const PeerAddresses typed = typed_peers(options, config);
  const std::optional<contract::ClusterStatus> own = node.status_at(OwnNode::kHere);
  std::optional<Majority> majority = find_majority(node, typed, own);
  if (majority && !typed.empty() && !options.is_forced) await_spare_node(node, *majority);
  const MovePlan plan = plan_move(config, options, new_host(node, options, typed, majority), typed);
  check_move(node, options, plan, typed, majority, majority ? majority->status : own);

  const std::string step = "reconfigure node " + config.node_id + " with the address " + plan.api.text() +
                           " and the names " + shown(plan.names) +
                           (plan.needs_settings ? ", and restart it" : "");
  const Cluster asker(connection);
  if (options.is_dry_run) return print_plan(asker, step);
  const bool changes_files = plan.needs_certificate || plan.needs_settings;
  const std::string chain = plan.needs_certificate ? new_certificate(node, options, plan, majority) : "";
  if (changes_files && !may_go_on(asker, step)) return kUsage;
  Rows written;
  if (plan.needs_certificate) {
    written.emplace_back(config.peer_tls.value_or(TlsPaths{}).certificate.path,
                         "certificate for " + shown(plan.names));
    replace_node_file(written.back().first, chain);
  }
  if (plan.needs_settings) replace_node_file(config_file, plan.configuration);
  written.emplace_back(config_file, "settings for node " + config.node_id + " at " + plan.api.text() +
                                        (plan.needs_settings ? "" : ", unchanged"));
  if (!has_service_for(options.place)) {
    report(written, connection.printer);
    if (changes_files) print_warning("restart the node, then check its address with patronusctl node list");
    return kOk;
  }
  OwnNode moved(config_file, connection.request_timeout());
  if (plan.needs_settings || !has_arrived(moved))
    systemctl({"restart", "patronusd"}, "failed to restart the node: ");
  await_arrival(moved, majority.has_value());
  written.append_range(
      move_balancer(moved, options, address_in(config.advertised_api).host, connection.request_timeout()));
  report(written, connection.printer);
  return kOk;
}

}  // namespace patronus::ctl
