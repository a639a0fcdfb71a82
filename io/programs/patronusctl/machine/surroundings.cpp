#include "io/programs/patronusctl/machine/surroundings.h"

#include <sstream>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "core/base/types.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/commands.h"

namespace patronus::ctl {
namespace {

constexpr std::string_view kAddress = "    setenv FRONT_NODE";

// Nothing if there are no targets.
std::string plain_job(const std::string& name, const std::string& about,
                      const std::vector<std::string>& targets) {
  std::string text;
  for (const std::string& target : targets) text += "      - targets: ['" + target + "']\n";
  return text.empty() ? "" : "\n  # " + about + "\n  - job_name: " + name + "\n    static_configs:\n" + text;
}

int render_haproxy(Cluster& cluster) {
  print_bytes(haproxy_nodes(members_in(call(cluster, to(contract::kListNodes)).result.nodes)));
  return kOk;
}

int render_prometheus(Cluster& cluster, const PrometheusPeers& given) {
  const NodeAddresses nodes = members_in(call(cluster, to(contract::kListNodes)).result.nodes);
  print_bytes(prometheus_config(nodes, given));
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

std::string prometheus_config(const NodeAddresses& nodes, const PrometheusPeers& others) {
  std::string text =
      "# Put the cluster's ca.crt and the rules from /usr/share/patronus/prometheus beside this file.\n"
      "global:\n  scrape_interval: 15s\n  evaluation_interval: 15s\n\n"
      "rule_files: [alerts.yml, recording.yml]\n\n";
  if (!others.alertmanager.empty())
    text += "alerting: {alertmanagers: [{static_configs: [{targets: ['" + others.alertmanager + "']}]}]}\n\n";
  text +=
      "scrape_configs:\n"
      "  - job_name: patronus\n    scheme: https\n    tls_config: {ca_file: ca.crt}\n    static_configs:\n";
  const std::string addresses = join(nodes, ", ", [](const auto& node) { return "'" + node.address + "'"; });
  return text + "      - targets: [" + addresses + "]\n" +
         plain_job("patronus-haproxy", "FRONT_STATS of HAProxy", others.balancers) +
         plain_job("patronus-litestream", "PATRONUS_BACKUP_METRICS_ADDR of the nodes", others.litestream);
}

void add_render_cluster_commands(const Verb& top) {
  auto& given = top.keep<PrometheusPeers>();
  const Verb render = top.group("render");
  render.add("haproxy",
             "Print the cluster's nodes as an HAProxy configuration file to load before the bundled "
             "haproxy.cfg. Not needed if you use balancer setup.",
             render_haproxy);
  render.add(
      "prometheus", "Print a Prometheus configuration for the cluster's nodes.", {render_prometheus, given},
      {Option("--haproxy", given.balancers,
              "host:port of HAProxy's metrics, as set by FRONT_STATS; may be repeated")
           .repeated(),
       Option("--litestream", given.litestream,
              "host:port of Litestream's metrics, as set by PATRONUS_BACKUP_METRICS_ADDR; may be repeated")
           .repeated(),
       {"--alertmanager", given.alertmanager, "host:port of the Alertmanager to send alerts to"}});
}

}  // namespace patronus::ctl
