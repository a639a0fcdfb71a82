#include "io/programs/patronusctl/backups/backup_local.h"

#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>

#include "io/base/process_state.h"
#include "io/base/values/duration.h"
#include "io/base/values/path.h"
#include "io/base/values/switch.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/http_client.h"
#include "io/services/backups/offsite/litestream_config.h"
#include "io/services/backups/offsite/runner.h"
#include "io/services/backups/offsite/verify.h"

namespace patronus::ctl {
namespace {

volatile std::sig_atomic_t told_to_stop = 0;

struct RunGiven : LocalBackup {
  std::string metrics_addr = "127.0.0.1:9190";
  std::string verify_interval = "24h";
};

struct RenderGiven : LocalBackup {
  std::string cluster;
  std::string node;
  std::string metrics_addr = "127.0.0.1:9190";
};

std::string own_path() {
  std::array<char, 4096> path{};
  const ssize_t n = ::readlink("/proc/self/exe", path.data(), path.size() - 1);
  return n > 0 ? std::string(path.data(), static_cast<size_t>(n)) : "patronusctl";
}

Duration read_interval(const std::string& text) {
  const std::optional<Duration> read = parse_duration(text);
  if (read && (*read >= std::chrono::seconds(1) || read->count() == 0)) return *read;
  throw Stop{kUsage,
             "invalid --verify-interval '" + text + "': expected a duration of 1s or more, such as 1h"};
}

std::vector<backup::Target> read_targets(const LocalBackup& given) {
  return or_stop(backup::parse_targets(given.targets), "PATRONUS_BACKUP_TARGETS: ", kUsage);
}

int run_beside(const Connection&, const RunGiven& given) {
  backup::RunOptions options;
  options.targets = read_targets(given);
  options.verify_interval = read_interval(given.verify_interval);
  if (parse_switch(given.database) == false && !holds_data(given.database))
    throw Stop{kUsage,
               "PATRONUS_DB_PATH is " + given.database + ", but backups require the database; enable it"};
  options.database = database_of(given);
  options.litestream = given.litestream;
  options.self = own_path();
  options.metrics_addr = given.metrics_addr;
  HttpClient http("", std::chrono::seconds(2));
  options.get = [&](const std::string& url) -> std::optional<std::string> {
    HttpReply reply = http.ask(url, {});
    if (reply.status != 200) return std::nullopt;
    return std::move(reply.body);
  };
  struct sigaction action{};
  action.sa_handler = [](int) { told_to_stop = 1; };
  ::sigaction(SIGTERM, &action, nullptr);
  ::sigaction(SIGINT, &action, nullptr);
  ::sigaction(SIGQUIT, &action, nullptr);
  ignore_stray_signals();
  backup::Runner runner(std::move(options));
  or_stop(runner.run(told_to_stop));
  return kOk;
}

int render(const Connection&, const RenderGiven& given) {
  const std::vector<backup::Target> targets = read_targets(given);
  if (!given.cluster.empty() && !backup::parse_cluster_id(given.cluster))
    throw Stop{kUsage, "invalid --cluster-id '" + given.cluster +
                           "'; to find the cluster ID, run patronusctl status"};
  if (!given.node.empty() && !is_node_id(given.node))
    throw Stop{kUsage, "--node-id " + given.node + " is not a valid node ID"};
  backup::LitestreamConfig config;
  config.database = database_of(given);
  config.path = (given.cluster.empty() ? "${PATRONUS_CLUSTER_ID}" : given.cluster) + "/" +
                (given.node.empty() ? "${PATRONUS_NODE_ID}" : given.node);
  config.metrics_addr = given.metrics_addr;
  config.targets = targets;
  print_bytes(backup::render(config));
  return kOk;
}

}  // namespace

Option targets_option(LocalBackup& given) {
  return Option(
             "--targets", given.targets,
             "backup targets: file:///path, s3://bucket/prefix?region=…, abs://account@container/prefix, "
             "gcs://bucket/prefix; separate multiple targets with commas or spaces [PATRONUS_BACKUP_TARGETS]")
      .env("PATRONUS_BACKUP_TARGETS");
}
Option database_option(LocalBackup& given) {
  return Option("--db", given.database,
                "the node's database [PATRONUS_DB_PATH, or dashboard.db in or next to --data-dir]")
      .env("PATRONUS_DB_PATH");
}
Option data_directory_option(LocalBackup& given) {
  return Option("--data-dir", given.data_directory, "the node's data directory [PATRONUS_DATA_DIR]")
      .env("PATRONUS_DATA_DIR")
      .with_default();
}
Option litestream_option(LocalBackup& given) {
  static const std::string kHelp = "path to the Litestream executable, version " +
                                   std::string(backup::kLitestreamVersion) + " [PATRONUS_LITESTREAM]";
  return Option("--litestream", given.litestream, kHelp).env("PATRONUS_LITESTREAM").with_default();
}

std::string database_of(const LocalBackup& given) {
  const bool is_switch = parse_switch(given.database) && !holds_data(given.database);
  if (!given.database.empty() && !is_switch) return given.database;
  const std::filesystem::path data =
      std::filesystem::path(given.data_directory + "/").lexically_normal().parent_path();
  // The node keeps it beside the default directory, and inside one that PATRONUS_DATA_DIR names.
  const std::filesystem::path beside = data.parent_path() / "dashboard.db";
  const std::filesystem::path inside = data / "dashboard.db";
  std::error_code unreadable;
  const bool is_beside =
      std::filesystem::exists(beside, unreadable) && !std::filesystem::exists(inside, unreadable);
  return (is_beside || data == LocalBackup{}.data_directory ? beside : inside).string();
}

int verify_here(Printer printer, const LocalBackup& given) {
  const std::vector<backup::Target> targets = read_targets(given);
  std::vector<backup::VerifyReport> reports;
  bool is_well = true;
  for (const backup::Target& target : targets) {
    const Scratch scratch;
    backup::Verify what;
    what.database = database_of(given);
    what.scratch = scratch.path();
    what.litestream = given.litestream;
    reports.push_back(backup::verify(what, target));
    is_well = is_well && reports.back().ok;
  }
  printer.result(backup::encode(reports), [&] {
    for (const backup::VerifyReport& one : reports)
      print_line(one.target + ": " + (one.ok ? "ok, " : "NOT OK: ") + one.detail);
    print_line("keys were not checked; they are in the archive, which backup verify --from TARGET checks");
  });
  return is_well ? kOk : kError;
}

void add_local_backup_commands(const Verb& backup) {
  auto& given = backup.keep<RunGiven>();
  backup.add(
      "run",
      "Run Litestream as a service alongside a node, once the node has joined its cluster. Verifies the "
      "database backups and reports the results to the node, which archives to the same targets.",
      {run_beside, given},
      {targets_option(given), database_option(given), data_directory_option(given), litestream_option(given),
       Option("--metrics-addr", given.metrics_addr, "listen address for Litestream metrics")
           .env("PATRONUS_BACKUP_METRICS_ADDR")
           .with_default(),
       Option("--verify-interval", given.verify_interval,
              "interval between backup verifications; 0 disables them")
           .env("PATRONUS_BACKUP_VERIFY_INTERVAL")
           .with_default()});

  add_restore_lost_command(backup);
}

void add_render_command(const Verb& top) {
  auto& given = top.keep<RenderGiven>();
  const Verb render_verb =
      top.group("render", "Print configuration files for HAProxy, Prometheus and Litestream.");
  render_verb.add(
      "litestream",
      "Print the Litestream " + std::string(backup::kLitestreamVersion) +
          " configuration for a node. Only needed if you run Litestream without backup run. Without "
          "--cluster-id or --node-id, Litestream reads the IDs from PATRONUS_CLUSTER_ID and "
          "PATRONUS_NODE_ID.",
      {render, given},
      {targets_option(given),
       database_option(given),
       data_directory_option(given),
       {"--cluster-id", given.cluster, "cluster ID, as shown by patronusctl status"},
       {"--node-id", given.node, "node ID"},
       Option("--metrics-addr", given.metrics_addr, "listen address for Litestream metrics").with_default()});
}

}  // namespace patronus::ctl
