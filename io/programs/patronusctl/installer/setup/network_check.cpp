#include "io/programs/patronusctl/installer/setup/network_check.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <future>
#include <optional>
#include <vector>

#include "core/base/limits.h"
#include "core/raft/limits.h"
#include "io/base/socket_address.h"
#include "io/base/values/address.h"
#include "io/contract/cluster/joins.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/machine/join.h"
#include "io/storage/file.h"

namespace patronus::ctl {
namespace {

constexpr int kListenerPollMs = 20;

// Listens on all addresses, dual-stack if the machine has IPv6. Returns a closed File if the port is in use.
File listener_on(uint16_t port) {
  for (const bool is_v6 : {true, false}) {
    File socket(::socket(is_v6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
                "a listener");
    const int on = 1;
    const int off = 0;
    ::setsockopt(socket.fd(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (is_v6) ::setsockopt(socket.fd(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
    const sockaddr_storage any = socket_address(Network{.is_v6 = is_v6}, port);
    if (::bind(socket.fd(), reinterpret_cast<const sockaddr*>(&any), sizeof(any)) == 0 &&
        ::listen(socket.fd(), 8) == 0)
      return socket;
  }
  return {};
}

// Asks a node for the cluster's members and time, and to connect to `connect_to` if that isn't empty. Returns
// nullopt if the node doesn't run the check.
std::optional<contract::JoinCheckResult> join_check(const auth::JoinToken& token,
                                                    const std::string& connect_to, Duration timeout) {
  try {
    const Answer<contract::JoinCheckResult> reply(
        ask_with_token(token, to(contract::kCheckJoin).with({connect_to}), timeout));
    return reply.status == 200 ? std::optional(*reply) : std::nullopt;
  } catch (const Stop&) {
    return std::nullopt;
  }
}

// Whether the node can connect to this machine at `own`. Returns false only if the node has tried, and no
// connection has arrived.
bool can_connect_here(auth::JoinToken token, const contract::RunningNode& node, const Address& own,
                      Duration timeout) {
  const File listener = listener_on(own.port);
  if (!listener.is_open()) return true;
  token.endpoints = {node.address};
  auto checked =
      std::async(std::launch::async, [&] { return join_check(token, own.text(), timeout).has_value(); });
  bool has_come = false;
  while (checked.wait_for(Duration{0}) != std::future_status::ready) {
    pollfd readable{listener.fd(), POLLIN, 0};
    if (::poll(&readable, 1, kListenerPollMs) != 1) continue;
    has_come = true;
    File(::accept4(listener.fd(), nullptr, nullptr, SOCK_CLOEXEC), "a connection").close();
  }
  return !checked.get() || has_come;
}

void check_clock(const contract::JoinCheckResult& cluster) {
  const int64_t ahead_ms = in_ms(std::chrono::system_clock::now().time_since_epoch()) - cluster.at.unix_ms;
  if (std::abs(ahead_ms) <= limits::kWallOffsetMaxMs) return;
  print_warning("this machine's clock is " + std::to_string(std::abs(ahead_ms) / 1000) + " s " +
                (ahead_ms > 0 ? "ahead of" : "behind") +
                " the cluster's clock; synchronize it with chrony or systemd-timesyncd");
}

}  // namespace

std::string firewall_rules(const NodeSpot& spot, bool has_balancer) {
  std::string rules = "Any firewall on this machine must allow:\n  TCP port " +
                      std::to_string(spot.peer_port) + " from the other nodes\n  TCP port " +
                      std::to_string(spot.api_port) +
                      " from the other nodes, the load balancers and operators";
  if (has_balancer) {
    rules +=
        "\n  TCP ports 443 and 80 from clients and the other load balancers, and the Redis and etcd ports if "
        "you "
        "use them\n  IP protocol 112 (VRRP) from the other load balancers";
  }
  return rules;
}

void check_network(const auth::JoinToken& token, const NodeSpot& spot, bool must_connect, Duration timeout) {
  const std::optional<contract::JoinCheckResult> cluster = join_check(token, "", timeout);
  if (!cluster) return;
  check_clock(*cluster);
  size_t nodes = 0;
  size_t cut_off = 0;
  bool is_any_closed = false;
  for (const contract::RunningNode& node : cluster->nodes) {
    const std::optional<Address> api = parse_address(node.address);
    const std::optional<Address> peer = parse_address(node.peer_address);
    // A node of this name is the one that this machine replaces.
    if (node.id == spot.id || !api || !peer) continue;
    const auto passes = [&](bool is_open, const std::string& from, const std::string& to,
                            const Address& address) {
      if (!is_open) print_warning(from + " can't connect to " + to + " at " + address.text());
      is_any_closed = is_any_closed || !is_open;
      return is_open;
    };
    const auto passes_inbound = [&](uint16_t port) {
      const Address own{spot.host, port};
      return passes(can_connect_here(token, node, own, timeout), "node " + node.id, "this machine", own);
    };
    const std::vector<bool> open = accept_connections({*api, *peer}, limits::kJoinCheckTimeout);
    bool is_linked = passes(open.back(), "this machine", "node " + node.id, *peer);
    if (passes(open.front(), "this machine", "node " + node.id, *api)) {
      is_linked = passes_inbound(spot.peer_port) && is_linked;
      (void)passes_inbound(spot.api_port);
    }
    ++nodes;
    if (!is_linked) ++cut_off;
  }
  if (must_connect && nodes > 0 && cut_off == nodes) {
    throw Stop{kError,
               "this node could not communicate with any other node, so nothing was changed and the token is "
               "still valid. " +
                   firewall_rules(spot, false) + "\nThe other nodes' machines need the same rules."};
  }
  if (is_any_closed)
    print_warning("check the firewalls on these machines, then verify with patronusctl doctor --network");
}

}  // namespace patronus::ctl
