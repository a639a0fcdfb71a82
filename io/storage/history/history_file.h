// The file with a node's history: a SQLite database that only this node uses, and that it can lose. A
// row has the points of one track for up to some hours, so that little is written. Use it from one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/storage/history/point.h"
#include "io/storage/history/thinning.h"
#include "io/storage/sqlite.h"

namespace patronus {

class HistoryFile {
 public:
  // Creates the file if there is none. After an error of the kind kCorrupt, from any call, the file must be
  // deleted; one of another version counts as such. The cause of other errors may end, such as a full disk.
  static Result<HistoryFile> open(const std::string& path);
  // Deletes the file and its WAL. It must not be open.
  static void remove(const std::string& path);

  // Writes all records or none. With `retention`, it first moves old points of some tracks to levels with
  // less detail, and deletes the oldest: as of `now`, in Unix seconds.
  Result<> write(const std::vector<history::Record>& records, const history::Retention* retention,
                 int64_t now);
  // The points that may be from `from` to `to`, of all levels, in no order. Rows that can't be decoded are
  // deleted.
  Result<std::vector<history::Point>> read(const std::string& track, int64_t from, int64_t to);
  // The tracks whose names begin so.
  [[nodiscard]] std::vector<std::string> tracks(const std::string& prefix) const;
  // Without free pages.
  [[nodiscard]] uint64_t bytes() const;

 private:
  using Points = std::vector<history::Point>;
  struct Block {
    int64_t id = 0;
    Points points;
  };

  Result<> transact(const std::function<int()>& change);
  [[nodiscard]] int prepare(const std::string& path);
  [[nodiscard]] int load_tracks();
  [[nodiscard]] int put(const std::vector<history::Record>& records);
  [[nodiscard]] int put_block(int64_t track, size_t level, Points&& points);
  [[nodiscard]] int find(int64_t first, int64_t last, std::vector<Block>& blocks);
  [[nodiscard]] int erase(int64_t first, int64_t last);
  // Thins the next tracks, in turn.
  [[nodiscard]] int thin(const history::Retention& retention, int64_t now, size_t tracks);
  [[nodiscard]] int thin_track(int64_t track, const history::Retention& retention, int64_t now);
  [[nodiscard]] int thin_level(int64_t track, size_t level, int64_t until);
  Error error(int code) const;

  sqlite::Connection connection_;  // declared before the statements: they must be destroyed first
  sqlite::Statement find_;
  sqlite::Statement put_;
  sqlite::Statement erase_;
  std::map<std::string, int64_t> ids_;  // of the tracks
  std::map<int64_t, std::string> names_;
  int64_t thinned_ = 0;  // the track that was thinned last
};

}  // namespace patronus
