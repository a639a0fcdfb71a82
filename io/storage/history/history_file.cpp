#include "io/storage/history/history_file.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "core/base/assert.h"
#include "io/storage/history/limits.h"

namespace patronus {
namespace {

using history::kLevels;
using history::Point;

constexpr int kHistoryVersion = 1;
constexpr int64_t kHistoryPageBytes = 4'096;
constexpr int64_t kTimeBits = 38;
constexpr int64_t kTimeMax = (int64_t{1} << kTimeBits) - 1;
constexpr int64_t kTrackMax = int64_t{1} << 22;
constexpr size_t kThinnedPerRecord = 2;  // more than are written, so each track has its turn
constexpr size_t kThinnedAtOnce = 64;    // blocks that one turn of a track reads
// Points of a clock that is this far ahead are wrong.
constexpr int64_t kFutureMax = 86'400;

// A block's row id has its track, its level, and the time at which it begins. So the blocks of a track and
// level are next to each other, in order.
int64_t block_id(int64_t track, size_t level, int64_t at) {
  return (track << (kTimeBits + 2)) | (static_cast<int64_t>(level) << kTimeBits) |
         std::clamp<int64_t>(at, 0, kTimeMax);
}

// A reserve above the limit, since shorter retention takes effect only after a while. Then SQLite itself
// refuses to let the file grow.
const std::string kSetUp =
    "PRAGMA page_size=" + std::to_string(kHistoryPageBytes) +
    ";"
    "PRAGMA journal_mode=WAL;"
    "PRAGMA synchronous=NORMAL;"
    "PRAGMA wal_autocheckpoint=512;"
    "PRAGMA journal_size_limit=4194304;"
    "PRAGMA cache_size=-1024;"
    "PRAGMA max_page_count=" +
    std::to_string(limits::kHistoryBytesMax / kHistoryPageBytes * 3 / 2) +
    ";"
    "BEGIN;"
    "CREATE TABLE IF NOT EXISTS tracks(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE);"
    "CREATE TABLE IF NOT EXISTS blocks(id INTEGER PRIMARY KEY, points BLOB NOT NULL);"
    "PRAGMA user_version=" +
    std::to_string(kHistoryVersion) + ";COMMIT;";

}  // namespace

Result<HistoryFile> HistoryFile::open(const std::string& path) {
  HistoryFile file;
  const int code = file.prepare(path);
  if (code != SQLITE_OK) return file.error(code);
  return file;
}

int HistoryFile::prepare(const std::string& path) {
  sqlite3* made = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &made,
                                   SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr);
  connection_.reset(made);
  if (code != SQLITE_OK) return code;
  sqlite3_extended_result_codes(made, 1);
  // First, so that there is no shared memory, which others could damage.
  if (const int failed = sqlite::run(made, "PRAGMA locking_mode=EXCLUSIVE")) return failed;
  std::string version;
  if (const int failed = sqlite::ask(made, "PRAGMA user_version", version)) return failed;
  if (version != "0" && version != std::to_string(kHistoryVersion)) return SQLITE_NOTADB;
  if (const int failed = sqlite::run(made, kSetUp)) return failed;
  if (const int failed = find_.prepare(
          made, "SELECT id, points FROM blocks WHERE id BETWEEN ?1 AND ?2 ORDER BY id LIMIT ?3"))
    return failed;
  if (const int failed = put_.prepare(made, "INSERT OR REPLACE INTO blocks VALUES(?1, ?2)")) return failed;
  if (const int failed = erase_.prepare(made, "DELETE FROM blocks WHERE id BETWEEN ?1 AND ?2")) return failed;
  return load_tracks();
}

void HistoryFile::remove(const std::string& path) {
  std::error_code ignored;
  for (const char* suffix : {"", "-wal", "-shm", "-journal"}) std::filesystem::remove(path + suffix, ignored);
}

int HistoryFile::load_tracks() {
  ids_.clear();
  names_.clear();
  sqlite::Statement all;
  if (const int failed = all.prepare(connection_.get(), "SELECT id, name FROM tracks")) return failed;
  int code = all.step();
  for (; code == SQLITE_ROW; code = all.step()) {
    const sqlite::Value id = all.value(0);
    if (!std::holds_alternative<int64_t>(id)) return SQLITE_CORRUPT;
    const auto [at, is_new] = names_.emplace(std::get<int64_t>(id), std::string(all.blob(1)));
    ids_.emplace(at->second, at->first);
  }
  return code == SQLITE_DONE ? SQLITE_OK : code;
}

Result<> HistoryFile::write(const std::vector<history::Record>& records, const history::Retention* retention,
                            int64_t now) {
  // Thinning comes first and by itself, since it makes room in a full file.
  if (retention != nullptr) {
    const size_t tracks = kThinnedPerRecord * records.size() + 1;
    TRY(transact([&] { return thin(*retention, now, tracks); }));
  }
  return transact([&] { return put(records); });
}

Result<> HistoryFile::transact(const std::function<int()>& change) {
  int code = sqlite::run(connection_.get(), "BEGIN");
  if (code == SQLITE_OK) code = change();
  if (code == SQLITE_OK) code = sqlite::run(connection_.get(), "COMMIT");
  if (code == SQLITE_OK) return {};
  Error failure = error(code);
  // SQLite may have done it already.
  if (sqlite3_get_autocommit(connection_.get()) == 0) (void)sqlite::run(connection_.get(), "ROLLBACK");
  if (failure.kind != ErrorKind::kCorrupt && load_tracks() != SQLITE_OK) failure.kind = ErrorKind::kCorrupt;
  return failure;
}

int HistoryFile::put(const std::vector<history::Record>& records) {
  for (const history::Record& record : records) {
    auto at = ids_.find(record.track);
    if (at == ids_.end()) {
      const int64_t id = names_.empty() ? 1 : names_.rbegin()->first + 1;
      if (names_.size() >= limits::kHistoryTracksMax || id >= kTrackMax) continue;
      sqlite::Statement add;
      if (const int failed = add.prepare(connection_.get(), "INSERT INTO tracks VALUES(?1, ?2)"))
        return failed;
      add.bind(1, id);
      add.bind_text(2, record.track);
      if (const int code = add.step(); code != SQLITE_DONE) return code;
      names_.emplace(id, record.track);
      at = ids_.emplace(record.track, id).first;
    }
    // A record may span a pause or a jump of the clock.
    std::vector<Point> points;
    for (const Point& point : record.points) {
      const int64_t past = points.empty() ? 0 : point.at - points.front().at;
      if (past < 0 || past >= kLevels[0].block) {
        if (const int failed = put_block(at->second, 0, std::exchange(points, {}))) return failed;
      }
      points.push_back(point);
    }
    if (points.empty()) continue;
    if (const int failed = put_block(at->second, 0, std::move(points))) return failed;
  }
  return SQLITE_OK;
}

// Another block may begin at the same time if the clock was set back.
int HistoryFile::put_block(int64_t track, size_t level, Points&& points) {
  const int64_t id = block_id(track, level, points.front().at);
  std::vector<Block> same;
  if (const int failed = find(id, id, same)) return failed;
  if (!same.empty()) {
    points.insert(points.end(), same[0].points.begin(), same[0].points.end());
    points = history::summarise(points, kLevels[level].step);
  }
  const std::string bytes = history::encode_points(points);
  put_.bind(1, id);
  put_.bind_blob(2, bytes);
  const int code = put_.step();
  return code == SQLITE_DONE ? SQLITE_OK : code;
}

// Reads at most kThinnedAtOnce blocks. Deletes damaged ones and reads again, so that only they are lost.
int HistoryFile::find(int64_t first, int64_t last, std::vector<Block>& blocks) {
  while (true) {
    blocks.clear();
    std::vector<int64_t> damaged;
    find_.bind(1, first);
    find_.bind(2, last);
    find_.bind(3, static_cast<int64_t>(kThinnedAtOnce));
    int code = find_.step();
    for (; code == SQLITE_ROW; code = find_.step()) {
      const auto id = std::get<int64_t>(find_.value(0));
      std::optional<Points> points = history::decode_points(find_.blob(1));
      if (points && !points->empty()) {
        blocks.push_back({id, std::move(*points)});
      } else {
        damaged.push_back(id);
      }
    }
    if (code != SQLITE_DONE) return code;
    if (damaged.empty()) return SQLITE_OK;
    for (const int64_t id : damaged) {
      if (const int failed = erase(id, id)) return failed;
    }
  }
}

int HistoryFile::erase(int64_t first, int64_t last) {
  erase_.bind(1, first);
  erase_.bind(2, last);
  const int code = erase_.step();
  return code == SQLITE_DONE ? SQLITE_OK : code;
}

int HistoryFile::thin(const history::Retention& retention, int64_t now, size_t tracks) {
  for (size_t left = std::min(tracks, names_.size()); left > 0; --left) {
    auto next = names_.upper_bound(thinned_);
    if (next == names_.end()) next = names_.begin();
    if (next == names_.end()) break;
    thinned_ = next->first;
    if (const int failed = thin_track(thinned_, retention, now)) return failed;
  }
  return SQLITE_OK;
}

int HistoryFile::thin_track(int64_t track, const history::Retention& retention, int64_t now) {
  for (size_t level = 0; level < kLevels.size(); ++level) {
    const int64_t until = now - retention.kept(level);
    const int64_t future = block_id(track, level, now + kFutureMax);
    if (const int failed = erase(future, block_id(track, level, kTimeMax))) return failed;
    const bool is_last = level + 1 == kLevels.size();
    const int failed = is_last ? erase(block_id(track, level, 0), block_id(track, level, until))
                               : thin_level(track, level, until);
    if (failed) return failed;
  }
  std::string any;
  const std::string range = std::to_string(block_id(track, 0, 0)) + " AND " +
                            std::to_string(block_id(track, kLevels.size() - 1, kTimeMax));
  if (const int failed =
          sqlite::ask(connection_.get(), "SELECT 1 FROM blocks WHERE id BETWEEN " + range + " LIMIT 1", any))
    return failed;
  if (!any.empty()) return SQLITE_OK;
  ids_.erase(names_.at(track));
  names_.erase(track);
  return sqlite::run(connection_.get(), "DELETE FROM tracks WHERE id = " + std::to_string(track));
}

// Moves the points of one block of the next level. Its blocks cover as long as its predecessor's retention
// allows, so that there are few.
int HistoryFile::thin_level(int64_t track, size_t level, int64_t until) {
  const int64_t span = kLevels[level + 1].block;
  std::vector<Block> old;
  if (const int failed = find(block_id(track, level, 0), block_id(track, level, until), old)) return failed;
  if (old.empty()) return SQLITE_OK;
  const int64_t begin = old.front().points.front().at;
  // Wait until there is enough for a whole block.
  if (begin > until - span) return SQLITE_OK;
  std::vector<Point> points;
  int64_t last = 0;
  for (const Block& block : old) {
    if (block.points.front().at >= begin + span) break;
    points.insert(points.end(), block.points.begin(), block.points.end());
    last = block.id;
  }
  if (const int failed = erase(old.front().id, last)) return failed;
  return put_block(track, level + 1, history::summarise(points, kLevels[level + 1].step));
}

Result<std::vector<Point>> HistoryFile::read(const std::string& track, int64_t from, int64_t to) {
  std::vector<Point> found;
  const auto at = ids_.find(track);
  if (at == ids_.end()) return found;
  for (size_t level = 0; level < kLevels.size(); ++level) {
    // A block has points after its beginning.
    int64_t first = block_id(at->second, level, from - 2 * kLevels[level].block);
    const int64_t last = block_id(at->second, level, to - 1);
    while (true) {
      std::vector<Block> blocks;
      if (const int failed = find(first, last, blocks)) return error(failed);
      for (const Block& block : blocks) {
        std::copy_if(block.points.begin(), block.points.end(), std::back_inserter(found),
                     [&](const Point& point) { return point.at >= from && point.at < to; });
      }
      if (blocks.size() < kThinnedAtOnce) break;
      first = blocks.back().id + 1;
    }
  }
  return found;
}

std::vector<std::string> HistoryFile::tracks(const std::string& prefix) const {
  std::vector<std::string> found;
  for (auto at = ids_.lower_bound(prefix); at != ids_.end() && at->first.starts_with(prefix); ++at)
    found.push_back(at->first);
  return found;
}

uint64_t HistoryFile::bytes() const {
  std::string used;
  const int code =
      sqlite::ask(connection_.get(),
                  "SELECT page_count - freelist_count FROM pragma_page_count, pragma_freelist_count", used);
  return code == SQLITE_OK && !used.empty() ? std::stoull(used) * kHistoryPageBytes : 0;
}

Error HistoryFile::error(int code) const {
  const int kind = code & 0xff;
  // Nothing but the content can cause these.
  const bool is_damaged = kind == SQLITE_CORRUPT || kind == SQLITE_NOTADB || kind == SQLITE_CONSTRAINT ||
                          kind == SQLITE_MISMATCH || kind == SQLITE_ERROR;
  return {is_damaged ? ErrorKind::kCorrupt : ErrorKind::kFailed, sqlite3_errstr(code)};
}

}  // namespace patronus
