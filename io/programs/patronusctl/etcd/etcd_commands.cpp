// patronusctl etcd import: moves from a running etcd to the cluster.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "core/state/kv/key_ops.h"
#include "io/base/json/base64.h"
#include "io/base/json/utf8.h"
#include "io/base/json/writer.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/base/values/address.h"
#include "io/base/values/duration.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/etcd/importer.h"
#include "io/programs/patronusctl/keys/consequences.h"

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
// By Mismatch::Kind.
constexpr std::array<std::string_view, 4> kMismatchNames{"not_copied", "exists", "changed", "differs"};

// As etcdctl takes it: of a list the first, and TLS if there is a file for it. Returns the error, or nullopt.
std::optional<std::string> read_endpoint(const ImportGiven& given, RawConnection::Options& options) {
  const std::string text =
      ascii_lower(trimmed(std::string_view(given.endpoint).substr(0, given.endpoint.find(','))));
  const bool has_files = !(given.tls.ca + given.tls.certificate).empty();
  if (text.starts_with("http://") && has_files)
    return "certificates need an endpoint that begins with https://";
  options.has_tls = text.starts_with("https://") || has_files;
  std::string address =
      text.starts_with("http://") || text.starts_with("https://") ? text.substr(text.find("//") + 2) : text;
  if (address.ends_with('/')) address.pop_back();
  if (address.find(':') == std::string::npos || address.ends_with(']')) address += ":2379";
  if (!parse_address(address)) return "ENDPOINT is an address such as 10.0.0.1:2379 or https://etcd1:2379";
  options.address = address;
  options.name = "etcd at " + address;
  return std::nullopt;
}

void print_as_json(const ImportReport& report, bool is_finished) {
  std::string text;
  json::Writer out(text);
  out.begin_object()
      .field("finished", is_finished)
      .field("source_revision", report.revision)
      .field("copied", report.copied);
  out.field("unchanged", report.unchanged)
      .field("expired", report.expired)
      .field("verified", report.verified);
  out.field("other_keys", report.others).field("leases", report.leases).begin_array("differences");
  for (const Mismatch& one : report.mismatches) {
    const bool is_text = json::is_valid_utf8(one.key);
    out.begin_object().field("kind", kMismatchNames.at(static_cast<size_t>(one.kind)));
    out.field(is_text ? "key" : "key_base64", is_text ? one.key : json::base64_encode(one.key))
        .field("reason", one.reason)
        .end();
  }
  out.finish();
  print_line(text);
}

void print_as_text(const ImportReport& report) {
  for (size_t i = 0; i < std::min(report.mismatches.size(), kMismatchesShown); ++i) {
    const Mismatch& one = report.mismatches[i];
    const std::string key =
        json::is_valid_utf8(one.key) ? "'" + one.key + "'" : "(base64) " + json::base64_encode(one.key);
    print_line(for_terminal("key " + key + ": " + one.reason));
  }
  if (report.mismatches.size() > kMismatchesShown) print_line("and more; -o json lists all");
  print_line("keys: " + std::to_string(report.copied) + " copied, " + std::to_string(report.unchanged) +
             " there already, " + std::to_string(report.expired) + " expired meanwhile, " +
             std::to_string(report.verified) + " verified; leases: " + std::to_string(report.leases) +
             "; differences: " + std::to_string(report.mismatches.size()));
}

// Prints what helps, and returns the exit code.
int judge_import(const ImportReport& report, const std::string& ns) {
  const auto has = [&](Mismatch::Kind kind) {
    return std::ranges::find(report.mismatches, kind, &Mismatch::kind) != report.mismatches.end();
  };
  const std::string clear = "patronusctl namespace clear " + ns;
  if (report.others > 0)
    print_warning("keys that the namespace has and etcd lacks: " + std::to_string(report.others) +
                  "; if nobody else uses it, run " + clear + " and import again");
  if (has(Mismatch::Kind::kExists)) print_error("existing keys were kept; --replace overwrites them");
  if (has(Mismatch::Kind::kChanged))
    print_error("etcd has changed during the copy; stop its clients, then run this again with --replace");
  if (has(Mismatch::Kind::kNotCopied) || has(Mismatch::Kind::kDiffers)) {
    print_error("the copy is incomplete");
    return kError;
  }
  if (!report.mismatches.empty()) return kConflict;
  print_error(
      "start the clients anew with the cluster's addresses; one that has kept a revision of etcd would miss "
      "changes");
  return kOk;
}

int import_from_etcd(Cluster& cluster, const Connection& connection, const ImportGiven& given) {
  // Cluster has checked the timeout.
  RawConnection::Options options{{}, {}, false, given.tls, parse_duration(connection.timeout).value(), true};
  std::optional<std::string> fault = read_endpoint(given, options);
  if (!fault) fault = namespace_fault(given.wish.ns);
  if (fault) {
    print_error(*fault);
    return kUsage;
  }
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
  } catch (Stop& thrown) {
    stop = std::move(thrown);
    if (!stop->message.empty()) print_error(stop->message);
    if (report.copied == 0 && report.mismatches.empty()) return stop->code;
  }
  cluster.format() == Format::kJson ? print_as_json(report, !stop) : print_as_text(report);
  flush_output();
  if (!stop) warn_if_open(cluster, {given.wish.ns});
  if (!stop) return judge_import(report, given.wish.ns);
  print_error("the copy is not finished; the same command continues with the rest");
  return stop->code;
}

}  // namespace
}  // namespace from_etcd

void add_etcd_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<from_etcd::ImportGiven>();
  CLI::App* group = app.add_subcommand("etcd", "Moves keys from a running etcd to the cluster.");
  group->require_subcommand(1);
  CLI::App* verb = group->add_subcommand(
      "import",
      std::string("Copies the keys and leases of an etcd into the cluster, then compares both sides. ") +
          from_etcd::kStopClients +
          " Exit code 1 if something can't be copied, 6 if keys exist with other values or etcd has "
          "changed.");
  verb->add_option("ENDPOINT", given->endpoint, "of etcd: host:2379, or https://host:2379 for TLS")
      ->required();
  verb->add_option("--namespace", given->wish.ns, "where the keys go: the one that the clients' token uses")
      ->capture_default_str();
  verb->add_option("--prefix", given->wish.prefix,
                   "copies only the keys that begin with it, and their leases");
  verb->add_flag("--replace", given->wish.replaces, "overwrites keys that exist in the namespace");
  verb->add_option("--etcd-user", given->user, "NAME:PASSWORD; the password may also be in ETCDCTL_PASSWORD");
  verb->add_option("--etcd-ca", given->tls.ca, "file of the authority of etcd's certificate [the system's]");
  auto* certificate = verb->add_option("--etcd-cert", given->tls.certificate,
                                       "file of a client certificate, if etcd asks for one");
  verb->add_option("--etcd-key", given->tls.key, "file of its key")->needs(certificate);
  let_do(verb, connection, run, [given, &connection](Cluster& cluster) {
    return from_etcd::import_from_etcd(cluster, connection, *given);
  });
}

}  // namespace patronus::ctl
