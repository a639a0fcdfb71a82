// Keeps a node's history on a thread of its own: collects what the node measures, writes it every ten
// seconds, and answers queries. Nothing depends on the history: a file that SQLite can't read is replaced by
// an empty one, a damaged row is deleted, and while the disk has little space, nothing is recorded.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/time.h"
#include "io/storage/history/history_file.h"
#include "io/storage/history/limits.h"
#include "io/storage/history/query.h"
#include "io/storage/history/thinning.h"
#include "io/storage/volume.h"

namespace patronus {

class HistoryWorker {
 public:
  // `notify` is called on the worker's thread when an answer or notice is ready; it must not block.
  HistoryWorker(std::string path, std::function<void()> notify,
                Duration flush_interval = limits::kHistoryFlushInterval,
                uint64_t spare_bytes = limits::kHistorySpareBytes);
  // Writes what is pending.
  ~HistoryWorker();
  HistoryWorker(const HistoryWorker&) = delete;
  HistoryWorker& operator=(const HistoryWorker&) = delete;

  // `now` is the time of the latest measurements. If the thread is stuck, records are dropped.
  void record(std::vector<history::Record>&& records, WallTime now);
  // take_answer() brings the result. Returns false if too many queries are waiting.
  [[nodiscard]] bool ask(history::Query&& query);
  [[nodiscard]] std::optional<history::Answer> take_answer();
  // What an operator should know, such as that the file was damaged; each only when it begins.
  [[nodiscard]] std::optional<std::string> take_notice();
  // Why the history can't be written, unless the disk is low on space; empty once a write has succeeded.
  [[nodiscard]] std::string failure();

 private:
  using Clock = std::chrono::steady_clock;

  void run();
  void flush(int64_t now);
  [[nodiscard]] bool open();
  void fail(const Error& error);
  void complain(std::string text);
  void set_failure(std::string text);
  [[nodiscard]] history::Answer answer(history::Query&& query);
  [[nodiscard]] std::vector<history::Point> points_of(const std::string& track, const history::Query& query);

  const std::string path_;
  const Volume volume_ = Volume::of_file(path_);
  const std::function<void()> notify_;
  const Duration flush_interval_;
  const uint64_t spare_bytes_;

  std::mutex mutex_;
  std::condition_variable wakeup_;
  std::vector<history::Record> submitted_;
  size_t submitted_points_ = 0;
  WallTime now_;
  std::deque<history::Query> queries_;
  std::deque<history::Answer> answers_;
  std::optional<std::string> notice_;
  std::string failure_;
  bool stopping_ = false;

  // Used only by the worker's thread.
  std::optional<HistoryFile> file_;
  std::map<std::string, std::vector<history::Point>> pending_;  // not written yet
  history::Retention retention_;
  history::ClockCheck clock_;
  std::string complaint_;  // the last notice; empty once a write has succeeded

  std::thread thread_;  // last, since it uses all other members
};

}  // namespace patronus
