#include "io/services/backups/offsite/verify.h"

#include <chrono>
#include <map>
#include <optional>
#include <thread>

#include "core/base/result.h"
#include "io/base/time_text.h"
#include "io/services/backups/offsite/best_copy.h"
#include "io/services/backups/offsite/database_view.h"
#include "io/services/backups/offsite/limits.h"
#include "io/services/backups/offsite/litestream.h"

namespace patronus::backup {
namespace {

using Counts = std::map<std::string, uint64_t>;
using Clock = std::chrono::steady_clock;

constexpr auto kSampleInterval = std::chrono::milliseconds(20);
constexpr int kVerifyTries = 5;

struct Look {
  DatabaseMeta meta;
  Counts counts;
};

Result<Look> look_at(DatabaseView& database) {
  TRY(database.begin());
  Result<DatabaseMeta> meta = database.meta();
  Result<Counts> counts = database.counts();
  database.end();
  return Look{TRY(meta), TRY(counts)};
}

Result<Look> look_at(const std::string& path, bool is_scratch) {
  DatabaseView opened = TRY(DatabaseView::open(path, is_scratch));
  return look_at(opened);
}

uint64_t sum_of(const Counts& counts) {
  uint64_t sum = 0;
  for (const auto& [table, rows] : counts) sum += rows;
  return sum;
}

// The live database changes while the copy is fetched, so its row counts are recorded for each index.
class LiveCounts {
 public:
  explicit LiveCounts(std::string path) : path_(std::move(path)) {}

  void note() {
    const auto now = Clock::now();
    if (now < next_) return;
    Result<Look> seen = look_at(path_, false);
    // Counting large tables takes time; spend at most a tenth of the time on it.
    next_ = now + std::max<Clock::duration>(kSampleInterval, 10 * (Clock::now() - now));
    if (!seen.ok()) {
      fault_ = seen.message();
      return;
    }
    auto& look = *seen;
    meta_ = look.meta;
    if (seen_.size() == limits::kBackupSamplesMax) seen_.erase(seen_.begin());
    seen_.insert_or_assign(look.meta.applied.value, std::move(look.counts));
  }
  void note_now() {
    next_ = {};
    note();
  }
  const Counts* at(Index index) const {
    const auto found = seen_.find(index.value);
    return found == seen_.end() ? nullptr : &found->second;
  }
  // From the last successful read; empty before that.
  const std::optional<DatabaseMeta>& meta() const { return meta_; }
  const std::string& fault() const { return fault_; }

 private:
  std::string path_;
  Clock::time_point next_{};
  std::map<uint64_t, Counts> seen_;
  std::optional<DatabaseMeta> meta_;
  std::string fault_;
};

// Describes the first table that differs; nullopt if all are equal.
std::optional<std::string> difference(const Counts& live, const Counts& copy) {
  for (const auto& [table, rows] : live) {
    const auto at = copy.find(table);
    if (at == copy.end()) return "the backup is missing table " + table;
    if (at->second != rows)
      return "table " + table + " has " + std::to_string(rows) + " rows, but " + std::to_string(at->second) +
             " in the backup";
  }
  return std::nullopt;
}

}  // namespace

VerifyReport verify(const Verify& what, const Target& target) {
  LiveCounts live(what.database);
  VerifyReport report;
  report.target = target.name;
  for (int tries = 0; tries < kVerifyTries; ++tries) {
    live.note_now();
    if (!live.meta()) {
      report.detail = live.fault();
      break;
    }
    // A restore can take long, and has nothing newer.
    const int64_t begun_ms = live.meta()->stamp.wall_ms;
    Shipped shipped;
    shipped.program = what.litestream;
    shipped.target = target;
    shipped.path = node_path(live.meta()->cluster, live.meta()->node);
    shipped.scratch = what.scratch;
    shipped.meanwhile = [&] { live.note(); };
    // The one that Litestream writes to.
    const BestCopy copy = restore_best(shipped, {std::nullopt, generation_of(what.database)});
    if (!copy.unread.empty() || !copy.damaged.empty() || copy.path.empty()) {
      report.detail = !copy.unread.empty()    ? copy.unread.front()
                      : !copy.damaged.empty() ? "the backup is corrupt: " + copy.damaged.front()
                                              : "no backup found at " + target.url();
      break;
    }
    const Result<Look> read = look_at(copy.path, true);
    if (!read.ok()) {
      report.detail = "the backup is corrupt: " + read.message();
      break;
    }
    const auto& found = *read;
    report.revision = found.meta.applied.value;
    report.rows = sum_of(found.counts);
    live.note_now();
    if (found.meta.cluster != live.meta()->cluster || found.meta.applied > live.meta()->applied) {
      report.detail = "the backup does not match this database: it contains entry " +
                      std::to_string(report.revision) + " of cluster " + found.meta.cluster.hex();
      break;
    }
    const Counts* then = live.at(found.meta.applied);
    if (then == nullptr) {
      // No row counts were recorded at the copy's index. Try again.
      const int64_t behind_ms = begun_ms - found.meta.stamp.wall_ms;
      report.ok = behind_ms <= in_ms(limits::kBackupLagMax);
      report.detail = "the backup is valid as of entry " + std::to_string(report.revision) +
                      (report.ok ? "; row counts were not compared because the database changed too quickly"
                                 : ", but is " + std::to_string(behind_ms / 1000) + " s behind the database");
      if (!report.ok) std::this_thread::sleep_for(std::chrono::seconds(1));  // it may be on its way
      continue;
    }
    const std::optional<std::string> differs = difference(*then, found.counts);
    report.ok = !differs;
    report.detail = differs
                        ? *differs
                        : std::to_string(found.counts.size()) + " tables have matching row counts at entry " +
                              std::to_string(report.revision);
    break;
  }
  report.at_ms = wall_now_ms();
  return report;
}

}  // namespace patronus::backup
