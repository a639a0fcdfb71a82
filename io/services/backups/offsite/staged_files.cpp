#include "io/services/backups/offsite/staged_files.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <future>
#include <iterator>
#include <system_error>
#include <utility>

#include "io/services/backups/offsite/limits.h"

namespace patronus::backup {

StagedFiles::StagedFiles(const Shipped& what, std::string generation)
    : what_(what), generation_(std::move(generation)) {
  std::error_code error;
  directory_ = std::filesystem::absolute(what.scratch + "/staged", error).string();
  std::filesystem::remove_all(directory_, error);
  for (const char* folder : {"/fetched/snapshots", "/fetched/wal"})
    std::filesystem::create_directories(directory_ + folder, error);
}

StagedFiles::~StagedFiles() {
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

Shipped StagedFiles::place() const {
  Shipped local = what_;
  local.target.kind = TargetKind::kFile;
  local.target.path = directory_;
  local.target.endpoint.clear();
  local.target.region.clear();
  local.target.force_path_style.reset();
  local.path = "chosen";
  return local;
}

// Several at a time: there is a segment for every second with a write.
Result<> StagedFiles::fetch(const std::vector<std::string>& names) {
  std::vector<std::string> missing;
  std::ranges::copy_if(names, std::back_inserter(missing),
                       [this](const std::string& name) { return !fetched_.contains(name); });
  while (connections_.size() < std::min(missing.size(), limits::kBackupFetchesMax))
    connections_.push_back(open_objects(what_.target, {.outlasts_outages = true, .has_responded = true}));
  const std::string folder = what_.path + "/generations/" + generation_ + "/";
  std::atomic<size_t> next = 0;
  const auto work = [&](Objects* objects) -> Result<> {
    for (size_t i = next++; i < missing.size(); i = next++) {
      if (const auto failed =
              objects->get(folder + missing[i], directory_ + "/fetched/" + missing[i]).failure()) {
        next = missing.size();
        return *failed;
      }
    }
    return {};
  };
  std::vector<std::future<Result<>>> workers;
  workers.reserve(connections_.size());
  for (const std::unique_ptr<Objects>& objects : connections_)
    workers.push_back(std::async(std::launch::async, work, objects.get()));
  Result<> done;
  auto told = std::chrono::steady_clock::now();
  for (std::future<Result<>>& worker : workers) {
    while (worker.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready) {
      if (what_.meanwhile) what_.meanwhile();
      if (!what_.progress || std::chrono::steady_clock::now() - told < std::chrono::seconds(5)) continue;
      told = std::chrono::steady_clock::now();
      what_.progress("fetching file " + std::to_string(std::min(next.load(), missing.size())) + " of " +
                     std::to_string(missing.size()) + " in " + folder);
    }
    if (const auto failed = worker.get().failure()) done = *failed;
  }
  if (done.ok()) fetched_.insert(missing.begin(), missing.end());
  return done;
}

Result<> StagedFiles::lay_out(const std::vector<std::string>& names) {
  TRY(fetch(names));
  const std::string chosen = directory_ + "/chosen/generations/" + generation_ + "/";
  std::error_code error;
  std::filesystem::remove_all(chosen, error);
  for (const char* folder : {"snapshots", "wal"}) std::filesystem::create_directories(chosen + folder, error);
  for (auto name = names.begin(); name != names.end() && !error; ++name)
    std::filesystem::create_symlink(directory_ + "/fetched/" + *name, chosen + *name, error);
  return error ? Error::failed("can't write to " + chosen + ": " + error.message()) : Result<>();
}

}  // namespace patronus::backup
