// The node's program.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <vector>

#include "core/base/assert.h"
#include "core/base/result.h"
#include "io/base/exit_codes.h"
#include "io/base/process_state.h"
#include "io/base/random_word.h"
#include "io/base/time_text.h"
#include "io/base/time_zones.h"
#include "io/base/version.h"
#include "io/contract/findings/file_system.h"
#include "io/contract/settings/config.h"
#include "io/programs/dev/dev_node.h"
#include "io/programs/sdwan/prober.h"
#include "io/programs/uv/log.h"
#include "io/programs/uv/node_settings.h"
#include "io/programs/uv/script_child.h"
#include "io/programs/uv/server/server.h"
#include "io/programs/uv/service_notifier.h"
#include "io/services/backups/offsite/restore_at_start.h"
#include "io/storage/checkpoint/address_space.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/directory/data_directory.h"
#include "io/storage/directory/skip_revisions.h"
#include "io/storage/directory/start_note.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

void on_broken_assertion(const char* expression, const char* reason, const char* file, int line) {
  log_plain("patronusd: " + std::string(file) + ":" + std::to_string(line) + ": assertion failed: " + reason +
            " (" + expression + "); stopping the node to protect its data");
  flush_log();
  std::abort();
}

// Logs progress every two seconds while a large checkpoint store is read.
class LoadingLine {
 public:
  explicit LoadingLine(uv::ServiceNotifier& service) : service_(&service) {}

  void operator()(uint64_t rows, uint64_t percent) {
    const auto now = std::chrono::steady_clock::now();
    if (now - told_ < std::chrono::seconds(2)) return;
    told_ = now;
    const std::string line = "read " + std::to_string(rows) + " rows" +
                             (percent > 0 ? " (" + std::to_string(percent) + " %)" : "");
    log_line(LogLevel::kInfo, "recovery", line);
    service_->status("starting: " + line);
  }

 private:
  uv::ServiceNotifier* service_;
  std::chrono::steady_clock::time_point told_ = std::chrono::steady_clock::now();
};

void add_flags(CLI::App& app, std::map<std::string, std::string>& values) {
  for (const Setting& setting : settings()) {
    std::string help = std::string(setting.help) + " [" + setting.variable();
    if (!setting.default_text.empty()) help += ", default " + std::string(setting.default_text);
    app.add_option(setting.flag(), values[std::string(setting.name)], help + "]");
  }
}

int fail(const std::string& why) {
  log_plain("patronusd: " + why);
  return kExitError;
}

// Ends the process without the server's destructor, which may wait for a disk. The kernel closes its files
// and releases its locks.
[[noreturn]] void leave(int exit_code) {
  flush_log();
  std::_Exit(exit_code);
}

// Before anything is opened there, since that may be what ends the process.
Result<> check_file_system(const Config& config) {
  const auto risk = findings::risk_of_file_system(uv::file_system_of(config.data_dir));
  if (!risk || config.allows_unsafe_storage) return {};
  const std::string text = "the data directory " + config.data_dir + " " + risk->text + "; " + risk->remedy;
  const bool may_create_cluster =
      config.founding_nodes > 0 || config.restore || has_first_node_note(config.data_dir);
  if (risk->is_unsafe && !config.is_replica && may_create_cluster && data_in(config.data_dir).empty())
    return Error::invalid("refusing to create a cluster: " + text);
  log_line(LogLevel::kWarn, "configuration", text);
  return {};
}

// Whether this process has started its program again, for example to use a state that it has received. That
// is not a crash, and a replica keeps its data then.
constexpr const char* kContinuedProcess = "_PATRONUS_CONTINUED_PROCESS";
bool is_continued_process() {
  const char* process = std::getenv(kContinuedProcess);
  return process != nullptr && process == std::to_string(getpid());
}

// Opens the data and runs the node. `argv` is for starting the program again.
int serve(uv::NodeSettings&& loaded, uv::SettingSources&& sources, char** argv) {
  set_up_log(loaded.config.node_id, loaded.config.live.values.log_level);
  for (const std::string& warning : loaded.warnings) log_line(LogLevel::kWarn, "configuration", warning);
  if (const auto refused = check_file_system(loaded.config).failure()) {
    log_plain("patronusd: " + refused->message);
    return kExitUsage;  // systemd doesn't start it again
  }
  list_time_zones();
  uv::ServiceNotifier service;
  service.status("starting");
  const Result<> restored = backup::restore_at_start(loaded.config, [&service](const std::string& line) {
    log_line(LogLevel::kWarn, "restore", line);
    service.status("starting: " + line);
  });
  if (!restored.ok()) return fail(restored.message());
  if (const std::optional<std::string> fault = address_space_fault(checkpoint_map_bytes()))
    return fail(*fault);
  // Before a replica's directory is emptied.
  std::vector<int64_t> starts_ms = read_start_note(loaded.config.data_dir);
  if (!is_continued_process() || starts_ms.empty()) starts_ms.push_back(wall_now_ms());
  if (loaded.config.is_replica && !is_continued_process()) {
    if (const auto failed = empty_directory(loaded.config.data_dir).failure()) return fail(failed->message);
  }
  OpenData how;
  how.path = loaded.config.data_dir;
  how.map_bytes = checkpoint_map_bytes();
  // A node that never bootstraps a cluster always has peers, even if the settings name none.
  how.has_peers =
      !loaded.config.peers.empty() || loaded.config.peers_name || loaded.config.founding_nodes == 0;
  how.incarnation = [] { return Incarnation{random_word()}; };
  how.progress = LoadingLine(service);
  // open_data() forks, so the log's thread must be idle.
  how.say = [](const std::string& line) {
    log_line(LogLevel::kWarn, "recovery", line);
    flush_log();
  };
  flush_log();
  Result<OpenedData> opened = open_data(how);
  if (!opened.ok()) return fail(opened.message());
  auto& data = *opened;
  if (const auto failed = skip_revisions(data).failure()) return fail(failed->message);
  std::optional<DatabaseLock> database;
  if (!loaded.config.database_path.empty()) {
    Result<DatabaseLock> taken = DatabaseLock::take(loaded.config.database_path);
    if (!taken.ok()) return fail(taken.message());
    database.emplace(std::move(*taken));
  }
  if (const auto failed = write_start_note(how.path, starts_ms).failure())
    log_line(LogLevel::kWarn, "recovery", failed->message + "; a crash of this process won't be counted");
  const wal::Recovered& log = data.directory.recovered;
  const uint64_t entries = log.extents.empty() ? 0 : log.extents.last().value - log.extents.first().value + 1;
  log_line(LogLevel::kInfo, "recovery",
           std::to_string(entries) + " entries, term " + std::to_string(log.hard.term.value) +
               ", checkpoint at entry " + std::to_string(data.state.store.applied().value));
  uv::Server server(loaded.config, std::move(loaded.certificates), std::move(data), std::move(database),
                    random_word(), kProgramVersion, uv::Prober::kind());
  server.watch_settings(std::move(sources));
  server.set_starts(std::move(starts_ms));
  const int exit_code = server.run();
  // If the note can't be removed, the next start counts one crash too many, which is harmless.
  if (exit_code == 0 && (!server.begins_again() || server.is_told_to_stop()))
    (void)remove_start_note(how.path);
  if (const auto failed = server.settle_directory().failure()) leave(fail(failed->message));
  if (!server.begins_again()) return exit_code;
  if (server.is_told_to_stop()) leave(exit_code);
  // Start the program again in the same process: the supervisor sees no exit, and all state is fresh.
  flush_log();
  std::string marker = std::string(kContinuedProcess) + "=" + std::to_string(getpid());
  std::vector<char*> environment{marker.data()};
  for (char** variable = environ; *variable != nullptr; ++variable) {
    if (*variable != marker) environment.push_back(*variable);
  }
  environment.push_back(nullptr);
  execve("/proc/self/exe", argv, environment.data());
  leave(fail(std::string("can't restart the process: ") + std::strerror(errno)));
}

int run(int argc, char** argv) {
  CLI::App app(
      "patronusd: run one node of a Patronus cluster.\n"
      "Settings are read from flags, then the environment (including PATRONUS_X_FILE), then --config, then "
      "defaults.",
      "patronusd");
  app.set_version_flag("--version", std::string("patronusd ") + kProgramVersion);
  std::string config_file;
  CLI::Option* config =
      app.add_option("--config", config_file, "configuration file with PATRONUS_X=value lines");
  bool is_dev = false;
  CLI::Option* dev_flag = app.add_flag("--dev", is_dev,
                                       "run a single node for development, reachable only from this machine, "
                                       "with an administrator and a token. Requires no configuration and is "
                                       "not for production use. Data is temporary unless --data-dir is given")
                              ->excludes(config);
  bool no_password = false;
  app.add_flag("--no-password", no_password,
               "with --dev: allow local Redis and etcd clients without a token in the namespaces redis, "
               "redis-1 to redis-15, and etcd")
      ->needs(dev_flag);
  std::map<std::string, std::string> flags;
  add_flags(app, flags);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) {
      const int code = app.exit(error);
      if (std::cout.flush().good()) return code;
      std::fputs("patronusd: can't write to standard output\n", stderr);
      return EXIT_FAILURE;
    }
    std::fprintf(stderr, "patronusd: %s; see patronusd --help\n", error.what());
    return kExitUsage;
  }

  uv::SettingSources sources;
  for (const Setting& setting : settings()) {
    const std::string name(setting.name);
    if (app.count(setting.flag()) > 0) sources.flags.emplace(name, flags[name]);
  }
  if (is_dev) return dev::run_dev_node(std::move(sources.flags), no_password);
  sources.environment = environ;
  sources.file = config_file;
  uv::NodeSettings loaded = uv::read_node_settings(sources);
  for (const std::string& error : loaded.errors) std::fprintf(stderr, "patronusd: %s\n", error.c_str());
  // systemd starts the node again unless it has wrong settings.
  if (!loaded.errors.empty()) return loaded.settings_are_valid ? kExitError : kExitUsage;
  loaded.config.needs_no_password = dev::needs_no_password(loaded.config);
  return serve(std::move(loaded), std::move(sources), argv);
}

}  // namespace
}  // namespace patronus

int main(int argc, char** argv) {
  if (argc == 2 && argv[1] == patronus::uv::kScriptChildArgument) patronus::uv::run_script_child();
  patronus::reset_process_state("patronusd");
  patronus::let_writes_fail();
  // A reload before the server runs has nothing to do. The server installs its own handlers.
  std::signal(SIGHUP, SIG_IGN);
  patronus::ignore_stray_signals();
  patronus::set_assertion_handler(patronus::on_broken_assertion);
  const int exit_code = patronus::run(argc, argv);
  patronus::flush_log();
  return exit_code;
}
