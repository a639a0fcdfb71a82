#include "io/storage/history/history_worker.h"

#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "core/base/result.h"
#include "io/base/worker.h"
#include "io/storage/file.h"

namespace patronus {
namespace {

constexpr int kNiceness = 10;

size_t points_in(const std::vector<history::Record>& records) {
  size_t points = 0;
  for (const history::Record& record : records) points += record.points.size();
  return points;
}

}  // namespace

HistoryWorker::HistoryWorker(std::string path, std::function<void()> notify, Duration flush_interval,
                             uint64_t spare_bytes)
    : path_(std::move(path)),
      notify_(std::move(notify)),
      flush_interval_(flush_interval),
      spare_bytes_(spare_bytes),
      thread_([this] { run(); }) {}

HistoryWorker::~HistoryWorker() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wakeup_.notify_one();
  thread_.join();
}

void HistoryWorker::record(std::vector<history::Record>&& records, WallTime now) {
  const std::lock_guard lock(mutex_);
  now_ = now;
  const size_t points = points_in(records);
  if (submitted_points_ + points > limits::kHistoryPendingMax) return;
  submitted_points_ += points;
  std::move(records.begin(), records.end(), std::back_inserter(submitted_));
}

bool HistoryWorker::ask(history::Query&& query) {
  {
    const std::lock_guard lock(mutex_);
    if (queries_.size() >= limits::kHistoryQueriesMax) return false;
    queries_.push_back(std::move(query));
  }
  wakeup_.notify_one();
  return true;
}

std::optional<history::Answer> HistoryWorker::take_answer() {
  const std::lock_guard lock(mutex_);
  return take_front(answers_);
}

std::optional<std::string> HistoryWorker::take_notice() {
  const std::lock_guard lock(mutex_);
  return std::exchange(notice_, std::nullopt);
}

std::string HistoryWorker::failure() {
  const std::lock_guard lock(mutex_);
  return failure_;
}

void HistoryWorker::set_failure(std::string text) {
  const std::lock_guard lock(mutex_);
  failure_ = std::move(text);
}

void HistoryWorker::run() {
  // On Linux this concerns only the calling thread. The event loop and the log's thread come first.
  (void)::setpriority(PRIO_PROCESS, 0, kNiceness);
  Clock::time_point next_flush = Clock::now() + flush_interval_;
  while (true) {
    std::unique_lock lock(mutex_);
    wakeup_.wait_until(lock, next_flush, [this] { return !queries_.empty() || stopping_; });
    const bool stops = stopping_;
    std::vector<history::Record> records = std::exchange(submitted_, {});
    submitted_points_ = 0;
    std::deque<history::Query> queries = std::exchange(queries_, {});
    const int64_t now = now_.unix_ms / 1'000;
    lock.unlock();
    for (history::Record& record : records) {
      std::vector<history::Point>& points = pending_[record.track];
      std::move(record.points.begin(), record.points.end(), std::back_inserter(points));
    }
    if (stops || Clock::now() >= next_flush) {
      flush(now);
      next_flush = Clock::now() + flush_interval_;
    }
    if (stops) return;
    for (history::Query& query : queries) {
      history::Answer done = answer(std::move(query));
      lock.lock();
      answers_.push_back(std::move(done));
      lock.unlock();
      notify_();
    }
  }
}

void HistoryWorker::flush(int64_t now) {
  if (pending_.empty()) return;
  std::vector<history::Record> records;
  for (auto& [track, points] : std::exchange(pending_, {})) records.push_back({track, std::move(points)});
  // The log needs the space more.
  if (has_less_room(path_, spare_bytes_) || is_declared_full(path_))
    return complain("disk space is low, so the node's history is not being recorded");
  if (!open()) return;
  const int64_t monotonic =
      std::chrono::duration_cast<std::chrono::seconds>(Clock::now().time_since_epoch()).count();
  retention_.follow(file_->bytes(), monotonic);
  const bool may_thin = clock_.is_steady(now, monotonic);
  if (const auto failed = file_->write(records, may_thin ? &retention_ : nullptr, now).failure())
    return fail(*failed);
  complaint_.clear();
  set_failure("");
}

bool HistoryWorker::open() {
  for (int attempt = 0; !file_ && attempt < 2 && volume_.is_mounted(); ++attempt) {
    Result<HistoryFile> opened = HistoryFile::open(path_);
    if (opened.ok()) {
      file_.emplace(std::move(*opened));
    } else {
      fail(opened.error());
      if (!opened.is(ErrorKind::kCorrupt)) break;
    }
  }
  return file_.has_value();
}

void HistoryWorker::fail(const Error& error) {
  if (error.kind != ErrorKind::kCorrupt) {
    set_failure(error.message);
    return complain("can't write the node's history to " + path_ + ": " + error.message);
  }
  file_.reset();
  HistoryFile::remove(path_);
  complain("the node's history in " + path_ + " was corrupt (" + error.message + "); starting a new history");
}

void HistoryWorker::complain(std::string text) {
  if (text == complaint_) return;
  complaint_ = text;
  {
    const std::lock_guard lock(mutex_);
    notice_ = std::move(text);
  }
  notify_();
}

history::Answer HistoryWorker::answer(history::Query&& query) {
  history::Answer answer;
  std::vector<std::string> tracks;
  for (const std::string& track : query.tracks) {
    if (!track.ends_with('/')) {
      tracks.push_back(track);
      continue;
    }
    if (file_ || open()) {
      const std::vector<std::string> stored = file_->tracks(track);
      tracks.insert(tracks.end(), stored.begin(), stored.end());
    }
    for (auto at = pending_.lower_bound(track); at != pending_.end() && at->first.starts_with(track); ++at)
      tracks.push_back(at->first);
  }
  for (const std::string& track : tracks) {
    if (answer.tracks.contains(track)) continue;
    std::vector<history::Point> points = history::summarise(points_of(track, query), query.step);
    if (!points.empty()) answer.tracks.emplace(track, std::move(points));
  }
  answer.query = std::move(query);
  return answer;
}

std::vector<history::Point> HistoryWorker::points_of(const std::string& track, const history::Query& query) {
  std::vector<history::Point> points;
  if (file_ || open()) {
    auto read = file_->read(track, query.from, query.to);
    if (read.ok()) {
      points = std::move(*read);
    } else {
      fail(read.error());
    }
  }
  const auto add = [&](const std::vector<history::Point>& more, int64_t after) {
    std::copy_if(more.begin(), more.end(), std::back_inserter(points), [&](const history::Point& point) {
      return point.at > after && point.at >= query.from && point.at < query.to;
    });
  };
  if (const auto at = pending_.find(track); at != pending_.end()) add(at->second, query.from - 1);
  if (query.recent.empty() || track != query.tracks.front()) return points;
  const auto last = std::max_element(points.begin(), points.end(),
                                     [](const auto& a, const auto& b) { return a.at < b.at; });
  add(query.recent, last == points.end() ? query.from - 1 : last->at);
  return points;
}

}  // namespace patronus
