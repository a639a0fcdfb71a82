#include "io/storage/transfer/snapshot_worker.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>

#include "core/base/limits.h"
#include "io/storage/checkpoint/snapshot_files.h"
#include "io/storage/limits.h"
#include "io/storage/log/log_directory.h"
#include "io/storage/snapshot/limits.h"

namespace patronus {
namespace {

// Pause while no file can be opened.
constexpr auto kDescriptorRetry = std::chrono::milliseconds(100);

}  // namespace

SnapshotWorker::SnapshotWorker(TransferPaths paths, std::function<void()> notify)
    : paths_(std::move(paths)), worker_(std::move(notify), [this] { run(); }) {}

void SnapshotWorker::submit(Job&& job, bool may_drop) {
  worker_.submit([&](Shared& shared) {
    if (may_drop && shared.queue.size() + shared.done.size() >= limits::kSnapshotJobsMax) return;
    shared.queue.push_back(std::move(job));
  });
}

void SnapshotWorker::made(const Snapshot& snapshot) { submit(Made{snapshot}, false); }
void SnapshotWorker::read(SendPart&& wanted) { submit(std::move(wanted), true); }
void SnapshotWorker::keep(SnapshotPart&& part) { submit(std::move(part), false); }
void SnapshotWorker::arrive(const Snapshot& snapshot) { submit(Arrive{snapshot}, false); }

void SnapshotWorker::read_log(std::string directory, Incarnation incarnation, const wal::Extent& extent) {
  submit(Entries{std::move(directory), incarnation, extent}, false);
}

bool SnapshotWorker::query(std::string directory, SnapshotQuery&& query) {
  bool is_accepted = false;
  worker_.submit([&](Shared& shared) {
    if (shared.queries >= limits::kSnapshotQueriesMax) return;
    ++shared.queries;
    shared.queue.push_back(Query{std::move(directory), std::move(query)});
    is_accepted = true;
  });
  return is_accepted;
}

std::optional<SnapshotWorker::Done> SnapshotWorker::take_done() {
  return worker_.locked([](Shared& shared) -> std::optional<Done> {
    std::optional<Done> done = take_front(shared.done);
    if (done && std::holds_alternative<SnapshotAnswer>(*done)) --shared.queries;
    return done;
  });
}

void SnapshotWorker::run() {
  while (worker_.wait([](const Shared& shared) { return !shared.queue.empty(); })) {
    const Job job = worker_.take(&Shared::queue).value();
    std::optional<Done> done = std::visit([this](const auto& concrete) { return execute(concrete); }, job);
    if (!done) continue;
    worker_.publish([&](Shared& shared) { shared.done.push_back(std::move(*done)); });
  }
}

std::optional<SnapshotWorker::Done> SnapshotWorker::execute(const Made& made) {
  // The open file may have been replaced by a new one with the same name; the old one is no longer sent.
  made_.reset();
  made_file_.close_in_steps();
  Result<File> opened = File::open(paths_.made, O_RDWR);
  if (opened.ok()) {
    made_file_ = std::move(*opened);
    made_ = made.snapshot;
  }
  return std::nullopt;
}

std::optional<SnapshotWorker::Done> SnapshotWorker::execute(const SendPart& wanted) {
  Read read{wanted, {}};
  if (made_ != wanted.snapshot) return read;
  const size_t count = std::min<uint64_t>(limits::kTransferPartBytes, wanted.snapshot.bytes - wanted.offset);
  if (!made_file_.read_at(wanted.offset, count, read.bytes).ok() || read.bytes.size() < count)
    read.bytes.clear();
  return read;
}

std::optional<SnapshotWorker::Done> SnapshotWorker::execute(const Entries& wanted) {
  auto read = read_entries(wanted.directory, wanted.incarnation, wanted.extent);
  if (!read.ok()) return LogRead{{}, read.message()};
  return LogRead{std::move(*read)};
}

std::optional<SnapshotWorker::Done> SnapshotWorker::execute(const SnapshotPart& part) {
  return PartWritten{part.offset, keep_now(part).message()};
}

Result<> SnapshotWorker::keep_now(const SnapshotPart& part) {
  if (incoming_ != part.snapshot) {
    incoming_file_ = TRY(File::open(paths_.incoming, O_RDWR | O_CREAT | O_TRUNC));
    incoming_ = part.snapshot;
  }
  Result<> done = incoming_file_.write_at(part.offset, part.bytes.view());
  unsynced_ += part.bytes.size();
  if (done.ok() && unsynced_ >= limits::kWrittenBetweenSyncs) {
    done = incoming_file_.sync_data();
    unsynced_ = 0;
  }
  // Free the space: something more important may need it.
  if (!done.ok()) {
    incoming_.reset();
    incoming_file_.close();
    (void)::unlink(paths_.incoming.c_str());
  }
  return done;
}

std::optional<SnapshotWorker::Done> SnapshotWorker::execute(const Query& query) {
  const SnapshotTask task = query.query.task;
  if (task == SnapshotTask::kList || task == SnapshotTask::kPart)
    return answer_query(query.directory, query.query);
  SnapshotAnswer answer;
  answer.ticket = query.query.ticket;
  if (task == SnapshotTask::kKeep) {
    intake_.take(query.directory, query.query, answer);
  } else {
    read_on(query, answer);
  }
  return answer;
}

void SnapshotWorker::read_on(const Query& query, SnapshotAnswer& answer) {
  const SnapshotQuery& wanted = query.query;
  if (wanted.from_start) {
    const std::optional<SnapshotInfo> info = find_snapshot(query.directory, wanted.id);
    if (!info) return;
    Result<File> opened = File::open(snapshot_path(query.directory, wanted.id), O_RDONLY);
    if (!opened.ok()) {
      answer.failure = opened.message();
      return;
    }
    reading_file_ = std::move(*opened);
  }
  // The file stays open, so it can be read to its end even if it is deleted meanwhile.
  answer.found = {{wanted.id, index_in_snapshot_id(wanted.id).value_or(Index{}), 0, {}}};
  const auto read = [this](uint64_t offset, size_t bytes_max) -> Result<std::string> {
    std::string bytes;
    TRY(reading_file_.read_at(offset, bytes_max, bytes));
    return bytes;
  };
  reading_.answer(wanted, read, answer);
  if (answer.at_end || !answer.failure.empty() || !answer.damage.empty()) reading_file_.close();
}

std::optional<SnapshotWorker::Done> SnapshotWorker::execute(const Arrive& arrive) {
  return Arrived{arrive_now(arrive.snapshot).message()};
}

Result<> SnapshotWorker::arrive_now(const Snapshot& snapshot) {
  if (incoming_ != snapshot) return Error::failed("the fetched snapshot no longer exists");
  TRY(incoming_file_.sync_data());
  // Open the directory before the rename, which can't be undone.
  const std::string place = paths_.arrived.substr(0, paths_.arrived.rfind('/'));
  Result<File> directory = File::open(place, O_RDONLY | O_DIRECTORY);
  while (!directory.ok() && is_want_of_descriptors()) {
    std::this_thread::sleep_for(kDescriptorRetry);
    directory = File::open(place, O_RDONLY | O_DIRECTORY);
  }
  if (!directory.ok()) return directory.error();
  if (std::rename(paths_.incoming.c_str(), paths_.arrived.c_str()) != 0)
    return file_error("create", paths_.arrived);
  if (::fsync(directory->fd()) != 0) return file_error("sync", place);
  return {};
}

}  // namespace patronus
