// patronusctl etcd import: moves from a running etcd to the cluster.
#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/kv/key_ops.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/base/values/address.h"
#include "io/base/values/url.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/consequences.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/etcd/importer.h"

namespace patronus::ctl {
namespace from_etcd {
namespace {

struct ImportGiven {
  std::string endpoint;
  ImportWish wish;
  std::string user;
  TlsFiles tls;
};

constexpr const char* kStopClients =
    "Revisions differ afterwards, so etcd's clients must be stopped before the import and restarted after "
    "it.";
constexpr size_t kMismatchesShown = 50;

// As etcdctl takes it: of a list the first, and TLS if there is a file for it. Returns the error, or nullopt.
std::optional<std::string> read_endpoint(const ImportGiven& given, RawConnection::Options& options) {
  const Url url(ascii_lower(trimmed(std::string_view(given.endpoint).substr(0, given.endpoint.find(',')))));
  const bool has_files = !(given.tls.ca + given.tls.certificate).empty();
  if (url.scheme == "http" && has_files) return "certificates need an endpoint that begins with https://";
  options.has_tls = url.scheme == "https" || has_files;
  const std::optional<Address> address = url.bare_address(2379);
  if (!address || (!url.scheme.empty() && url.scheme != "http" && url.scheme != "https"))
    return "ENDPOINT is an address such as 10.0.0.1:2379 or https://etcd1:2379";
  options.address = address->text();
  options.name = "etcd at " + options.address;
  return std::nullopt;
}

void print_as_text(const ImportReport& report) {
  for (size_t i = 0; i < std::min(report.mismatches.size(), kMismatchesShown); ++i) {
    const Difference& one = report.mismatches[i];
    print_line(for_terminal("key " + one.shown_key() + ": " + one.reason));
  }
  if (report.mismatches.size() > kMismatchesShown) print_line("and more; -o json lists all");
  print_line("keys: " + std::to_string(report.copied) + " copied, " + std::to_string(report.unchanged) +
             " there already, " + std::to_string(report.expired) + " expired meanwhile, " +
             std::to_string(report.verified) + " verified; leases: " + std::to_string(report.leases) +
             "; differences: " + std::to_string(report.mismatches.size()));
}

// Prints what helps, and returns the exit code.
int judge_import(const ImportReport& report, const std::string& ns) {
  const std::string clear = "patronusctl namespace clear " + ns;
  if (report.others > 0)
    print_warning("keys that the namespace has and etcd lacks: " + std::to_string(report.others) +
                  "; if nobody else uses it, run " + clear + " and import again");
  judge_differences(report.mismatches, "etcd has changed during the copy; stop its clients");
  print_error(
      "restart the clients with the cluster's addresses; a client that remembers a revision from etcd would "
      "miss changes");
  return kOk;
}

int import_from_etcd(Cluster& cluster, const Connection& connection, const ImportGiven& given) {
  RawConnection::Options options{{}, {}, false, given.tls, connection.request_timeout(), true};
  std::optional<std::string> fault = read_endpoint(given, options);
  if (!fault) fault = namespace_fault(given.wish.ns);
  if (fault) throw Stop{kUsage, *fault};
  const size_t colon = given.user.find(':');
  const char* secret =
      std::getenv("ETCDCTL_PASSWORD");  // NOLINT(concurrency-mt-unsafe): no thread changes the environment
  const std::string password = colon != std::string::npos ? given.user.substr(colon + 1)
                               : secret != nullptr        ? secret
                                                          : "";
  print_warning(kStopClients);
  ImportReport report;
  std::optional<Stop> stop;
  try {
    Source source(options, given.user.substr(0, colon), password);
    import_keys(source, cluster, given.wish, report);
    report.is_finished = true;
  } catch (Stop& thrown) {
    stop = std::move(thrown);
    if (!stop->message.empty()) print_error(stop->message);
    if (report.copied == 0 && report.mismatches.empty()) return stop->code;
  }
  cluster.format() == Format::kJson ? print_line(contract::to_json(report)) : print_as_text(report);
  flush_output();
  if (!stop) warn_if_open(cluster, {given.wish.ns});
  if (!stop) return judge_import(report, given.wish.ns);
  throw Stop{stop->code, "the copy is not finished; the same command continues with the rest"};
}

}  // namespace
}  // namespace from_etcd

void add_etcd_commands(const Verb& top) {
  auto& given = top.keep<from_etcd::ImportGiven>();
  const Verb etcd = top.group("etcd", "Moves keys from a running etcd to the cluster.");
  etcd.add(
      "import",
      std::string("Copies the keys and leases of an etcd into the cluster, then compares both sides. ") +
          from_etcd::kStopClients +
          " Exit code 1 if something can't be copied, 6 if keys exist with other values or etcd has changed.",
      {from_etcd::import_from_etcd, given},
      {{"ENDPOINT", given.endpoint, "the address of etcd: host:2379, or https://host:2379 for TLS"},
       Option("--namespace", given.wish.ns,
              "the namespace to copy the keys into; choose the namespace of the clients' token")
           .with_default(),
       {"--prefix", given.wish.prefix, "copies only the keys that begin with it, and their leases"},
       {"--replace", given.wish.replaces, "overwrites keys that exist in the namespace"},
       {"--etcd-user", given.user, "NAME:PASSWORD; the password may also be in ETCDCTL_PASSWORD"},
       {"--etcd-ca", given.tls.ca, "the CA file that verifies etcd's certificate [the system's CAs]"},
       {"--etcd-cert", given.tls.certificate, "file of a client certificate, if etcd asks for one"},
       Option("--etcd-key", given.tls.key, "file of the client certificate's private key")
           .needs("--etcd-cert")});
}

}  // namespace patronus::ctl
