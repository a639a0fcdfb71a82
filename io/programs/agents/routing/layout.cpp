#include "io/programs/agents/routing/layout.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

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
PrefixMap<std::string_view> untouchable_networks(const Wanted& wanted, const MachineNetworks& machine) {
  PrefixMap<std::string_view> all;
  for (const Network& network : wanted.own_networks)
    all.add(network.masked(), "is in this site's own networks");
  for (const Network& network : machine.connected) all.add(network.masked(), "is directly connected");
  for (const Network& address : machine.cluster) all.add(address, "is an address of the cluster");
  for (const std::string& text : wanted.peer_addresses) {
    if (const auto address = Network::parse_address(text))
      all.add(*address, "is the address of a peer's line");
  }
  return all;
}

std::vector<Network> allowed_parts(const Network& network, const std::vector<Network>& allowed) {
  std::vector<Network> parts;
  for (const Network& one : allowed) {
    if (one.contains(network)) return {network};
    if (network.contains(one)) parts.push_back(one);
  }
  return parts;
}

std::vector<size_t> in_order_of_priority(const std::vector<WantedPair>& pairs) {
  std::vector<size_t> order(pairs.size());
  for (size_t i = 0; i < order.size(); ++i) order[i] = i;
  const auto rank = [&](size_t i) {
    return std::tuple<bool, uint32_t, const PairKey&>(pairs[i].priority == 0, pairs[i].priority,
                                                      pairs[i].key);
  };
  std::sort(order.begin(), order.end(), [&](size_t a, size_t b) { return rank(a) < rank(b); });
  return order;
}

void restrict_share(PairShare& share, std::string note) {
  if (!std::exchange(share.is_restricted, true)) share.note = std::move(note);
}

// Pairs take their networks in the order of priority. Sites of one policy may lie within each other, as in
// any routing table.
void take_network(const Network& network, const WantedPair& pair, PrefixMap<const WantedPair*>& taken,
                  PairShare& share) {
  const auto* earlier = taken.around(network);
  if (earlier == nullptr || (earlier->second->key.policy == pair.key.policy && earlier->first != network)) {
    taken.add(network, &pair);
    share.networks.push_back(network);
  } else if (earlier->second != &pair && share.note.empty()) {
    share.note = network.text() + " follows the policy " + earlier->second->policy_name + " to " +
                 earlier->second->peer_name;
  }
}

}  // namespace

RouteLayout lay_out(const Wanted& wanted, const MachineNetworks& machine) {
  const PrefixMap<std::string_view> untouchable = untouchable_networks(wanted, machine);
  PrefixMap<const WantedPair*> taken;
  RouteLayout layout;
  layout.shares.resize(wanted.pairs.size());
  for (const size_t i : in_order_of_priority(wanted.pairs)) {
    const WantedPair& pair = wanted.pairs[i];
    PairShare& share = layout.shares[i];
    if (pair.networks.empty()) share.note = "there are no networks to route to " + pair.peer_name;
    for (const Network& given : pair.networks) {
      const Network network = given.masked();
      const std::vector<Network> parts = allowed_parts(network, machine.allowed);
      if (parts.empty()) {
        restrict_share(share, network.text() + " is outside the networks of --route");
      } else if (parts.front() != network) {
        restrict_share(share, "of " + network.text() + ", --route allows only " + networks_text(parts));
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
  for (const auto& [network, reason] : untouchable.entries()) {
    if (taken.around(network) != nullptr) layout.exceptions.insert(network);
  }
  return layout;
}

}  // namespace patronus::ctl::routing
