// The server's part for files that disappear while it runs, and for a data directory that is replaced.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "io/base/time_text.h"
#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"

namespace patronus::uv {
namespace {

namespace fs = std::filesystem;

constexpr const char* kRebuiltNote = "rebuilt";
constexpr size_t kRebuiltNoteBytesMax = 1'024;
constexpr auto kRebuildShown = std::chrono::hours(1);
constexpr auto kSaveRetry = std::chrono::seconds(5);

struct FileStatus {
  std::vector<std::string> missing;
  std::string rebuilt;
};

// Checks for missing files. CertificateReloader runs it on a worker thread, so that the event loop doesn't
// wait for a disk.
struct FilesWatch {
  std::vector<std::string> needed;  // files that the next start needs
  std::string note;

  [[nodiscard]] std::optional<FileStatus> look(int64_t, tls::AskedBy) const {
    FileStatus status;
    std::error_code error;
    for (const std::string& path : needed) {
      if (!fs::exists(path, error) && !error) status.missing.push_back(path);
    }
    const fs::file_time_type written = fs::last_write_time(note, error);
    if (error || fs::file_time_type::clock::now() - written > kRebuildShown) return status;
    if (const auto text = read_if_there(note, kRebuiltNoteBytesMax); text.ok())
      status.rebuilt = text->value_or("");
    return status;
  }
};

std::vector<std::string> needed_files(const Config& config) {
  std::vector<std::string> paths = config.setting_files;
  for (const std::optional<TlsPaths>& files : {config.https_tls, config.peer_tls}) {
    if (files) paths.insert(paths.end(), {files->certificate.path, files->key.path, files->authority.path});
  }
  if (config.revocations) paths.push_back(config.revocations->path);
  // A pipe, such as /dev/fd/63, may be gone already.
  std::error_code error;
  std::erase_if(paths, [&](const std::string& path) { return !fs::is_regular_file(path, error); });
  std::ranges::sort(paths);
  paths.erase(std::ranges::unique(paths).begin(), paths.end());
  return paths;
}

void retry_until_done(const std::function<std::string()>& attempt) {
  for (std::string failure = attempt(); !failure.empty(); failure = attempt()) {
    log_line(LogLevel::kError, "rebuild",
             failure + "; retrying. Don't stop this process: its memory may hold the only copy of the data");
    flush_log();
    std::this_thread::sleep_for(kSaveRetry);
  }
}

}  // namespace

void Server::watch_files() {
  reloader_->add(FilesWatch{needed_files(config_), directory_.path + "/" + kRebuiltNote},
                 [this](const FileStatus& status) {
                   for (const std::string& path : status.missing) {
                     if (!std::ranges::contains(missing_files_, path))
                       log_line(LogLevel::kError, "configuration",
                                path + " is missing; restore it before the node restarts");
                   }
                   missing_files_ = status.missing;
                   rebuilt_files_ = status.rebuilt;
                 });
}

void Server::look_at_own_files() {
  FilesLost lost = own_files_.look();
  if (lost.what.empty() && !failed_write_.empty()) fail_at_once(failed_write_);
  if (lost.what.empty() && lost_files_.empty()) return;
  if (lost.what.empty() != lost_files_.empty()) {
    log_line(lost.what.empty() ? LogLevel::kInfo : LogLevel::kError, "rebuild",
             lost.what.empty() ? "the data files are back" : lost.what + "; no longer accepting writes");
  }
  lost_files_ = lost.what;
  driver_->files_lost(std::move(lost));
  needs_flush_ = true;
}

void Server::on_failed_write(std::string why) {
  failed_write_ = std::move(why);
  look_at_own_files();
}

void Server::quarantine(const Quarantine& request) {
  log_line(LogLevel::kWarn, "rebuild", request.reason);
  quarantines_ = request;
  begins_again_ = true;
  loop_.stop();
}

Result<> Server::settle_directory() {
  const Node& node = driver_->node();
  const FilesLost lost = own_files_.look();
  // The other nodes may be stopping too, with the same loss.
  const bool is_planned_stop =
      !begins_again_ && exit_code_ == 0 && !driver_->removed() && !config_.is_replica;
  const bool can_save =
      lost.place == FilesLost::Place::kUsable && node.store().applied() && node.store().long_writes().empty();
  if (is_planned_stop && !lost.what.empty() && can_save)
    quarantines_ = {lost.what, node.raft().hard_state().cluster_id, true};
  if (!quarantines_) return {};
  if (lost.place == FilesLost::Place::kOtherDisk) return Error::failed(lost.what);
  const std::string& path = directory_.path;
  if (quarantines_->saves_state) {
    const auto save = [&] { return save_from_memory(path, node.raft(), node.store()).message(); };
    retry_until_done([&] {
      return patronus::quarantine(path, quarantines_->cluster, [&] { retry_until_done(save); }).message();
    });
    log_line(LogLevel::kWarn, "rebuild", "saved the data from memory to " + path);
  } else {
    const Result<std::string> aside = patronus::quarantine(path, quarantines_->cluster);
    if (!aside.ok()) return Error::failed("can't quarantine " + path + ": " + aside.message());
    log_line(LogLevel::kWarn, "rebuild",
             "quarantined the data as " + *aside + "; starting with an empty data directory");
  }
  if (lost.what.empty()) return {};
  return replace_file(path, kRebuiltNote,
                      std::string(quarantines_->saves_state ? "from memory" : "from the other nodes") +
                          " at " + rfc3339_seconds(node.cluster_stamp(now()).wall_ms / 1000) + " because " +
                          lost.what);
}

}  // namespace patronus::uv
