#include "sim/world/files/snapshots.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <variant>
#include <vector>

#include "io/storage/checkpoint/snapshot_files.h"
#include "io/storage/snapshot/limits.h"
#include "io/storage/snapshot/snapshot_reading.h"
#include "sim/hooks/hooks.h"
#include "sim/world/files/content.h"

namespace patronus::sim {

void SnapshotFiles::start() {
  worker_ = std::make_unique<SnapshotWorker>(transfer_paths(directory_), bell_.rope());
  if (tape_.chance(400)) ask_too_much();
}

void SnapshotFiles::read(const SendPart& wanted, const std::string& expected) {
  worker_->read(SendPart(wanted));
  const auto part = next<SnapshotWorker::Read>(*worker_, "a part of a state for another node");
  if (part.wanted.to != wanted.to || part.wanted.snapshot != wanted.snapshot ||
      part.wanted.offset != wanted.offset || part.bytes != expected)
    throw Violation("files", wanted.to + " gets " + std::to_string(part.bytes.size()) +
                                 " wrong bytes of a state from byte " + std::to_string(wanted.offset));
}

void SnapshotFiles::keep(const SnapshotPart& part, bool is_full) {
  std::optional<FullDisk> no_room;
  if (is_full) no_room.emplace(transfer_paths(directory_).incoming);
  worker_->keep(SnapshotPart(part));
  const auto kept = next<PartWritten>(*worker_, "the end of a write to a state that is fetched");
  if (kept.offset != part.offset || kept.failure.empty() == is_full)
    throw Violation("files", "a part of a state is kept on a " + std::string(is_full ? "full" : "sound") +
                                 " disk: " + (kept.failure.empty() ? "no error" : kept.failure));
}

void SnapshotFiles::arrive(const Snapshot& snapshot, const std::string& bytes) {
  worker_->arrive(snapshot);
  const auto arrived = next<SnapshotWorker::Arrived>(*worker_, "the end of a fetched state's last sync");
  if (!arrived.failure.empty()) throw Violation("files", arrived.failure);
  if (bytes_in(transfer_paths(directory_).arrived) != bytes)
    throw Violation("files", "the state that was fetched has other bytes than its parts");
}

void SnapshotFiles::saved(const SnapshotInfo& info, const std::string& bytes) {
  std::erase_if(kept_, [&](const Kept& one) { return one.info.id == info.id; });
  kept_.push_front({info, bytes});
  while (kept_.size() > limits::kSnapshotsKept) kept_.pop_back();
  // Snapshots are ordered by the modification time of their files, and these are written too quickly for
  // that. So each gets a different time in the past, and a new one is always the latest.
  const timespec made{1000 * int64_t{tape_.choose(1000)} + ++saved_, 0};
  const std::array<timespec, 2> times{made, made};
  if (::utimensat(AT_FDCWD, snapshot_path(directory_, info.id).c_str(), times.data(), 0) != 0)
    throw Violation("files", "there is no file of the snapshot " + info.id);
  kept_.front().info.made = WallTime{made.tv_sec * 1000};
  std::sort(kept_.begin(), kept_.end(),
            [](const Kept& a, const Kept& b) { return a.info.made > b.info.made; });
  check_list();
  const Kept& one = kept_[tape_.choose(static_cast<uint32_t>(kept_.size()))];
  check_parts(one);
  read_through(one, SnapshotTask::kCheck);
  read_through(one, SnapshotTask::kRows);
  if (tape_.chance(100)) upload(one);
}

SnapshotAnswer SnapshotFiles::ask(SnapshotWorker& worker, const std::string& directory,
                                  SnapshotQuery&& query) {
  query.ticket = tape_.choose(1000);
  const uint64_t ticket = query.ticket;
  if (!worker.query(directory, std::move(query)))
    throw Violation("files", "a question about snapshots is refused although no other one waits");
  auto answer = next<SnapshotAnswer>(worker, "an answer about snapshots");
  if (answer.ticket != ticket) throw Violation("files", "an answer about snapshots has another ticket");
  return answer;
}

void SnapshotFiles::check_list() {
  const SnapshotAnswer answer = ask(*worker_, directory_, {});
  const bool is_right = std::equal(answer.found.begin(), answer.found.end(), kept_.begin(), kept_.end(),
                                   [](const SnapshotInfo& a, const Kept& b) { return a == b.info; });
  if (is_right && answer.failure.empty()) return;
  std::string text;
  for (const SnapshotInfo& one : answer.found) text += " " + one.id;
  text += "; instead of";
  for (const Kept& one : kept_) text += " " + one.info.id;
  throw Violation("files", "the snapshots that are kept are" + text);
}

void SnapshotFiles::check_parts(const Kept& one) {
  const auto size = static_cast<uint32_t>(one.bytes.size());
  for (const uint32_t offset : {tape_.choose(size), size}) {
    SnapshotQuery query;
    query.task = SnapshotTask::kPart;
    query.id = one.info.id;
    query.offset = offset;
    const SnapshotAnswer answer = ask(*worker_, directory_, std::move(query));
    const bool is_there = offset < size;
    if (answer.bytes != one.bytes.substr(offset, limits::kSnapshotPartBytes) ||
        answer.found != std::vector<SnapshotInfo>(is_there ? 1 : 0, one.info))
      throw Violation("files", "the snapshot " + one.info.id + " has another part at byte " +
                                   std::to_string(offset) + " of " + std::to_string(size));
  }
}

// As a restore into the running cluster does.
void SnapshotFiles::read_through(const Kept& one, SnapshotTask task) {
  SnapshotReading from_memory;
  const auto read = [&](uint64_t offset, size_t bytes_max) -> Result<std::string> {
    return one.bytes.substr(std::min<size_t>(offset, one.bytes.size()), bytes_max);
  };
  SnapshotQuery query;
  query.task = task;
  query.id = one.info.id;
  query.from_start = true;
  query.target.version = protocol::kNewest;
  for (SnapshotAnswer wanted; !wanted.at_end; query.from_start = false) {
    wanted = {};
    from_memory.answer(query, read, wanted);
    const SnapshotAnswer found = ask(*worker_, directory_, SnapshotQuery(query));
    if (!wanted.failure.empty() || !wanted.damage.empty())
      throw Violation("files", "a snapshot that was made is refused: " + wanted.failure + wanted.damage);
    if (!(found.failure + found.damage).empty() || found.found.empty() || found.bytes != wanted.bytes ||
        found.rows != wanted.rows || found.at_end != wanted.at_end || found.content != wanted.content)
      throw Violation("files", "the snapshot " + one.info.id +
                                   " is read with another result: " + found.failure + found.damage);
  }
}

// As many questions may wait as the limit says, however many were refused before. Requests of other nodes are
// dropped if there are too many, since they ask again.
void SnapshotFiles::ask_too_much() {
  for (size_t i = 0; i < limits::kSnapshotJobsMax + 8; ++i) worker_->read({});
  size_t parts = 0;
  for (int round = 0; round < 2; ++round) {
    size_t waiting = 0;
    while (waiting <= limits::kSnapshotQueriesMax && worker_->query(directory_, {})) ++waiting;
    if (waiting != limits::kSnapshotQueriesMax)
      throw Violation("files", std::to_string(waiting) + " questions about snapshots may wait");
    while (waiting > 0) {
      const bool is_part = std::holds_alternative<SnapshotWorker::Read>(next(*worker_, "any answer"));
      parts += is_part ? 1U : 0U;
      waiting -= is_part ? 0U : 1U;
    }
  }
  // One request may have left the queue before it was full.
  if (parts < limits::kSnapshotJobsMax || parts > limits::kSnapshotJobsMax + 1)
    throw Violation("files", std::to_string(parts) + " requests of other nodes may wait");
}

}  // namespace patronus::sim
