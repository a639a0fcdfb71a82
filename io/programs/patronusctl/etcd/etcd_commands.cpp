// patronusctl etcd import and export: copies between a running etcd and the cluster.
#include <cstdlib>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/base/values/address.h"
#include "io/base/values/url.h"
#include "io/contract/applications/activity.h"
#include "io/contract/keys/namespaces.h"
#include "io/programs/patronusctl/base/counted.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/consequences.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/etcd/check.h"
#include "io/programs/patronusctl/etcd/cluster_side.h"
#include "io/programs/patronusctl/etcd/copier.h"
#include "io/programs/patronusctl/etcd/etcd_side.h"
#include "io/programs/patronusctl/moving/target.h"

namespace patronus::ctl {
namespace etcd_move {
namespace {

struct MoveArguments {
  std::string endpoint;
  TargetOptions target{MovedProtocol::kEtcd};
  MoveOptions options;
  bool checks = false;
  bool follows = false;
  std::string user;
  TlsFiles tls;
};

// As etcdctl takes it: of a list the first, and TLS if there is a file for it.
RawConnection::Options read_endpoint(const MoveArguments& given, Duration timeout) {
  const Url url(ascii_lower(trimmed(std::string_view(given.endpoint).substr(0, given.endpoint.find(',')))));
  const bool has_files = !(given.tls.ca + given.tls.certificate).empty();
  if (url.scheme == "http" && has_files)
    throw Stop{kUsage, "certificates need an endpoint that begins with https://"};
  const std::optional<Address> address = url.bare_address(2379);
  if (!address || (!url.scheme.empty() && url.scheme != "http" && url.scheme != "https"))
    throw Stop{kUsage, "ENDPOINT is an address such as 10.0.0.1:2379 or https://etcd1:2379"};
  return {"etcd at " + address->text(),
          address->text(),
          url.scheme == "https" || has_files,
          given.tls,
          timeout,
          true};
}

EtcdSide connect_to_etcd(const RawConnection::Options& options, const std::string& user) {
  const size_t colon = user.find(':');
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  const char* secret = std::getenv("ETCDCTL_PASSWORD");
  const std::string password = colon != std::string::npos ? user.substr(colon + 1)
                               : secret != nullptr        ? secret
                                                          : "";
  return {options, user.substr(0, colon), password};
}

std::string connected_clients(Cluster& cluster, const std::string& ns) {
  const std::string application = attempt(cluster, to(contract::kGetNamespace, ns))->application;
  if (application.empty()) return "";
  const auto clients =
      attempt(cluster, to(contract::kGetApplicationClients, application).query("limit", "1000"));
  std::set<std::string> hosts;
  for (const contract::ConnectedClient& client : clients->items) {
    if (client.protocol == "etcd") hosts.insert(client.address.substr(0, client.address.rfind(':')));
  }
  return hosts.empty() ? ""
                       : "the clients that are still connected to the cluster, from " +
                             shown(std::vector(hosts.begin(), hosts.end()));
}

// `are_compacted`: the destination tells clients that the revisions which they remember are compacted.
std::vector<std::string> clients_to_restart(const CopyReport& report, bool are_compacted) {
  std::vector<std::string> clients;
  if (!are_compacted) {
    clients.emplace_back(
        "every client that watches keys or remembers a revision; it would miss changes without an error");
    if (report.has_kubernetes)
      clients.emplace_back(
          "Kubernetes: first the API servers, then the controller managers, schedulers, kubelets and all "
          "other controllers");
  }
  if (report.candidates > 0) {
    clients.push_back("clients that hold or wait for a lock or an election (" +
                      counted(report.candidates, "key") + "); they recognize their key by its revision");
  }
  return clients;
}

void print_report(const CopyReport& report, const MoveOptions& options) {
  print_differences(report.differences);
  for (const std::string& clients : report.restart) print_line(for_terminal("restart " + clients));
  // An interrupted copy has compared only a part.
  const bool is_unknown = !report.is_finished && report.differences.empty();
  print_line("keys: " + std::to_string(report.copied) + " copied, " + std::to_string(report.unchanged) +
             " there already, " + (options.mirrors ? std::to_string(report.deleted) + " deleted, " : "") +
             std::to_string(report.expired) + " expired meanwhile, " + std::to_string(report.verified) +
             " verified; leases: " + std::to_string(report.leases) +
             "; differences: " + (is_unknown ? "unknown" : std::to_string(report.differences.size())));
}

void warn_of_unfinished_upgrade(const ClusterSide& ours, const CopyReport& report) {
  print_warning(
      "the cluster's upgrade is not finished, so its revisions were not raised above etcd's; restart all "
      "clients, or run "
      "patronusctl upgrade finish and import again");
  if (report.leases > 0)
    print_warning(
        "until then, an application can renew the leases only if its token was in PATRONUS_TOKEN for this "
        "import");
  if (ours.foreign_leases() > 0) {
    print_warning("another application uses the ids of " + counted(ours.foreign_leases(), "lease") +
                  ", so this one can't renew them; after the upgrade, import again with --replace");
  }
}

int copy_and_report(Cluster& cluster, const RawConnection::Options& address, const MoveArguments& given,
                    const std::string& ns) {
  const bool imports = given.target.imports;
  ClusterSide ours(cluster, ns);
  CopyReport report;
  std::optional<Stop> stop;
  try {
    EtcdSide theirs = connect_to_etcd(address, given.user);
    imports ? copy_keys(theirs, ours, given.options, report) : copy_keys(ours, theirs, given.options, report);
    report.is_finished = true;
    report.restart = clients_to_restart(report, ours.has_raised_revisions());
    if (std::string connected = imports ? "" : connected_clients(cluster, ns); !connected.empty())
      report.restart.push_back(std::move(connected));
  } catch (Stop& thrown) {
    stop = std::move(thrown);
    if (!stop->message.empty()) print_error(stop->message);
    if (report.copied + report.deleted == 0 && report.differences.empty()) return stop->code;
  }
  if (!imports && ours.etcd_revision() != 0) report.revision = ours.etcd_revision();
  cluster.format() == Format::kJson ? print_line(contract::to_json(report))
                                    : print_report(report, given.options);
  flush_output();
  if (stop) throw Stop{stop->code, "the copy is not finished; the same command continues with the rest"};
  if (imports) warn_if_open(cluster, {ns});
  if (imports && !ours.has_raised_revisions()) warn_of_unfinished_upgrade(ours, report);
  judge_differences(
      report.differences,
      std::string(imports ? "etcd" : "the namespace") + " has changed during the copy; stop its clients",
      given.target.app || given.options.mirrors);
  return kOk;
}

int move_etcd_keys(Cluster& cluster, const Connection& connection, const MoveArguments& typed) {
  if (typed.follows) {
    throw Stop{kUsage,
               "--follow is only for Redis; stop the etcd clients that write, and copy without it. --check "
               "estimates how long that takes"};
  }
  MoveArguments given = typed;
  given.options.replaces = given.options.replaces || given.options.mirrors;
  given.options.confirm = [&](const std::string& step) { return may_go_on(cluster, step); };
  const bool imports = given.target.imports;
  const RawConnection::Options address = read_endpoint(given, connection.request_timeout());
  const MoveTarget target = resolve_target(cluster, given.target);
  if (given.checks) {
    EtcdSide theirs = connect_to_etcd(address, given.user);
    return print_check((imports ? check_import : check_export)(cluster, target, theirs, given.options),
                       cluster.format());
  }
  if (!imports && target.finding.code == "namespace_missing") throw Stop{kError, target.finding.message};
  if (target.is_doubtful()) print_warning(target.finding.message);
  return copy_and_report(cluster, address, given, target.ns);
}

}  // namespace
}  // namespace etcd_move

void add_etcd_commands(const Verb& top) {
  const Verb group = top.group("etcd", "Moves keys between a running etcd and the cluster.");
  for (const bool imports : {true, false}) {
    auto& given = top.keep<etcd_move::MoveArguments>();
    given.target.imports = imports;
    group.add(
        imports ? "import" : "export",
        std::string(imports ? "Copies the keys and leases of an etcd into the cluster"
                            : "Copies the keys and leases of a namespace to an etcd") +
            ", then compares both sides. Stop the clients that write first. Exit code 1 if something can't "
            "be "
            "copied, 6 if keys exist with other values or the source has changed. With --app, also 6 if the "
            "destination has keys that the source lacks.",
        {etcd_move::move_etcd_keys, given},
        {{"ENDPOINT", given.endpoint, "the address of etcd: host:2379, or https://host:2379 for TLS"},
         Option("--app", given.target.app, "the application whose etcd keys are copied").type_name("NAME"),
         {"--namespace", given.target.ns, "instead of --app: the namespace in the cluster [etcd]"},
         {"--prefix", given.options.prefix, "only the keys that begin with it, and their leases"},
         {"--check", given.checks,
          "changes nothing; reports what won't work, and how long the copy will take"},
         {"--replace", given.options.replaces, "overwrites keys that exist at the destination"},
         {"--mirror", given.options.mirrors,
          "like --replace, and deletes keys that only the destination has"},
         Option("--follow", given.follows).under(""),
         {"--etcd-user", given.user, "NAME:PASSWORD; the password may also be in ETCDCTL_PASSWORD"},
         {"--etcd-ca", given.tls.ca, "the CA file that verifies etcd's certificate [the system's CAs]"},
         {"--etcd-cert", given.tls.certificate, "file of a client certificate, if etcd asks for one"},
         Option("--etcd-key", given.tls.key, "file of the client certificate's private key")
             .needs("--etcd-cert")});
  }
}

}  // namespace patronus::ctl
