#include "io/programs/sdwan/routing/layout.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

#include "io/base/text.h"

namespace patronus::ctl::routing {
namespace {

template <typename Value>
class PrefixMap {
 public:
  void add(const Network& network, Value value) {
    entries_.emplace(network, value);
    lengths_.insert(network.length);
  }
  // The entry with the longest prefix that contains the network, or null.
  const std::pair<const Network, Value>* around(Network network) const {
    for (auto length = lengths_.lower_bound(network.length); length != lengths_.end(); ++length) {
      network.length = *length;
      const auto found = entries_.find(network.masked());
      if (found != entries_.end()) return &*found;
    }
    return nullptr;
  }
  const std::map<Network, Value>& entries() const { return entries_; }

 private:
  std::map<Network, Value> entries_;
  std::set<uint8_t, std::greater<>> lengths_;
};

// Each value completes the sentence "10.1.0.0/24 is not routed: it ...".
PrefixMap<std::string_view> untouchable_networks(const Wanted& desired, const MachineNetworks& machine) {
  PrefixMap<std::string_view> all;
  for (const Network& network : desired.own_networks)
    all.add(network.masked(), "belongs to this site's own networks");
  for (const Network& network : machine.connected) all.add(network.masked(), "is directly connected");
  for (const Network& address : machine.cluster) all.add(address, "is a cluster address");
  for (const std::string& text : desired.peer_addresses) {
    if (const auto address = Network::parse_address(text)) all.add(*address, "is a peer's uplink address");
  }
  return all;
}

std::vector<Network> allowed_parts(const Network& network, const std::vector<Network>& allowed) {
  std::vector<Network> parts;
  for (const Network& range : allowed) {
    if (range.contains(network)) return {network};
    if (network.contains(range)) parts.push_back(range);
  }
  return parts;
}

std::vector<size_t> in_order_of_priority(const std::vector<DesiredPair>& pairs) {
  std::vector<size_t> order(pairs.size());
  for (size_t i = 0; i < order.size(); ++i) order[i] = i;
  const auto rank = [&](size_t i) {
    return std::tuple<Trouble, bool, uint32_t, const PairKey&>(pairs[i].trouble, pairs[i].priority == 0,
                                                               pairs[i].priority, pairs[i].key);
  };
  std::sort(order.begin(), order.end(), [&](size_t a, size_t b) { return rank(a) < rank(b); });
  return order;
}

void restrict_share(PairShare& share, std::string note) {
  if (!std::exchange(share.is_restricted, true)) share.note = std::move(note);
}

// Assigns the network to the pair, unless a pair with a higher priority already covers it. Within one policy,
// networks may be nested, as in any routing table.
void take_network(const Network& network, const DesiredPair& pair, PrefixMap<const DesiredPair*>& taken,
                  PairShare& share) {
  const auto* earlier = taken.around(network);
  if (earlier == nullptr || (earlier->second->key.policy == pair.key.policy && earlier->first != network)) {
    taken.add(network, &pair);
    share.networks.push_back(network);
  } else if (earlier->second != &pair && share.note.empty()) {
    share.note = network.text() + " is already routed by policy " + earlier->second->policy_name + " to " +
                 earlier->second->peer_name;
  }
}

std::vector<Network> networks_of(std::string_view list) {
  std::vector<Network> networks;
  for (const std::string& text : list_items(list))
    networks.push_back(Network::parse(text).value_or(Network{}));
  return networks;
}

// RFC 1918 and RFC 4193.
const std::vector<Network>& private_networks() {
  static const std::vector<Network> kAll = networks_of("10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 fc00::/7");
  return kAll;
}

bool is_within(const Network& network, const std::vector<Network>& all) {
  return std::ranges::any_of(all, [&](const Network& range) { return range.contains(network); });
}

}  // namespace

bool is_public(const Network& address) {
  static const std::vector<Network> kSpecial = networks_of(
      "0.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 192.0.0.0/24 224.0.0.0/3 ::/3 fe00::/7");
  return !is_within(address, private_networks()) && !is_within(address, kSpecial);
}

RouteLayout lay_out(const Wanted& desired, const MachineNetworks& machine) {
  const PrefixMap<std::string_view> untouchable = untouchable_networks(desired, machine);
  PrefixMap<const DesiredPair*> taken;
  RouteLayout layout;
  layout.shares.resize(desired.pairs.size());
  for (const size_t i : in_order_of_priority(desired.pairs)) {
    const DesiredPair& pair = desired.pairs[i];
    PairShare& share = layout.shares[i];
    if (pair.networks.empty()) share.note = "there are no networks to route to " + pair.peer_name;
    for (const Network& prefix : pair.networks) {
      const Network network = prefix.masked();
      const std::vector<Network> parts = allowed_parts(network, machine.allowed);
      if (parts.empty()) {
        restrict_share(share, network.text() + " is outside the networks allowed by --route");
      } else if (parts.front() != network) {
        restrict_share(share, "--route restricts " + network.text() + " to " + networks_text(parts));
      }
      for (const Network& part : parts) {
        if (const auto* kept = untouchable.around(part)) {
          restrict_share(share, part.text() + " is not routed: it " + std::string(kept->second));
        } else {
          take_network(part, pair, taken, share);
        }
      }
    }
  }
  for (const Network& network : private_networks()) {
    for (const Network& part : allowed_parts(network, machine.allowed)) layout.private_parts.push_back(part);
  }
  for (const auto& [network, reason] : untouchable.entries()) {
    if (network.length == network.full_length() && is_within(network, layout.private_parts))
      layout.private_exceptions.push_back(network);
    if (taken.around(network) != nullptr) layout.exceptions.insert(network);
  }
  for (const Network& route : machine.statics) {
    const auto* summary = taken.around(route);
    if (summary == nullptr || summary->first == route || untouchable.around(route) != nullptr) continue;
    PairShare& share = layout.shares[static_cast<size_t>(summary->second - desired.pairs.data())];
    if (!share.note.empty()) continue;
    share.hides_route = true;
    share.note = summary->first.text() + " shadows this machine's static route to " + route.text() +
                 "; to keep that route, add its network to this site";
  }
  return layout;
}

}  // namespace patronus::ctl::routing
