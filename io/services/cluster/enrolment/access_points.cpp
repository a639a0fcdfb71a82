#include "io/services/cluster/enrolment/access_points.h"

#include <algorithm>
#include <chrono>
#include <span>
#include <string_view>
#include <vector>

#include "core/state/system_data.h"
#include "io/base/values/address.h"
#include "io/contract/applications/access_points.h"
#include "io/contract/settings/live_settings.h"
#include "io/node/operations/call.h"
#include "io/node/operations/responses.h"
#include "io/services/cluster/enrolment/balancers.h"
#include "io/services/cluster/records/placement.h"
#include "io/services/cluster/service.h"

namespace patronus::api {
namespace {

constexpr const char* kBalancerRedisKey = "redis";
// After a setting has changed, a node opens its port within a second, and records it within another.
constexpr Duration kListenerTimeout = std::chrono::seconds(3);

std::optional<Address> recorded_address(const StateView& state, std::string_view ns, std::string_view key) {
  const std::optional<KeyView> stored = state.get(ns, key);
  return stored ? parse_address(stored->value) : std::nullopt;
}

// The Redis port or the etcd port.
struct ClientPort {
  std::string name;  // as in the names of its settings
  std::string_view records;
  uint16_t wanted_port = 0;
  std::string public_url;
};

ClientPort redis_port(const LiveSettings& settings) {
  return {"redis", kRedisAddressNamespace, settings.redis_port, settings.redis_url};
}

ClientPort etcd_port(const LiveSettings& settings) {
  return {"etcd", kEtcdAddressNamespace, settings.etcd_port, settings.etcd_url};
}

// The nodes that are up and should listen, but don't.
std::vector<NodeId> missing_listeners(const ClusterService& node, const ClientPort& port) {
  std::vector<NodeId> missing;
  if (port.wanted_port == 0) return missing;
  for (const NodeView& view : node.control.node_status().nodes) {
    if (view.healthy && node.gateway.configuration().find(view.id) != nullptr &&
        !recorded_address(node.state, port.records, view.id))
      missing.push_back(view.id);
  }
  return missing;
}

std::string url_of(const ClusterService& node, const ClientPort& port, const Address& address) {
  if (port.name == "etcd") return node.redirect_scheme + address.text();
  return (address.is_loopback() ? "redis://" : "rediss://") + address.text();
}

// The load balancer's URL for this port; empty if there is none. For etcd, only a configured URL counts:
// HAProxy passes TLS through to the nodes, whose certificates rarely include its name, and etcd clients
// accept a list of nodes anyway.
std::string balancer_url(const ClusterService& node, const ClientPort& port, Now now) {
  if (!port.public_url.empty() || port.name == "etcd") return port.public_url;
  const std::string shared_host = front_settings(node.state).entrance();
  if (!shared_host.empty() && port.wanted_port != 0 && !stored_balancers(node.state).empty()) {
    // Load balancer agents open the cluster's port within seconds, unless their operator has configured
    // another port.
    const contract::BalancerList known = known_balancers(node, now);
    const auto serving =
        std::ranges::find_if(known.items, [](const auto& balancer) { return balancer.redis_port != 0; });
    const auto served =
        serving == known.items.end() ? port.wanted_port : static_cast<uint16_t>(serving->redis_port);
    return "rediss://" + Address{shared_host, served}.text();
  }
  const std::optional<Address> address = recorded_address(node.state, kBalancerNamespace, kBalancerRedisKey);
  return address && address->port == port.wanted_port ? "rediss://" + address->text() : "";
}

contract::AccessPoint access_point(const ClusterService& node, const ClientPort& port, Now now) {
  contract::AccessPoint point;
  for (const NodeView& view : node.control.node_status().nodes) {
    const std::optional<Address> address = recorded_address(node.state, port.records, view.id);
    if (!address) continue;
    point.nodes.push_back(url_of(node, port, *address));
    if (view.healthy && point.url.empty()) point.url = point.nodes.back();
  }
  for (const NodeId& id : missing_listeners(node, port)) {
    point.advice += (point.advice.empty() ? "" : " ") + ("Node " + id) + " is not listening on port " +
                    std::to_string(port.wanted_port) +
                    ": either its local settings disable the listener, or its log shows the cause.";
  }
  if (point.url.empty()) {
    const bool is_redis = port.name == "redis";
    const bool has_agents = !stored_balancers(node.state).empty();
    const std::string how =
        "Run patronusctl config set " + port.name + "_listener on" +
        (is_redis && !has_agents ? ", then run patronusctl balancer renew on the load balancer" : "") +
        ". With Compose, add -f " + port.name + ".yml instead; in Kubernetes, use the value " + port.name +
        ".enabled or components/" + port.name + "; with make run, add " + (is_redis ? "REDIS=1." : "ETCD=1.");
    return {.how_to_turn_on = point.advice.empty() ? how : point.advice};
  }
  point.on = true;
  point.endpoints = point.nodes;
  if (const std::string balancer = balancer_url(node, port, now); !balancer.empty()) {
    point.url = balancer;
    point.endpoints = {balancer};
  } else if (port.name == "redis" && point.nodes.size() > 1 && point.advice.empty()) {
    point.advice =
        std::string("This address points to a single node and is unavailable if that node fails. ") +
        (port.wanted_port == 0 ? "Set" : "Run patronusctl balancer renew on the load balancer, or set") +
        " the load balancer's address with patronusctl config set redis_url URL.";
  }
  point.tls = point.url.starts_with("rediss:") || point.url.starts_with("https:");
  return point;
}

// Waits briefly for the listeners, because a script may call this right after enabling a port.
Step get_access_points(ClusterService& node, Call&, Now now) {
  const auto all_listen = [&node] {
    return missing_listeners(node, redis_port(node.settings.values())).empty() &&
           missing_listeners(node, etcd_port(node.settings.values())).empty();
  };
  const auto respond = [&node](Pause::Reason, Now at) -> Step {
    const LiveSettings& settings = node.settings.values();
    return respond_with(contract::AccessPoints{.redis = access_point(node, redis_port(settings), at),
                                               .etcd = access_point(node, etcd_port(settings), at)});
  };
  const std::vector<SettingsChange>& changes = node.state.registry().cluster_settings().history;
  const bool is_settled =
      changes.empty() || node.cluster_stamp(now).wall_ms - changes.back().wall_ms > in_ms(kListenerTimeout);
  if (is_settled || all_listen()) return respond(Pause::Reason::kProgress, now);
  return Pause{now.mono + kListenerTimeout, respond, all_listen};
}

// The address at which a load balancer reaches this port of a node. The node's own setting may override the
// port. A loopback address is ignored unless the node's HTTPS address is one too.
std::string address_for_balancer(const StateView& state, const ClientPort& port,
                                 const contract::Machine& node) {
  const std::optional<Address> https = parse_address(node.address);
  if (port.wanted_port == 0 || !https) return "";
  const std::optional<Address> own = recorded_address(state, port.records, node.id);
  return own && own->is_loopback() == https->is_loopback() ? own->text()
                                                           : Address{https->host, port.wanted_port}.text();
}

const Operation kAccessPointOperations[] = {
    {.route = contract::kGetAccessPoints,
     .id = "accessPoints",
     .summary = "Get the status and addresses of the Redis and etcd client ports",
     .need = Need::kViewer,
     .programs = Programs::kAll,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "Both ports."}},
     .handler = get_access_points},
};

}  // namespace

void add_client_ports(const StateView& state, contract::JoinAnswer& answer) {
  // Ignore this node's own settings, so that every node gives the same response.
  SettingTexts shared;
  for (const char* name : {"redis_listener", "etcd_listener"}) {
    if (const std::string* text = state.registry().cluster_settings().find(name)) shared.emplace(name, *text);
  }
  const LiveSettings settings = resolve_settings({}, shared).values;
  if (settings.redis_port != 0) answer.redis_port = settings.redis_port;
  if (settings.etcd_port != 0) answer.etcd_port = settings.etcd_port;
  if (const auto recorded = recorded_address(state, kBalancerNamespace, kBalancerRedisKey))
    answer.served_redis_port = recorded->port;
  for (contract::Machine& node : answer.nodes) {
    node.redis_address = address_for_balancer(state, redis_port(settings), node);
    node.etcd_address = address_for_balancer(state, etcd_port(settings), node);
  }
}

std::optional<BatchOp> missing_balancer_port(const StateView& state, const std::string& host, uint16_t port) {
  return missing_record(state, kBalancerNamespace, kBalancerRedisKey,
                        port == 0 ? "" : Address{host, port}.text());
}

std::span<const Operation> access_point_operations() { return kAccessPointOperations; }

}  // namespace patronus::api
