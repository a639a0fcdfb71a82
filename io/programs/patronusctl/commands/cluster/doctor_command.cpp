// patronusctl doctor: asks all nodes that it finds, and prints problems and remedies.
#include "io/base/values/url.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "io/contract/cluster/health.h"
#include "io/contract/findings/findings.h"
#include "io/contract/findings/zones.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/cluster/bundle.h"
#include "io/programs/patronusctl/commands/cluster/network_table.h"
#include "io/programs/patronusctl/commands/cluster/production.h"
#include "io/programs/patronusctl/machine/own_node.h"

namespace patronus::ctl {
namespace {

using findings::Examined;
using findings::Finding;
using findings::Severity;

struct DoctorReport {
  BODY();
  std::vector<Finding> FIELD_AS("findings", found);
  size_t FIELD_AS("nodes_examined", examined);
  bool FIELD(in_full);
};

// The values of a metric in a node's metrics, with any labels.
std::vector<double> values_of(const std::string& metrics, const std::string& name) {
  std::vector<double> values;
  const std::string line = "\n" + name;
  for (size_t at = metrics.find(line); at != std::string::npos; at = metrics.find(line, at + 1)) {
    const size_t end = metrics.find('\n', at + 1);
    const size_t value = metrics.rfind(' ', end);
    const char after = metrics[at + line.size()];
    if (end == std::string::npos || (after != ' ' && after != '{')) continue;
    values.push_back(std::strtod(metrics.c_str() + value, nullptr));
  }
  return values;
}

void add_figures(const std::string& metrics, Examined& one) {
  const int64_t now = std::time(nullptr);
  one.certificate_days =
      findings::days_until_first(values_of(metrics, "patronus_cert_not_after_timestamp_seconds"), now);
  one.revocations_days =
      findings::days_until_first(values_of(metrics, "patronus_crl_next_update_timestamp_seconds"), now);
  const std::vector<double> free = values_of(metrics, "patronus_disk_free_bytes");
  const std::vector<double> size = values_of(metrics, "patronus_disk_size_bytes");
  if (!free.empty() && !size.empty()) one.disk = findings::DiskRoom{free.front(), size.front()};
}

// Asks a single endpoint, with the credentials that `cluster` has found.
Examined examine(const std::string& endpoint, const Connection& connection, const Cluster& cluster) {
  Examined one;
  one.place = endpoint;
  Cluster there(connection);
  const std::string address = Url(endpoint).authority;
  const auto ask = [&]<typename Response>(const Request<Response, contract::Nothing>& request) {
    return Answer<Response>(there.ask_node(address, cluster.diagnostic(request)));
  };
  HttpReply status = there.ask_node(address, cluster.diagnostic(to(contract::kGetStatus)));
  // If the token is refused or can't be checked, get the public status.
  if (status.status != 0 && status.status != 200)
    status = there.ask_node(address, to(contract::kGetStatus).without_token());
  one.node = std::string(status.header("x-patronus-node"));
  if (status.status == 0 || one.node.empty()) {
    one.node.clear();
    one.error = status.status == 0 ? status.error : "the server at this address is not a Patronus node";
    // The finding begins in the same way.
    const std::string begin = endpoint + " is unreachable: ";
    if (one.error.starts_with(begin)) one.error.erase(0, begin.size());
    one.certificate_expired = status.certificate_expired;
    return one;
  }
  one.status = contract::from_json<contract::ClusterStatus>(status.body);
  // A node that isn't ready answers with an error, which has the components too.
  const auto ready = ask(to(contract::kGetReady).query("verbose", "1"));
  one.ready = contract::from_json<contract::Readiness>(ready.body).components;
  add_figures(ask(to(contract::kGetMetrics)).body, one);
  one.report = ask(to(contract::kGetNode, one.node)).result.report.value_or(contract::NodeReport());
  one.has_backups = one.report.has_backups;
  one.backup_problem = one.report.backup_problem;
  return one;
}

// Asks all at once, so that several silent nodes take no longer than one.
std::vector<Examined> examine_at_once(const std::vector<std::string>& endpoints, const Connection& connection,
                                      const Cluster& cluster) {
  std::vector<std::future<Examined>> under_way;
  for (const std::string& endpoint : endpoints) {
    Connection alone = connection;
    alone.endpoints = {endpoint};
    under_way.push_back(std::async(
        std::launch::async, [endpoint, alone, &cluster] { return examine(endpoint, alone, cluster); }));
  }
  std::vector<Examined> all;
  for (std::future<Examined>& one : under_way) all.push_back(one.get());
  return all;
}

// Asks the configured endpoints, and then the other nodes that these name.
std::vector<Examined> examine_all(Cluster& cluster, const Connection& given) {
  (void)status_of(cluster);  // finds credentials, and renews the session if necessary
  Connection connection = given;
  connection.ca = cluster.ca();
  connection.token = cluster.token();
  std::vector<Examined> all;
  std::set<std::string> seen;
  for (Examined& one : examine_at_once(cluster.tried_endpoints(), connection, cluster)) {
    // The leader's status reports silent members.
    if (one.node.empty() && !one.certificate_expired &&
        !std::ranges::contains(cluster.endpoints(), one.place))
      continue;
    if (one.node.empty() || seen.insert(one.node).second) all.push_back(std::move(one));
  }

  std::map<std::string, std::string> members;  // ids by endpoint
  for (const Examined& one : all) {
    if (!one.status) continue;
    for (const contract::NodeView& node : one.status->nodes) {
      if (!node.address.empty()) members.emplace(cluster.endpoint_at(node.address), node.id);
    }
  }
  std::vector<std::string> others;
  for (const auto& [endpoint, id] : members) {
    const bool was_asked =
        std::any_of(all.begin(), all.end(), [&](const Examined& one) { return one.place == endpoint; });
    if (!was_asked && !seen.contains(id)) others.push_back(endpoint);
  }
  for (Examined& one : examine_at_once(others, connection, cluster)) {
    // Skip silent members here, since the leader's status reports them.
    if (!one.node.empty() || one.certificate_expired) all.push_back(std::move(one));
  }
  for (Examined& one : all) {
    const auto member = members.find(one.place);
    if (member != members.end()) one.member = member->second;
  }
  return all;
}

// The first of the usual directories that has this file: the one of --ca, the one that the commands in the
// documentation create, and those of patronusctl setup.
std::string directory_with(const char* file, const std::string& ca) {
  const char* home = std::getenv("HOME");
  std::error_code ignored;
  for (const std::filesystem::path& directory :
       {std::filesystem::path(ca).parent_path(), std::filesystem::path("tls"),
        std::filesystem::path(home == nullptr ? "/root" : home) / "patronus-authority",
        std::filesystem::path("/etc/patronus/tls")}) {
    if (!directory.empty() && std::filesystem::exists(directory / file, ignored))
      return shell_quoted(directory.string());
  }
  return "tls";
}

std::string secret_option(const Cluster& cluster) {
  if (!cluster.secret_file().empty()) return " --cluster-secret-file " + shell_quoted(cluster.secret_file());
  if (has_cluster_secret()) return "";
  return " --cluster-secret-file " + directory_with("cluster-secret", cluster.ca()) + "/cluster-secret";
}

// Completes commands in a message so that they can be run as they are: adds the program and the connection
// options as the user typed them, and the directories with keys and secrets.
std::string as_typed(const std::string& text, const Connection& connection, const Cluster& cluster) {
  const std::string ca = cluster.ca();
  constexpr std::string_view kProgram = "patronusctl ";
  std::string typed;
  size_t from = 0;
  for (size_t at = text.find(kProgram); at != std::string::npos; at = text.find(kProgram, from)) {
    typed += text.substr(from, at - from);
    from = at + kProgram.size();
    const std::string_view rest = std::string_view(text).substr(from);
    // These need no login. `node renew` asks the node on its own machine.
    const bool is_local = (rest.starts_with("tls ") && !rest.starts_with("tls replace")) ||
                          rest.starts_with("node renew") || rest.starts_with("balancer renew") ||
                          rest.starts_with("balancer setup") || rest.starts_with("backup run") ||
                          rest.starts_with("setup ");
    typed += connection.program + " " + (is_local ? "" : connection.flags);
    for (const auto& [verb, option] :
         {std::pair<std::string_view, std::string>{"tls renew", " --dir " + directory_with("ca.key", ca)},
          {"tls crl", " --dir " + directory_with("ca.key", ca)},
          {"tls replace", " --dir " + directory_with("ca.key", ca)},
          {"node recover", secret_option(cluster)}}) {
      if (!rest.starts_with(verb)) continue;
      typed += std::string(verb) + option;
      from += verb.size();
    }
  }
  return typed + text.substr(from);
}

// The nodes work out the alarms of the network themselves.
std::vector<Finding> alarms_of(Cluster& cluster) {
  const HttpReply reply = cluster.ask_diagnostic(to(findings::kGetFindings));
  std::vector<Finding> alarms = Answer<findings::FindingList>(reply).result.findings;
  std::erase_if(alarms, [](const Finding& one) { return one.alarm.empty(); });
  return alarms;
}

// Voters that work, but that this machine doesn't reach.
void add_unexamined(const std::vector<Examined>& examined, std::vector<Finding>& found) {
  std::set<std::string> named;
  for (const Examined& one : examined) named.insert({one.node, one.member});
  for (const Examined& one : examined) {
    if (!one.status) continue;
    for (const contract::NodeView& node : one.status->nodes) {
      const std::string& id = node.id;
      if (!node.healthy || !node.voter || !named.insert(id).second) continue;
      found.push_back(
          {Severity::kOk, "not_examined", id,
           "node " + id + " is unreachable at " + node.address +
               ", so its disk, certificates and backups were not checked",
           "`patronusctl api GET /api/v1/cluster/findings` shows what it has reported to the other nodes",
           ""});
    }
  }
}

// Other nodes see only that this machine's node is silent.
void add_changed_address(std::vector<Finding>& found) {
  if (std::ranges::all_of(found, [](const Finding& one) { return one.severity == Severity::kOk; })) return;
  const std::optional<Finding> moved = changed_address(NodePlace().config_file());
  if (!moved) return;
  std::erase_if(found, [&](const Finding& one) { return one.code == "silent" && one.node == moved->node; });
  // Remedies for a lost majority give machines up, so this comes first.
  found.insert(found.begin(), *moved);
}

void add_closed_peer_ports(const std::vector<Examined>& examined, std::vector<Finding>& found) {
  const auto leader = std::ranges::find_if(examined, [](const Examined& one) {
    return one.status && one.status->is_complete() && one.status->leader == one.node;
  });
  if (leader == examined.end()) return;
  for (Finding& closed : closed_peer_ports(NodePlace().config_file(), *leader->status))
    found.push_back(std::move(closed));
}

struct DoctorOptions {
  bool for_production = false;
  bool shows_network = false;
  std::string bundle;
};

int doctor(Cluster& cluster, const Connection& connection, const DoctorOptions& options) {
  if (options.shows_network) return show_network(cluster);
  if (options.for_production)
    return check_production(cluster,
                            [&](const std::string& text) { return as_typed(text, connection, cluster); });
  const std::vector<Examined> examined = examine_all(cluster, connection);
  const bool in_full = std::any_of(examined.begin(), examined.end(), [](const Examined& one) {
    return one.status && one.status->is_complete();
  });
  const std::vector<Finding> alarms = in_full ? alarms_of(cluster) : std::vector<Finding>();
  std::vector<Finding> found = findings::with_alarms(findings::find(examined), alarms);
  add_unexamined(examined, found);
  add_changed_address(found);
  add_closed_peer_ports(examined, found);
  if (!options.bundle.empty()) write_bundle(options.bundle, cluster, examined, found);
  for (Finding& finding : found) {
    finding.remedy = as_typed(finding.remedy, connection, cluster);
    finding.command = as_typed(finding.command, connection, cluster);
  }
  Severity worst = Severity::kOk;
  for (const Finding& finding : found) worst = std::max(worst, finding.severity);
  const bool answers =
      std::any_of(examined.begin(), examined.end(), [](const Examined& one) { return !one.node.empty(); });
  cluster.printer().result(contract::to_json(DoctorReport{found, examined.size(), in_full}), [&] {
    for (const Finding& finding : found) {
      print_line((finding.severity == Severity::kOk && finding.alarm.empty() ? "- " : "! ") + finding.text);
      // The command has a line of its own, to copy it.
      if (finding.command.empty()) {
        print_line("    " + finding.remedy);
      } else {
        print_line("    " + finding.remedy.substr(0, finding.remedy.size() - finding.command.size() - 1));
        print_line("    " + finding.command);
      }
    }
    // A zone that the cluster can't lose is a finding.
    const auto safe = std::ranges::find_if(examined, [](const Examined& one) {
      return one.status && one.status->leader == one.node && one.status->zone_tolerance > 0U;
    });
    if (safe != examined.end()) print_line(findings::zone_sentence(*safe->status));
    const bool can_log_in = std::ranges::any_of(
        examined, [](const Examined& one) { return one.status && accepts_logins(*one.status); });
    if (!in_full && answers)
      print_line("not logged in, so only limited information is available; " + how_to_see_more(can_log_in));
    else if (worst == Severity::kOk && !alarms.empty())
      print_line("the cluster is healthy, but there are active network alarms");
    else if (worst == Severity::kOk)
      print_line(found.empty() ? "all checks passed" : "no problems found");
  });
  // A script must not take silence for health once its login has ended.
  if (worst == Severity::kOk && !in_full && answers && !cluster.token().empty()) return kNotAllowed;
  return worst == Severity::kCritical ? kNoQuorum : worst == Severity::kWarning ? kDegraded : kOk;
}

}  // namespace

void add_doctor_command(const Verb& top) {
  auto& options = top.keep<DoctorOptions>();
  top.add_diagnostic(
      "doctor",
      "Check every node and report problems, with the commands to fix them. Exit code 3 if the cluster has a "
      "problem, 4 if it is critical. Site alarms do not affect the exit code.",
      {doctor, options},
      {Option("--network", options.shows_network,
              "show round-trip times between all nodes and their disk sync times instead")
           .excludes("--production"),
       {"--production", options.for_production,
        "show a production readiness checklist instead (administrators only); exit code 3 if any item is "
        "incomplete"},
       Option("--bundle", options.bundle,
              "also write a diagnostic bundle for bug reports to a new file, with the status, metrics and "
              "history of each reachable node")
           .type_name("FILE")
           .excludes("--network --production")});
}

}  // namespace patronus::ctl
