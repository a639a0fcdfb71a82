#include "io/services/backups/offsite/best_copy.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <utility>
#include <variant>

#include "io/services/backups/offsite/generation_files.h"
#include "io/services/backups/offsite/staged_files.h"
#include "io/storage/archive/objects.h"
#include "io/storage/file.h"

namespace patronus::backup {
namespace {

std::variant<DatabaseMeta, std::string> checked_meta(const std::string& path) {
  std::variant<DatabaseView, std::string> opened = DatabaseView::open(path, true);
  if (auto* failed = std::get_if<std::string>(&opened)) return std::move(*failed);
  if (Fault fault = std::get<DatabaseView>(opened).integrity_fault()) return std::move(*fault);
  return std::get<DatabaseView>(opened).meta();
}

class CopySearch {
 public:
  CopySearch(const Shipped& what, const CopyWish& wish) : what_(what), wish_(wish) {}

  BestCopy run() {
    if (Fault failed = unsupported(what_.program, what_.meanwhile)) {
      best_.unread.push_back(std::move(*failed));
    } else if (const std::unique_ptr<Objects> objects = open_objects(what_.target)) {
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
    return wish_.generation.empty() || wish_.generation == generation;
  }

  std::optional<Listing> list(Objects& objects, const std::string& below) {
    std::variant<Listing, std::string> listed = objects.list(what_.path + "/generations" + below);
    if (auto* listing = std::get_if<Listing>(&listed)) return std::move(*listing);
    best_.unread.push_back(std::get<std::string>(std::move(listed)));
    return std::nullopt;
  }

  Tried note(Tried how, const std::string& generation, const std::string& fault) {
    const std::string place = what_.target.url() + ", " + what_.path + ", generation " + generation + ": ";
    std::vector<std::string>& lines = how == Tried::kDamaged ? best_.damaged : best_.unread;
    // The search meets the same damage again and again.
    if (lines.empty() || !lines.back().starts_with(place)) lines.push_back(place + fault);
    return how;
  }

  // Restores, and keeps the result if it is the best so far.
  Tried attempt(const Shipped& place, const Ask& ask) {
    const std::variant<std::string, RestoreFault> restored = restore(place, ask);
    if (const auto* fault = std::get_if<RestoreFault>(&restored))
      return note(fault->is_damage ? Tried::kDamaged : Tried::kUnread, ask.generation, fault->text);
    const auto& path = std::get<std::string>(restored);
    if (path.empty()) return Tried::kTooLate;
    const std::variant<DatabaseMeta, std::string> read = checked_meta(path);
    if (const auto* fault = std::get_if<std::string>(&read))
      return note(Tried::kDamaged, ask.generation, *fault);
    const auto& meta = std::get<DatabaseMeta>(read);
    if (wish_.at_ms && meta.stamp.wall_ms > *wish_.at_ms) return Tried::kTooLate;
    if (!best_.path.empty() && best_.meta.applied >= meta.applied) return Tried::kGood;
    const std::string kept = what_.scratch + "/chosen.db";
    if (std::rename(path.c_str(), kept.c_str()) != 0)
      return note(Tried::kUnread, ask.generation, error_text("create", kept));
    best_.path = kept;
    best_.meta = meta;
    return Tried::kGood;
  }

  Tried attempt(StagedFiles& files, const std::string& generation, const Chain& chain, size_t stop) {
    std::vector<std::string> names(
        chain.segments.begin(),
        chain.segments.begin() + static_cast<std::ptrdiff_t>(chain.stops[stop].segments));
    names.push_back(chain.snapshot);
    if (Fault failed = files.lay_out(names)) return note(Tried::kUnread, generation, *failed);
    return attempt(files.place(), {generation, std::nullopt});
  }

  // Begins at the latest snapshot that is sound and early enough.
  void search_files(Objects& objects, const std::string& generation) {
    const std::optional<Listing> snapshots = list(objects, "/" + generation + "/snapshots");
    const std::optional<Listing> wal = list(objects, "/" + generation + "/wal");
    if (!snapshots || !wal) return;
    StagedFiles files(what_, generation);
    uint64_t last_index = UINT64_MAX;  // what comes after it is too late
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
    std::variant<std::vector<Generation>, std::string> listed = list_generations(what_);
    if (auto* failed = std::get_if<std::string>(&listed)) return best_.unread.push_back(std::move(*failed));
    for (const Generation& one : std::get<std::vector<Generation>>(listed)) {
      if (!is_wanted(one.name)) continue;
      const Tried whole = attempt(what_, {one.name, std::nullopt});
      if (whole != Tried::kTooLate || !wish_.at_ms) continue;
      for (const Ask& ask : asks_for({one}, *wish_.at_ms)) {
        if (ask.at_ms && attempt(what_, ask) != Tried::kTooLate) break;
      }
    }
  }

  const Shipped& what_;
  const CopyWish& wish_;
  BestCopy best_;
};

}  // namespace

BestCopy restore_best(const Shipped& what, const CopyWish& wish) { return CopySearch(what, wish).run(); }

}  // namespace patronus::backup
