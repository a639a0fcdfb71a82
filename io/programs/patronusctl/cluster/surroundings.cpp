#include "io/programs/patronusctl/cluster/surroundings.h"

#include <sstream>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/commands.h"

namespace patronus::ctl {
namespace {

constexpr std::string_view kAddress = "    setenv FRONT_NODE";

std::string host_of(const std::string& address) { return address.substr(0, address.rfind(':')); }

std::string targets(const NodeAddresses& nodes,
                    const std::function<std::string(const std::string&)>& target_of) {
  std::string text;
  for (const auto& [id, address, zone] : nodes)
    text += (text.empty() ? "" : ", ") + ("'" + target_of(address) + "'");
  return "      - targets: [" + text + "]\n";
}

struct PrometheusGiven {
  std::vector<std::string> balancers;
  std::string alertmanager;
};

int render_haproxy(Cluster& cluster) {
  print_bytes(haproxy_nodes(members_in(call(cluster, to(contract::kListNodes))->nodes)));
  return kOk;
}

int render_prometheus(Cluster& cluster, const PrometheusGiven& given) {
  const NodeAddresses nodes = members_in(call(cluster, to(contract::kListNodes))->nodes);
  print_bytes(prometheus_config(nodes, given.balancers, given.alertmanager));
  return kOk;
}

}  // namespace

NodeAddresses members_in(const std::vector<contract::NodeView>& all) {
  NodeAddresses nodes;
  for (const contract::NodeView& node : all) {
    if (!node.is_replica()) nodes.push_back({node.id, node.address, is_node_id(node.zone) ? node.zone : ""});
  }
  return nodes;
}

std::string haproxy_nodes(const NodeAddresses& nodes) {
  std::string text =
      "# The nodes of the cluster, for haproxy.cfg of Patronus. patronusctl balancer renew writes this file "
      "again\n"
      "# when nodes were added or removed.\n"
      "global\n";
  size_t number = 0;
  for (const auto& [id, address, zone] : nodes) {
    const std::string suffix = std::to_string(++number) + " ";
    text.append(kAddress).append(suffix).append(address).append("\n");
    text.append("    setenv FRONT_ID").append(suffix).append(id).append("\n");
    text.append("    setenv FRONT_PORT")
        .append(suffix)
        .append(address.substr(address.rfind(':') + 1))
        .append("\n");
    text.append(zone.empty() ? "    unsetenv" : "    setenv").append(" FRONT_ZONE" + std::to_string(number));
    text.append(zone.empty() ? "" : " ").append(zone).append("\n");
  }
  // HAProxy keeps variables when it reloads. For the first three nodes, haproxy.cfg has defaults.
  while (++number <= limits::kMembersMax) {
    text += number <= 3 ? "    setenv FRONT_NODE" + std::to_string(number) + " none\n"
                        : "    unsetenv FRONT_NODE" + std::to_string(number) + "\n";
  }
  return text;
}

std::vector<std::string> addresses_in(const std::string& haproxy_nodes) {
  std::vector<std::string> found;
  std::istringstream lines(haproxy_nodes);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(kAddress) && !line.ends_with(" none"))
      found.push_back(line.substr(line.rfind(' ') + 1));
  }
  return found;
}

std::string prometheus_config(const NodeAddresses& nodes, const std::vector<std::string>& balancers,
                              const std::string& alertmanager) {
  std::string text =
      "# Put the cluster's ca.crt and the rules from /usr/share/patronus/prometheus beside this file.\n"
      "global:\n  scrape_interval: 15s\n  evaluation_interval: 15s\n\n"
      "rule_files: [alerts.yml, recording.yml]\n\n";
  if (!alertmanager.empty())
    text += "alerting: {alertmanagers: [{static_configs: [{targets: ['" + alertmanager + "']}]}]}\n\n";
  text +=
      "scrape_configs:\n"
      "  - job_name: patronus\n    scheme: https\n    tls_config: {ca_file: ca.crt}\n    static_configs:\n";
  text += targets(nodes, [](const std::string& address) { return address; });
  if (!balancers.empty()) {
    text += "\n  # FRONT_STATS of HAProxy\n  - job_name: patronus-haproxy\n    static_configs:\n";
    for (const std::string& balancer : balancers) text += "      - targets: ['" + balancer + "']\n";
  }
  text +=
      "\n  # PATRONUS_BACKUP_METRICS_ADDR of the nodes, if copies go off site\n"
      "  - job_name: patronus-litestream\n    static_configs:\n";
  text += targets(nodes, [](const std::string& address) { return host_of(address) + ":9190"; });
  return text;
}

void add_render_cluster_commands(const Verb& top) {
  auto& given = top.keep<PrometheusGiven>();
  const Verb render = top.group("render");
  render.add("haproxy",
             "The nodes of this cluster for HAProxy, which reads it before the haproxy.cfg of Patronus. "
             "balancer setup does all of this.",
             render_haproxy);
  render.add("prometheus", "The configuration of Prometheus for this cluster's nodes.",
             {render_prometheus, given},
             {Option("--haproxy", given.balancers,
                     "host:port of HAProxy's metrics, which FRONT_STATS sets; may be repeated")
                  .repeated(),
              {"--alertmanager", given.alertmanager, "host:port of the Alertmanager that notifies you"}});
}

}  // namespace patronus::ctl
