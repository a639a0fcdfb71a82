// patronusctl export postgres: its options, its output, and how it ends.
#include "io/programs/patronusctl/client/commands.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <ctime>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "core/base/time.h"
#include "core/state/kv/key_ops.h"
#include "io/base/json/writer.h"
#include "io/base/text.h"
#include "io/base/values/address.h"
#include "io/base/values/duration.h"
#include "io/programs/agents/postgres/exporter.h"
#include "io/programs/agents/postgres/failure.h"
#include "io/programs/agents/postgres/limits.h"
#include "io/programs/agents/postgres/lock.h"
#include "io/programs/agents/postgres/metrics.h"
#include "io/programs/agents/postgres/schema.h"
#include "io/programs/agents/postgres/tables.h"
#include "io/programs/agents/postgres/url.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace postgres {
namespace {

struct ExportArguments {
  std::string url;
  std::string schema = "patronus";
  std::vector<std::string> namespaces;
  std::string replaced;
  bool follows = false;
  std::string interval = "1s";
  std::string ttl = "15s";
  std::string metrics_address;
};

Duration duration_argument(const std::string& option, const std::string& text, Duration min) {
  const std::optional<Duration> duration = parse_duration(text);
  if (duration && *duration >= min) return *duration;
  throw Failure::lasting("invalid " + option + " '" + text + "': expected a duration of " +
                             format_duration(min) + " or more, such as 30s",
                         kUsage);
}

// Such names need no quotes in the users' queries.
bool is_plain_name(const std::string& name) {
  constexpr size_t kNameBytesMax = 63;
  return name.size() <= kNameBytesMax && name.find_first_of("0123456789") != 0 && !name.starts_with("pg_") &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
}

ExportOptions options_of(const ExportArguments& args, const Connection& connection) {
  const auto refuse = [](const std::string& why) { throw Failure::lasting(why, kUsage); };
  ExportOptions options;
  options.url = trimmed(args.url);
  if (const std::optional<std::string> fault = url_fault(options.url)) refuse(*fault);
  options.schema = args.schema;
  if (!is_plain_name(options.schema))
    refuse(
        "--schema must consist of up to 63 lowercase letters, digits and underscores, and must not start "
        "with a digit or pg_");
  for (const std::string& list : args.namespaces) {
    for (const std::string& ns : list_items(list)) {
      if (const auto fault = namespace_fault(ns)) refuse("--namespace '" + ns + "': " + *fault);
      options.namespaces.insert(ns);
    }
  }
  if (options.namespaces.size() > limits::kExportNamespacesMax) {
    refuse("a schema can hold at most " + std::to_string(limits::kExportNamespacesMax) +
           " namespaces; export the rest to another --schema");
  }
  options.replaced = trimmed(args.replaced);
  options.follows = args.follows;
  options.interval = duration_argument("--interval", args.interval, limits::kExportIntervalMin);
  options.timeout = connection.request_timeout();
  return options;
}

RowCounts counts_of(const RoundResult& round, const ExportTable& table) {
  const auto found = round.changed.find(table.name);
  return found == round.changed.end() ? RowCounts{} : found->second;
}

void print_round_as_json(const RoundResult& round, const ExportOptions& options) {
  std::string text;
  json::Writer out(text);
  out.begin_object().field("cluster_id", round.cluster_id).field("schema", options.schema);
  out.field("revision", round.revision).begin_object("tables");
  for (const ExportTable* table : export_tables()) {
    const RowCounts counts = counts_of(round, *table);
    out.begin_object(table->name).field("written", counts.written).field("deleted", counts.deleted).end();
  }
  out.finish();
  print_line(text);
}

// Text output shows the first round after each start or failure. JSON output also shows each round that
// changed a row.
void print_round(const RoundResult& round, const ExportOptions& options, Printer printer) {
  const bool has_changes = std::ranges::any_of(
      round.changed, [](const auto& table) { return table.second.written + table.second.deleted > 0; });
  const std::string reached = round.place + " is at revision " + std::to_string(round.revision);
  if (printer.is_json()) {
    if (round.is_first || has_changes) print_round_as_json(round, options);
  } else if (options.follows) {
    if (round.is_first) print_line(reached + "; following changes");
  } else {
    Table rows;
    for (const ExportTable* table : export_tables()) {
      const RowCounts counts = counts_of(round, *table);
      rows.push_back(
          {std::string(table->name), std::to_string(counts.written), std::to_string(counts.deleted)});
    }
    print_table({"TABLE", "WRITTEN", "DELETED"}, rows);
    print_line(reached);
  }
  flush_output();
}

// Call it before any thread starts, so that only await_stop_signal() receives the signals.
sigset_t block_stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    // A blocked signal would arrive although it is ignored, as SIGHUP is under nohup.
    struct sigaction action{};
    if (::sigaction(number, nullptr, &action) == 0 && action.sa_handler != SIG_IGN)
      sigaddset(&signals, number);
  }
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return signals;
}

// The process may end at any point of a round: PostgreSQL rolls the transaction back.
void await_stop_signal(const std::stop_token& stop, const sigset_t& signals, ExportLock& lock, bool follows) {
  constexpr timespec kSlice{0, 100'000'000};
  constexpr int kEndedBySignal = 128;  // as shells report it
  while (!stop.stop_requested()) {
    const int number = ::sigtimedwait(&signals, nullptr, &kSlice);
    if (number > 0) lock.release_and_exit(follows ? kOk : kEndedBySignal + number);
  }
}

int export_to_postgres(Cluster& cluster, const Connection& connection, const ExportArguments& args) {
  const ExportOptions options = options_of(args, connection);
  const Duration ttl = duration_argument("--ttl", args.ttl, limits::kExportTtlMin);
  const sigset_t signals = block_stop_signals();
  ExportMetrics metrics;
  std::optional<MetricsListener> listener;
  if (!args.metrics_address.empty()) {
    const std::optional<Address> address = parse_address(args.metrics_address, "127.0.0.1");
    if (!address) {
      throw Failure::lasting(
          "invalid --metrics-addr '" + args.metrics_address + "': expected an address such as 127.0.0.1:9191",
          kUsage);
    }
    listener.emplace(*address, metrics);
  }
  ExportLock lock(connection, std::chrono::ceil<std::chrono::seconds>(ttl));
  const std::jthread stopper(
      [&](const std::stop_token& stop) { await_stop_signal(stop, signals, lock, options.follows); });
  return Exporter(cluster, options, lock, metrics).run([&](const RoundResult& round) {
    print_round(round, options, cluster.printer());
  });
}

}  // namespace
}  // namespace postgres

void add_export_commands(const Verb& top) {
  auto& args = top.keep<postgres::ExportArguments>();
  const Verb group = top.group("export", "Export cluster data to an external database.");
  group.add(
      "postgres",
      "Sync sites, uplinks, policies, paths, users, the audit log and selected namespaces to a PostgreSQL "
      "schema. Password hashes and cluster secrets are never exported. Requires administrator privileges and "
      "libpq.",
      {postgres::export_to_postgres, args},
      {Option("URL", args.url,
              "postgres://USER@HOST:5432/DATABASE; with multiple comma-separated hosts, the primary is used. "
              "The password can be set in PGPASSWORD or ~/.pgpass")
           .env("PATRONUS_EXPORT_URL")
           .required(),
       Option("--follow", args.follows,
              "export continuously, including across failovers. With multiple exporters, one is active and "
              "the rest are on standby"),
       Option(
           "--namespace", args.namespaces,
           "also export the keys in this namespace; may be repeated. Rows from other namespaces are deleted, "
           "after a confirmation")
           .env("PATRONUS_EXPORT_NAMESPACES"),
       Option("--schema", args.schema, "target schema; created if it does not exist")
           .env("PATRONUS_EXPORT_SCHEMA")
           .with_default(),
       Option("--replace", args.replaced,
              "overwrite the schema if it was exported from the cluster with this ID")
           .env("PATRONUS_EXPORT_REPLACE"),
       Option("--interval", args.interval, "delay between transactions with --follow")
           .env("PATRONUS_EXPORT_INTERVAL")
           .with_default(),
       Option("--ttl", args.ttl, "time before a standby takes over if this exporter dies; at least 5s")
           .env("PATRONUS_EXPORT_TTL")
           .with_default(),
       Option("--metrics-addr", args.metrics_address,
              "listen address for Prometheus /metrics, such as 127.0.0.1:9191 [disabled]")
           .env("PATRONUS_EXPORT_METRICS_ADDR")});
}

}  // namespace patronus::ctl
