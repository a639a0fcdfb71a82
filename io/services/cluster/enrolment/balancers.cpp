#include "io/services/cluster/enrolment/balancers.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "core/base/archive.h"
#include "io/base/values/address.h"
#include "io/contract/cluster/balancers.h"
#include "io/contract/findings/balancers.h"
#include "io/node/operations/body.h"
#include "io/node/operations/responses.h"
#include "io/services/cluster/enrolment/shared_certificate.h"
#include "io/services/cluster/records/balancer_names.h"

namespace patronus::api {
namespace {

constexpr size_t kReportedBalancersBytesMax = limits::kNodeReportBytesMax / 4;

contract::BalancerList own_balancer_view(const ClusterService& node, Now now) {
  return node.balancers.view(node.state, now.mono, node.cluster_stamp(now).wall_ms);
}

Step list_balancers(ClusterService& node, Call&, Now now) { return respond_with(known_balancers(node, now)); }

Checked<JoinResponder> plan_front_settings(ClusterService& node,
                                           const contract::BalancerSettingsChange& request,
                                           JoinChange& change) {
  const FrontSettings before = front_settings(node.state);
  const FrontSettings after{request.host.value_or(before.host), request.names.value_or(before.names),
                            request.virtual_address.value_or(before.virtual_address)};
  if (auto refusal = check_front_settings(node, after)) return std::move(*refusal);
  change.depend_on(kFrontSettingsKey);
  change.put(kFrontSettingsKey, serialized(after));
  if (auto refusal = follow_front_names(node.state, after, change)) return std::move(*refusal);
  return [&node](Now now) -> Step { return respond_with(known_balancers(node, now)); };
}

Step change_balancer_settings(ClusterService& node, Call& call, Now now) {
  contract::BalancerSettingsChange request;
  const auto check = [&](json::Fields& in) {
    if (request.host) check_front_field(in, "host", *request.host, normalize_front_host);
    if (request.names) check_front_names(in, *request.names);
    if (request.virtual_address)
      check_front_field(in, "virtual_address", *request.virtual_address, normalize_virtual_address);
  };
  if (auto wrong = read_into(request, call, check)) return std::move(*wrong);
  return write_planned(
      node.state, call.caller,
      [&node, request](JoinChange& change, Now) { return plan_front_settings(node, request, change); }, now);
}

Step remove_balancer(ClusterService& node, Call& call, Now now) {
  const auto plan = [&node, name = call.request.path_param("name")](JoinChange& change,
                                                                    Now at) -> Checked<JoinResponder> {
    const auto all = stored_balancers(node.state);
    const auto found = all.find(name);
    const auto is_silent_one = [&](const contract::BalancerView& view) {
      return view.name == name && view.state == contract::BalancerState::kDown;
    };
    if (found == all.end() && std::ranges::none_of(known_balancers(node, at).items, is_silent_one)) {
      return Problem::not_found("not_found",
                                "no load balancer with this name is enrolled; an unenrolled load balancer "
                                "can only be removed after its HAProxy has stopped");
    }
    if (found != all.end()) {
      change.erase(std::string(kBalancerPrefix) + name);
      revoke_balancer_ids(node.state, {found->second.credential_hash, found->second.key_name},
                          node.cluster_stamp(at).wall_ms, change);
    }
    change.depend_on(kFrontSettingsKey);
    change.put(kFrontSettingsKey, serialized(front_settings(node.state)));
    if (auto refusal = found == all.end() ? std::nullopt : replace_acme_keys(node, change))
      return std::move(*refusal);
    return [](Now) -> Step { return no_content(); };
  };
  return write_planned(node.state, call.caller, plan, now);
}

const Operation kBalancerOperations[] = {
    {.route = contract::kListBalancers,
     .id = "balancers",
     .summary = "List the load balancers with their shared settings and certificate",
     .description = "Includes observations from the other nodes. Works without a leader.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .results = {{200, "The load balancers, with enrolled ones listed first."}},
     .handler = list_balancers},
    {.route = contract::kChangeBalancerSettings,
     .id = "changeBalancerSettings",
     .summary = "Set the names and virtual IP address shared by all load balancers",
     .results = {{200, "The load balancers apply the change within seconds."}},
     .errors = {409},
     .handler = change_balancer_settings},
    {.route = contract::kRemoveBalancer,
     .id = "removeBalancer",
     .summary = "Remove an enrolled load balancer and revoke its credential and key",
     .description = "If ACME is enabled, the account key and the shared certificate are replaced.",
     .results = {{204, "Removed."}},
     .errors = {404},
     .handler = remove_balancer},
};

}  // namespace

bool follow_balancers(ClusterService& node, SettingsInUse& settings, Now now) {
  if (!node.balancers.follow(node.state, now.mono)) return false;
  ImpliedSettings implied;
  for (const auto& [name, stored] : stored_balancers(node.state)) implied.proxies.push_back(stored.address);
  if (const std::string host = front_settings(node.state).entrance(); !host.empty())
    implied.public_url = "https://" + (host.contains(':') ? "[" + host + "]" : host);
  settings.set_implied(std::move(implied), node.state);
  return true;
}

void note_health_check(ClusterService& node, const Call& call, Now now) {
  const std::string* name = call.request.header("x-patronus-balancer");
  const std::string* host = call.request.header("host");
  // The health checks of some backends send only "Host: patronus". A forwarded client request has
  // X-Forwarded-For.
  const bool is_check = (name != nullptr || (host != nullptr && *host == "patronus")) &&
                        call.request.header("x-forwarded-for") == nullptr;
  if (is_check && !call.remote.ip.empty())
    node.balancers.checked_from(call.remote.ip, name != nullptr && is_node_id(*name) ? *name : "", now.mono);
}

contract::BalancerList known_balancers(const ClusterService& node, Now now) {
  const ReportsById reports = node.reports.valid(now.mono);
  std::vector<const contract::BalancerList*> others;
  for (const auto& [id, report] : reports) {
    if (report.balancers) others.push_back(&*report.balancers);
  }
  return findings::merged_balancers(own_balancer_view(node, now), others);
}

std::optional<contract::BalancerList> reported_balancers(const ClusterService& node, Now now) {
  contract::BalancerList view = own_balancer_view(node, now);
  // Once load balancers were configured, report even an empty list. It overrides another node's older list,
  // which may still include a removed load balancer.
  if (view.items.empty() && !view.certificate && !node.state.get(kJoinNamespace, kFrontSettingsKey))
    return std::nullopt;
  view.names.clear();
  if (view.certificate) view.certificate->names.clear();
  // Shorten the list if necessary, because an oversized node report isn't sent at all.
  if (contract::to_json(view).size() > kReportedBalancersBytesMax) {
    constexpr size_t kShortErrorBytes = 40;
    for (contract::BalancerView& balancer : view.items) {
      balancer.error = balancer.error.substr(0, kShortErrorBytes);
      if (balancer.without_vrrp.size() > 2) balancer.without_vrrp.resize(2);
    }
    if (view.uncovered_names.size() > 1) view.uncovered_names.resize(1);
  }
  return view;
}

std::string balancer_metrics(const ClusterService& node, Now now) {
  if (!node.state.get(kJoinNamespace, kFrontSettingsKey) &&
      !node.state.get(kJoinNamespace, kFrontCertificateKey))
    return "";
  const contract::BalancerList list = known_balancers(node, now);
  std::string up;
  std::string holds;
  for (const contract::BalancerView& balancer : list.items) {
    if (!balancer.enrolled || balancer.state == contract::BalancerState::kUnknown) continue;
    // A name is spelled like a node's id, so it needs no escaping.
    const std::string label = "{balancer=\"" + balancer.name + "\"} ";
    up += "patronus_balancer_up" + label + (balancer.haproxy_runs == true ? "1\n" : "0\n");
    if (balancer.holds_address)
      holds += "patronus_balancer_holds_address" + label + (*balancer.holds_address ? "1\n" : "0\n");
  }
  const auto gauge = [](const std::string& name, const std::string& help, const std::string& samples) {
    return samples.empty() ? "" : "# HELP " + name + " " + help + "\n# TYPE " + name + " gauge\n" + samples;
  };
  const std::string end = "patronus_balancer_shared_cert_not_after_timestamp_seconds";
  return gauge("patronus_balancer_up", "1 if the enrolled load balancer reports that HAProxy is running",
               up) +
         gauge("patronus_balancer_holds_address",
               "1 if the load balancer holds the virtual IP address; absent while it is down", holds) +
         gauge(end, "Expiry time of the certificate shared by all load balancers",
               list.certificate
                   ? end + " " + std::to_string(list.certificate->not_after.unix_ms / 1000) + "\n"
                   : "");
}

std::optional<Problem> check_front_settings(const ClusterService& node, const FrontSettings& desired) {
  if (desired.host != front_settings(node.state).host &&
      node.state.registry().login_host(desired.host) != nullptr) {
    return Problem::conflict("host_in_use", desired.host +
                                                " is used by an application, and the dashboard needs its own "
                                                "host; add it as an additional name instead");
  }
  const auto taken = [&](const std::string& owner) {
    return Problem::conflict("address_in_use",
                             desired.virtual_ip() + " is the address of " + owner +
                                 "; the virtual IP address must not be assigned to any machine");
  };
  for (const auto& [name, stored] : stored_balancers(node.state)) {
    if (stored.address == desired.virtual_ip()) return taken("load balancer " + name);
  }
  for (const Member& member : node.gateway.configuration().members) {
    for (const std::string& text : {member.api_address, member.peer_address}) {
      const std::optional<Address> address = parse_address(text);
      if (address && !desired.virtual_address.empty() && address->host == desired.virtual_ip())
        return taken("node " + member.id);
    }
  }
  return std::nullopt;
}

std::span<const Operation> balancer_operations() { return kBalancerOperations; }

}  // namespace patronus::api
