#include "io/services/backups/offsite/restore_at_start.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <system_error>

#include "io/base/child.h"
#include "io/services/backups/offsite/limits.h"
#include "io/storage/archive/target.h"
#include "io/storage/directory/bootstrap_note.h"

namespace patronus::backup {
namespace {

namespace fs = std::filesystem;

// The copies of all nodes, perhaps several of each.
constexpr auto kPatience = 24 * limits::kBackupRestorePatience;

std::string patronusctl() {
  std::error_code error;
  const fs::path beside = fs::read_symlink("/proc/self/exe", error).parent_path() / "patronusctl";
  return !error && ::access(beside.c_str(), X_OK) == 0 ? beside.string() : "patronusctl";
}

// patronusctl gets the peers too: it asks them whether their cluster still runs, also just before it writes.
ChildCommand restore_command(const Config& config) {
  const RestoreSetting& wanted = *config.restore;
  ChildCommand command{patronusctl(), "backup",  "restore",    "--once",        "--from",    wanted.from,
                       "--at",        wanted.at, "--data-dir", config.data_dir, "--node-id", config.node_id};
  for (const PeerAddress& peer : config.peers) command.insert(command.end(), {"--peer", peer.address});
  if (config.peers_name) command.insert(command.end(), {"--peer", config.peers_name->text()});
  if (config.peer_tls)
    command.insert(command.end(), {"--peer-cert", config.peer_tls->certificate.path, "--peer-key",
                                   config.peer_tls->key.path, "--peer-ca", config.peer_tls->authority.path});
  return command;
}

}  // namespace

Result<> restore_at_start(const Config& config, const std::function<void(const std::string&)>& say) {
  const bool was_interrupted = has_restore_note(config.data_dir);
  if (was_interrupted && (!config.restore || config.restore->node != config.node_id))
    return Error::failed("a restore into " + config.data_dir +
                         " was interrupted; run it again, or clear the directory to start with no data");
  if (!config.restore) return {};
  const RestoreSetting& wanted = *config.restore;
  const Source source = TRY(parse_source(wanted.from).prefixed("PATRONUS_RESTORE_FROM: "));
  if (!source.cluster)
    return Error::failed("PATRONUS_RESTORE_FROM='" + wanted.from +
                         "' does not specify a cluster; use <target>/<cluster id>, and list the target to "
                         "see the available clusters");
  if (const std::string found = data_in(config.data_dir); !found.empty() && !was_interrupted) {
    say("ignoring PATRONUS_RESTORE: " + config.data_dir + " is not empty (" + found + ")");
    return {};
  }
  if (wanted.node != config.node_id) {
    say("node " + wanted.node +
        " performs the restore set in PATRONUS_RESTORE; this node will start empty and join it");
    return {};
  }
  say("restoring " + wanted.from + " as of " + wanted.at + " into " + config.data_dir);
  std::string secrets;
  for (const std::string& secret : config.cluster_secrets) secrets += format_cluster_secret(secret) + "\n";
  ::setenv(kRestoreSecretsVariable, secrets.c_str(), 1);
  Result<Ended> ended = run_child(restore_command(config), kPatience);
  ::unsetenv(kRestoreSecretsVariable);
  if (!ended.ok()) return ended.error().prefixed("PATRONUS_RESTORE='" + wanted.at + "': ");
  const auto& done = *ended;
  std::istringstream lines(done.output);
  std::string last;
  for (std::string line; std::getline(lines, line);) {
    if (line.empty()) continue;
    if (!last.empty()) say(last);
    last = line;
  }
  if (done.code != 0)
    return Error::failed("PATRONUS_RESTORE='" + wanted.at +
                         "': " + (last.empty() ? "the restore command failed" : last));
  if (!last.empty()) say(last);
  return {};
}

}  // namespace patronus::backup
