#include "io/services/backups/offsite/best_copy.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <future>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "io/services/backups/offsite/generation_files.h"
#include "io/services/backups/offsite/limits.h"
#include "io/services/backups/offsite/litestream.h"
#include "io/storage/archive/objects.h"
#include "io/storage/file.h"

namespace patronus::backup {
namespace {

// Downloads files of a Litestream generation, and presents a chosen subset as a target in a local directory.
// Litestream then restores exactly those files, regardless of their timestamps.
class StagedFiles {
 public:
  // `what` must outlive it.
  StagedFiles(const Shipped& what, std::string generation);
  ~StagedFiles();  // deletes the files
  StagedFiles(const StagedFiles&) = delete;
  StagedFiles& operator=(const StagedFiles&) = delete;

  // Makes the local target contain exactly these files. Each file is downloaded only once.
  Result<> lay_out(const std::vector<std::string>& names);
  // The local target, for Litestream.
  [[nodiscard]] Shipped place() const;

 private:
  Result<> fetch(const std::vector<std::string>& names);

  const Shipped& what_;
  std::string generation_;
  std::string directory_;
  std::vector<std::unique_ptr<Objects>> connections_;
  std::set<std::string> fetched_;
};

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

// Downloads in parallel, because there is a WAL segment for every second with a write.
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
  auto reported_at = std::chrono::steady_clock::now();
  for (std::future<Result<>>& worker : workers) {
    while (worker.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready) {
      if (what_.meanwhile) what_.meanwhile();
      if (!what_.progress || std::chrono::steady_clock::now() - reported_at < std::chrono::seconds(5))
        continue;
      reported_at = std::chrono::steady_clock::now();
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

Result<DatabaseMeta> checked_meta(const std::string& path) {
  DatabaseView opened = TRY(DatabaseView::open(path, true));
  TRY(opened.check_integrity());
  return opened.meta();
}

class CopySearch {
 public:
  CopySearch(const Shipped& what, const CopyCriteria& criteria) : what_(what), criteria_(criteria) {}

  BestCopy run() {
    if (const auto failed = check_litestream(what_.program, what_.meanwhile).failure()) {
      best_.unread.push_back(failed->message);
    } else if (const std::unique_ptr<Objects> objects =
                   open_objects(what_.target, {.outlasts_outages = true})) {
      const std::optional<Listing> generations = list(*objects, "");
      for (const std::string& name : generations.value_or(Listing{}).folders) {
        if (is_wanted(name)) search_files(*objects, name);
      }
    } else {
      search_by_time();
    }
    return std::move(best_);
  }

 private:
  enum class Tried : uint8_t { kGood, kTooLate, kDamaged, kUnread };

  bool is_wanted(const std::string& generation) const {
    return criteria_.generation.empty() || criteria_.generation == generation;
  }

  std::optional<Listing> list(Objects& objects, const std::string& subfolder) {
    Result<Listing> listed = objects.list(what_.path + "/generations" + subfolder);
    if (listed.ok()) return std::move(*listed);
    best_.unread.push_back(listed.message());
    return std::nullopt;
  }

  Tried note(Tried how, const std::string& generation, const std::string& fault) {
    const std::string prefix = what_.target.url() + ", " + what_.path + ", generation " + generation + ": ";
    std::vector<std::string>& lines = how == Tried::kDamaged ? best_.damaged : best_.unread;
    // The search meets the same damage again and again.
    if (lines.empty() || !lines.back().starts_with(prefix)) lines.push_back(prefix + fault);
    return how;
  }

  // Restores, and keeps the result if it is the best so far.
  Tried attempt(const Shipped& source, const Ask& ask) {
    const auto restored = restore(source, ask);
    if (const auto* fault = restored.if_error())
      return note(fault->is_damage ? Tried::kDamaged : Tried::kUnread, ask.generation, fault->text);
    const auto& path = *restored;
    if (path.empty()) return Tried::kTooLate;
    const Result<DatabaseMeta> read = checked_meta(path);
    if (!read.ok()) return note(Tried::kDamaged, ask.generation, read.message());
    const auto& meta = *read;
    if (criteria_.at_ms && meta.stamp.wall_ms > *criteria_.at_ms) return Tried::kTooLate;
    if (!best_.path.empty() && best_.meta.applied >= meta.applied) return Tried::kGood;
    const std::string kept = what_.scratch + "/chosen.db";
    if (std::rename(path.c_str(), kept.c_str()) != 0)
      return note(Tried::kUnread, ask.generation, file_error("create", kept).message);
    best_.path = kept;
    best_.meta = meta;
    return Tried::kGood;
  }

  Tried attempt(StagedFiles& files, const std::string& generation, const Chain& chain, size_t stop) {
    std::vector<std::string> names(
        chain.segments.begin(),
        chain.segments.begin() + static_cast<std::ptrdiff_t>(chain.stops[stop].segments));
    names.push_back(chain.snapshot);
    if (const auto failed = files.lay_out(names).failure())
      return note(Tried::kUnread, generation, failed->message);
    return attempt(files.place(), {generation, std::nullopt});
  }

  // Starts from the latest snapshot that is valid and not later than the requested time.
  void search_files(Objects& objects, const std::string& generation) {
    const std::optional<Listing> snapshots = list(objects, "/" + generation + "/snapshots");
    const std::optional<Listing> wal = list(objects, "/" + generation + "/wal");
    if (!snapshots || !wal) return;
    StagedFiles files(what_, generation);
    uint64_t last_index = UINT64_MAX;  // WAL indexes after this one are later than the requested time
    for (Chain& chain : chains_of(*snapshots, *wal)) {
      const Tried alone = attempt(files, generation, chain, 0);
      if (alone == Tried::kUnread) return;
      if (alone == Tried::kTooLate) last_index = chain.index;
      if (alone != Tried::kGood) continue;
      std::erase_if(chain.stops, [&](const Chain::Stop& stop) { return stop.index > last_index; });
      const bool is_all_good = search_chain(files, generation, chain);
      if (is_all_good && last_index > chain.stops.back().index && !chain.after_gap.empty())
        note(Tried::kDamaged, generation, "files are missing before " + chain.after_gap);
      return;
    }
  }

  // Finds the last good stop by bisection; the first one is good. True if all are.
  bool search_chain(StagedFiles& files, const std::string& generation, const Chain& chain) {
    size_t good = 0;
    size_t bad = chain.stops.size();
    for (size_t stop = bad - 1; bad - good > 1; stop = good + (bad - good) / 2) {
      const Tried tried = attempt(files, generation, chain, stop);
      if (tried == Tried::kUnread) return false;
      (tried == Tried::kGood ? good : bad) = stop;
    }
    return bad == chain.stops.size();
  }

  // Only Litestream can read this target. It chooses within a generation by the times of the files.
  void search_by_time() {
    Result<std::vector<Generation>> listed = list_generations(what_);
    if (!listed.ok()) return best_.unread.push_back(listed.message());
    for (const Generation& generation : *listed) {
      if (!is_wanted(generation.name)) continue;
      const Tried whole = attempt(what_, {generation.name, std::nullopt});
      if (whole != Tried::kTooLate || !criteria_.at_ms) continue;
      for (const Ask& ask : asks_for({generation}, *criteria_.at_ms)) {
        if (ask.at_ms && attempt(what_, ask) != Tried::kTooLate) break;
      }
    }
  }

  const Shipped& what_;
  const CopyCriteria& criteria_;
  BestCopy best_;
};

}  // namespace

BestCopy restore_best(const Shipped& what, const CopyCriteria& criteria) {
  return CopySearch(what, criteria).run();
}

}  // namespace patronus::backup
