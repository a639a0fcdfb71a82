// patronusctl doctor: prints the findings that the nodes have gathered, and adds what only this machine sees.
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

// Asks a single endpoint, with the credentials that `cluster` has found.
Examined examine(const std::string& endpoint, const Connection& connection, const Cluster& cluster) {
  Examined result;
  result.place = endpoint;
  Cluster there(connection);
  const std::string address = Url(endpoint).authority;
  const auto ask = [&](const Question& request) {
    return there.ask_node(address, cluster.diagnostic(request));
  };
  HttpReply status = ask(to(contract::kGetStatus));
  // If the token is refused or can't be checked, get the public status.
  if (status.status != 0 && status.status != 200)
    status = there.ask_node(address, to(contract::kGetStatus).without_token());
  result.node = std::string(status.header("x-patronus-node"));
  if (status.status == 0 || result.node.empty()) {
    result.node.clear();
    result.error = status.status == 0 ? status.error : "the server at this address is not a Patronus node";
    // The finding begins in the same way.
    const std::string begin = endpoint + " is unreachable: ";
    if (result.error.starts_with(begin)) result.error.erase(0, begin.size());
    result.certificate_expired = status.certificate_expired;
    return result;
  }
  result.status = contract::from_json<contract::ClusterStatus>(status.body);
  if (const Answer<contract::NodeWithReport> node(ask(to(contract::kGetNode, result.node)));
      node.result.report) {
    result.report = *node.result.report;
    return result;
  }
  // The health check needs no login. A node that isn't ready returns an error, which has the components too.
  const auto ready = contract::from_json<contract::Readiness>(ask(to(contract::kGetReady)).body);
  // A load balancer may have chosen another node for this request.
  if (ready.node == result.node) result.report.components = ready.components;
  return result;
}

// Blank if no node has returned its complete status.
contract::ClusterStatus status_of_best(const std::vector<Examined>& examined) {
  const Examined* source = findings::best_informed(examined);
  return source != nullptr && source->status ? *source->status : contract::ClusterStatus{};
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

// Asks the configured endpoints, and then the other nodes that these name. Unless `includes_covered`, it
// skips the nodes that the cluster's findings cover: behind a load balancer, their addresses may be
// unreachable.
std::vector<Examined> examine_all(Cluster& cluster, const Connection& given, bool includes_covered) {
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
  const contract::ClusterStatus status = status_of_best(all);
  std::vector<std::string> others;
  for (const auto& [endpoint, id] : members) {
    if (!includes_covered && findings::is_covered(status, id)) continue;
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

// The findings of the whole cluster, from `source` or, if that node has just failed, from another one.
Answer<findings::FindingList> gather_findings(Cluster& cluster, const Examined& source) {
  const auto request = to(findings::kGetFindings);
  HttpReply reply = cluster.ask_node(Url(source.place).authority, cluster.diagnostic(request));
  if (!is_success(reply)) reply = cluster.ask_diagnostic(request);
  return Answer<findings::FindingList>(std::move(reply));
}

// The endpoints that were contacted, and the other nodes that the cluster's findings cover.
size_t count_examined(const std::vector<Examined>& examined, const contract::ClusterStatus& status) {
  const auto is_further = [&](const contract::NodeView& node) {
    return findings::is_covered(status, node.id) &&
           !std::ranges::contains(examined, node.id, &Examined::node) &&
           !std::ranges::contains(examined, node.id, &Examined::member);
  };
  return examined.size() + static_cast<size_t>(std::ranges::count_if(status.nodes, is_further));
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

void add_closed_peer_ports(const contract::ClusterStatus& status, std::vector<Finding>& found) {
  if (!status.healthy) return;
  for (Finding& closed : closed_peer_ports(NodePlace().config_file(), status))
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
  const std::vector<Examined> examined = examine_all(cluster, connection, !options.bundle.empty());
  const contract::ClusterStatus status = status_of_best(examined);
  const bool in_full = status.is_complete();
  std::vector<Finding> found;
  if (const Examined* source = findings::best_informed(examined)) {
    Answer<findings::FindingList> gathered = gather_findings(cluster, *source);
    // With a majority, most nodes were not contacted, so nothing would be known about them.
    if (!is_success(gathered) && status.healthy) return explain(gathered);
    found = std::move(gathered.result.findings);
  }
  found = findings::with_client_view(std::move(found), examined, std::time(nullptr));
  const bool has_alarms =
      std::ranges::any_of(found, [](const Finding& finding) { return !finding.alarm.empty(); });
  add_changed_address(found);
  add_closed_peer_ports(status, found);
  if (!options.bundle.empty()) write_bundle(options.bundle, cluster, examined, found);
  for (Finding& finding : found) {
    finding.remedy = as_typed(finding.remedy, connection, cluster);
    finding.command = as_typed(finding.command, connection, cluster);
  }
  Severity worst = Severity::kOk;
  for (const Finding& finding : found) worst = std::max(worst, finding.severity);
  const bool answers =
      std::any_of(examined.begin(), examined.end(), [](const Examined& one) { return !one.node.empty(); });
  const DoctorReport report{found, count_examined(examined, status), in_full};
  cluster.printer().result(contract::to_json(report), [&] {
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
    if (status.healthy && status.zone_tolerance > 0U) print_line(findings::zone_sentence(status));
    const bool can_log_in = std::ranges::any_of(
        examined, [](const Examined& one) { return one.status && accepts_logins(*one.status); });
    if (!in_full && answers)
      print_line("not logged in, so only limited information is available; " + how_to_see_more(can_log_in));
    else if (worst == Severity::kOk && has_alarms)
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
