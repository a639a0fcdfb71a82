// Reads PATRONUS_PEERS: a list of nodes, which may include this node, or one DNS name for all nodes.
#include <algorithm>
#include <set>

#include "core/base/limits.h"
#include "core/base/network.h"
#include "core/base/text.h"
#include "io/base/text.h"
#include "io/contract/settings/reading.h"
#include "io/protocols/http/syntax.h"

namespace patronus {
namespace {

constexpr std::string_view kByName = "dns:";

// Whether an entry without an id is this node's own address. Doesn't resolve names.
bool is_own_address(const Reading& in, const Config& config, const Address& address) {
  if (address.port != config.peer_address.port) return false;
  const std::string& listens = config.peer_address.host;
  if (ascii_lower(address.host) == ascii_lower(listens)) return true;
  const std::optional<Network> ip = parse_ip(address.host);
  if (ip && ip == parse_ip(listens)) return true;
  if (ascii_lower(address.host) == "localhost")
    return is_wildcard(listens) || config.peer_address.is_loopback();
  if (!is_wildcard(listens)) return false;
  if (address.is_loopback()) return true;
  return ip && std::any_of(in.own_addresses().begin(), in.own_addresses().end(),
                           [&](const std::string& own) { return parse_ip(own) == ip; });
}

enum class NameMatch : uint8_t { kNone, kPartial, kExact };

// Compares an entry with this host's name. kPartial: one is the short form of the other.
NameMatch match_own_name(const Reading& in, const Config& config, const Address& address) {
  const std::string listed = ascii_lower(address.host);
  const std::string own = ascii_lower(in.host_name());
  if (own.empty() || address.port != config.peer_address.port) return NameMatch::kNone;
  if (listed == own) return NameMatch::kExact;
  const bool partial = listed.starts_with(own + ".") || own.starts_with(listed + ".");
  return partial ? NameMatch::kPartial : NameMatch::kNone;
}

// The number of a name's addresses changes with time, so the number of nodes that bootstrap must be
// configured. If it could be 1, each node would bootstrap its own cluster before it has met the others.
void read_founding_nodes_of_name(Reading& in, Config& config, const std::string& peers) {
  const std::string remedy =
      "specify the initial number of nodes, from 2 to " + std::to_string(limits::kMembersMax);
  const std::optional<std::string> text = in.given("FOUNDING_NODES");
  if (!text) {
    in.wrong("FOUNDING_NODES", "", "is not set, but PATRONUS_PEERS='" + peers + "' requires it; " + remedy);
    return;
  }
  const size_t nodes = http::parse_number(*text).value_or(0);
  if (nodes < 2 || nodes > limits::kMembersMax) {
    in.wrong("FOUNDING_NODES", *text,
             "is not valid with PATRONUS_PEERS='" + peers + "'; " + remedy +
                 " (a standalone node does not need PATRONUS_PEERS)");
    return;
  }
  config.founding_nodes = nodes;
}

// With dns: other nodes often can't resolve this host's name (a pod's, for example), but they reach its
// address. This works only if there is a single one; an IPv4 address is preferred, since a pod may have one
// of each kind.
std::optional<std::string> only_address(const std::vector<std::string>& all) {
  std::vector<std::string> v4;
  std::vector<std::string> v6;
  for (const std::string& one : all) (one.find(':') == std::string::npos ? v4 : v6).push_back(one);
  const std::vector<std::string>& preferred = v4.empty() ? v6 : v4;
  return preferred.size() == 1 ? std::optional(preferred.front()) : std::nullopt;
}

void advertise_own_address(const Reading& in, Config& config) {
  const std::optional<std::string> own = only_address(in.own_addresses());
  if (!own) return;
  if (is_wildcard(config.peer_address.host))
    config.advertised_peer = Address{*own, config.peer_address.port}.text();
  // A replica has no lasting name.
  if (config.is_replica && !in.given("ADVERTISE_ADDR") && config.listen_https &&
      is_wildcard(config.listen_https->host))
    config.advertised_api = Address{*own, config.listen_https->port}.text();
}

// Parses dns:name:port. No other entries are allowed beside it, since they could be the same nodes.
void read_peers_name(Reading& in, Config& config, const std::string& text) {
  const std::vector<std::string> items = list_items(text);
  const std::optional<Address> name =
      items.size() > 1 ? std::nullopt : parse_address(items.front().substr(kByName.size()));
  if (items.size() > 1) {
    in.wrong("PEERS", text,
             "combines a dns: name with other peers; use either a single dns:name:port that resolves to all "
             "nodes, or a list of id=host:port");
  } else if (!name || parse_ip(name->host)) {
    in.wrong("PEERS", text,
             "is not a valid dns: entry; expected dns:name:port with a name that resolves to the node "
             "addresses, for example dns:patronus.example.org:7443");
  } else {
    config.peers_name = name;
    advertise_own_address(in, config);
    if (!config.is_replica) read_founding_nodes_of_name(in, config, text);
  }
}

struct Listed {
  PeerAddress peer;
  Address address;
};

// Nullopt if there was an error.
std::optional<std::vector<Listed>> parse_list(Reading& in, const std::string& text) {
  std::vector<Listed> all;
  std::set<std::string> seen;
  for (const std::string& item : list_items(text)) {
    const size_t equals = item.find('=');
    PeerAddress peer{equals == std::string::npos ? "" : item.substr(0, equals),
                     equals == std::string::npos ? item : item.substr(equals + 1)};
    const std::optional<Address> address = parse_address(peer.address);
    if (const auto misread = misread_address(peer.address))
      in.warn("PEERS", text, "contains '" + item + "', which " + *misread);
    if (!address || (equals != std::string::npos && !is_node_id(peer.id))) {
      in.wrong("PEERS", text,
               "contains '" + item +
                   "', which is not a valid peer; expected a comma-separated list of id=host:port or "
                   "host:port, or a single dns:name:port");
      return std::nullopt;
    }
    if (!seen.insert(peer.id.empty() ? ascii_lower(peer.address) : peer.id).second) {
      in.wrong("PEERS", text, "lists '" + item + "' twice; list each node once");
      return std::nullopt;
    }
    all.push_back({std::move(peer), *address});
  }
  return all;
}

// Finds this node's own entries. Addresses take precedence over names. A short name counts only if it matches
// one entry, since hosts in different domains may have the same short name.
std::vector<size_t> find_self(const Reading& in, const Config& config, const std::vector<Listed>& all) {
  std::vector<size_t> by_address;
  std::vector<size_t> by_name;
  std::vector<size_t> by_short_name;
  for (size_t i = 0; i < all.size(); ++i) {
    const Listed& one = all[i];
    if (!one.peer.id.empty()) {
      if (one.peer.id == config.node_id) by_address.push_back(i);
      continue;
    }
    if (is_own_address(in, config, one.address)) by_address.push_back(i);
    const NameMatch match = match_own_name(in, config, one.address);
    if (match == NameMatch::kExact) by_name.push_back(i);
    if (match == NameMatch::kPartial) by_short_name.push_back(i);
  }
  if (!by_address.empty()) return by_address;
  if (!by_name.empty()) return by_name;
  return by_short_name.size() == 1 ? by_short_name : std::vector<size_t>{};
}

void read_founding_nodes_of_list(Reading& in, Config& config, size_t listed) {
  const std::optional<std::string> text = in.given("FOUNDING_NODES");
  if (!text || *text == std::to_string(config.founding_nodes)) return;
  if (*text == "0") {
    config.founding_nodes = 0;
    config.may_be_listed = false;
    return;
  }
  if (config.may_be_listed && *text == std::to_string(listed)) {
    config.founding_nodes = listed;
    config.may_be_listed = false;
    return;
  }
  in.wrong("FOUNDING_NODES", *text,
           "does not match the number of nodes in PATRONUS_PEERS plus this node; omit it, set it to " +
               std::to_string(config.founding_nodes) + ", or use 0 to only join an existing cluster");
}

}  // namespace

void read_peers(Reading& in, Config& config) {
  const std::string text = in.text("PEERS", "");
  const auto is_name = [](const std::string& item) { return item.starts_with(kByName); };
  if (std::ranges::any_of(list_items(text), is_name)) {
    read_peers_name(in, config, text);
    return;
  }
  std::optional<std::vector<Listed>> listed = parse_list(in, text);
  if (!listed) return;
  const std::vector<size_t> self = find_self(in, config, *listed);
  if (self.size() > 1) {
    in.wrong("PEERS", text,
             "lists this node twice, as '" + (*listed)[self[0]].peer.address + "' and '" +
                 (*listed)[self[1]].peer.address + "'; list each node once");
    return;
  }
  // The address that others use.
  if (!self.empty()) config.advertised_peer = (*listed)[self[0]].address.text();
  for (size_t i = 0; i < listed->size(); ++i) {
    if (!self.empty() && i == self[0]) continue;
    config.may_be_listed = config.may_be_listed || (*listed)[i].peer.id.empty();
    config.peers.push_back(std::move((*listed)[i].peer));
  }
  if (config.is_replica) {
    if (self.empty()) advertise_own_address(in, config);
    return;
  }
  config.may_be_listed = config.may_be_listed && self.empty();
  config.founding_nodes = config.peers.size() + 1;
  const size_t least = config.may_be_listed ? config.peers.size() : config.founding_nodes;
  if (least > limits::kMembersMax) {
    in.wrong("PEERS", text, "lists too many nodes; the maximum is " + std::to_string(limits::kMembersMax));
  }
  read_founding_nodes_of_list(in, config, listed->size());
}

}  // namespace patronus
