#include "io/storage/checkpoint_writer.h"

#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "io/storage/file.h"
#include "io/storage/snapshot_files.h"
#include "io/storage/transfer_files.h"

namespace patronus {

CheckpointWriter::CheckpointWriter(std::string path, size_t map_bytes, CheckpointStore&& checkpoint_store,
                                   Incarnation incarnation, Duration retry, std::function<void()> notify)
    : path_(std::move(path)),
      map_bytes_(map_bytes),
      incarnation_(incarnation),
      retry_(retry),
      checkpoint_store_(std::move(checkpoint_store)),
      worker_(std::move(notify), [this] { run(); }) {}

void CheckpointWriter::submit(Checkpoint&& piece, Duration delay) {
  worker_.submit([&](Shared& shared) {
    PATRONUS_ASSERT(!shared.submitted && !shared.done, "one piece at a time");
    shared.submitted = std::move(piece);
    shared.not_before = std::chrono::steady_clock::now() + delay;
  });
}

std::optional<CheckpointWriter::Done> CheckpointWriter::take_done() { return worker_.take(&Shared::done); }

std::optional<std::string> CheckpointWriter::take_complaint() { return worker_.take(&Shared::complaint); }

void CheckpointWriter::run() {
  const auto has_work = [](const Shared& shared) {
    return shared.submitted || shared.wanted_transfer_copy || shared.wanted_snapshot ||
           !shared.copies.empty();
  };
  while (!failed_ && worker_.wait(has_work)) {
    if (std::optional<Checkpoint> piece = worker_.take(&Shared::submitted)) {
      const auto not_before = worker_.locked([](const Shared& shared) { return shared.not_before; });
      if (std::chrono::steady_clock::now() >= not_before || rest_until(not_before)) take(std::move(*piece));
    } else if (const auto path = worker_.take(&Shared::wanted_transfer_copy)) {
      SnapshotMade made = make(*path);
      worker_.publish([&](Shared& shared) { shared.made = std::move(made); });
    } else if (const auto snapshot = worker_.take(&Shared::wanted_snapshot)) {
      save(snapshot->first, snapshot->second);
    } else {
      for (const auto& copy : worker_.locked([](Shared& shared) { return std::exchange(shared.copies, {}); }))
        copy();
    }
  }
  // LMDB requires that the thread that began a transaction ends it.
  if (checkpoint_store_) checkpoint_store_->abandon();
  if (fresh_) fresh_->abandon();
}

bool CheckpointWriter::rest_until(std::chrono::steady_clock::time_point time) {
  return worker_.wait_until(time, [](const Shared&) { return false; });
}

void CheckpointWriter::take(Checkpoint&& piece) {
  const bool ends = piece.end.has_value();
  pieces_.push_back(std::move(piece));
  std::optional<CheckpointError> error = full_ ? std::nullopt : write(pieces_.back());
  if (error && error->fault != CheckpointFault::kFull) {
    failed_ = true;
    finish({error->text});
    return;
  }
  if (error) {
    full_ = true;
    if (fresh_) drop_fresh();
  }
  if (ends) {
    if (full_ && !insist(std::move(error))) return;
    full_ = false;
    pieces_.clear();
    checkpoint_store_->release_memory();
  }
  finish({});
}

std::optional<CheckpointError> CheckpointWriter::write(const Checkpoint& piece) {
  if (piece.all) {
    if (std::optional<CheckpointError> error = begin_fresh()) return error;
  }
  CheckpointStore& checkpoint_store = fresh_ ? *fresh_ : *checkpoint_store_;
  if (!checkpoint_store.in_transaction()) {
    if (std::optional<CheckpointError> error = checkpoint_store.begin()) return error;
  }
  if (std::optional<CheckpointError> error = checkpoint_store.write(piece.rows)) return error;
  if (!piece.end) return std::nullopt;
  if (std::optional<CheckpointError> error = checkpoint_store.commit(incarnation_, *piece.end)) return error;
  return fresh_ ? take_over() : std::nullopt;
}

// A damaged checkpoint store can't be emptied, since LMDB would follow its damaged pages. So the new rows go
// to a separate file, which is deleted if the disk fills up. A node that starts deletes an incomplete one
// (transfer_files.h).
std::string CheckpointWriter::fresh_path() const {
  return path_.substr(0, path_.rfind('/') + 1) + "image.new";
}

void CheckpointWriter::drop_fresh() {
  fresh_.reset();
  (void)remove_file(fresh_path());
  (void)remove_file(fresh_path() + "-lock");
}

std::optional<CheckpointError> CheckpointWriter::begin_fresh() {
  drop_fresh();
  std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(fresh_path(), map_bytes_);
  if (auto* error = std::get_if<CheckpointError>(&opened)) return std::move(*error);
  fresh_.emplace(std::move(std::get<CheckpointStore>(opened)));
  return std::nullopt;
}

// The new file is durable and complete; now it replaces the damaged one. The old lock file, with LMDB's
// readers and transactions, is deleted.
std::optional<CheckpointError> CheckpointWriter::take_over() {
  fresh_.reset();
  checkpoint_store_.reset();
  std::optional<std::string> failed = rename_file(fresh_path(), path_);
  if (!failed) failed = remove_file(path_ + "-lock");
  if (!failed) failed = remove_file(fresh_path() + "-lock");
  if (!failed) failed = sync_directory(path_.substr(0, path_.rfind('/') + 1));
  // If the only problem was too many open files, the whole checkpoint is repeated.
  if (failed)
    return CheckpointError{is_want_of_descriptors() ? CheckpointFault::kFull : CheckpointFault::kFailed,
                           std::move(*failed)};
  std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(path_, map_bytes_);
  if (auto* error = std::get_if<CheckpointError>(&opened)) return std::move(*error);
  checkpoint_store_.emplace(std::move(std::get<CheckpointStore>(opened)));
  return std::nullopt;
}

// Opens the environment again, since LMDB refuses to continue after a failed write.
std::optional<CheckpointError> CheckpointWriter::write_all() {
  if (!pieces_.front().all) {
    checkpoint_store_.reset();
    std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(path_, map_bytes_);
    if (auto* error = std::get_if<CheckpointError>(&opened)) return std::move(*error);
    checkpoint_store_.emplace(std::move(std::get<CheckpointStore>(opened)));
  }
  for (const Checkpoint& piece : pieces_) {
    std::optional<CheckpointError> error = write(piece);
    if (!error) continue;
    if (fresh_) drop_fresh();
    return error;
  }
  return std::nullopt;
}

bool CheckpointWriter::insist(std::optional<CheckpointError> failed) {
  // If an earlier piece failed, time has passed already while the other pieces arrived: try at once.
  while (true) {
    if (failed) {
      if (failed->fault != CheckpointFault::kFull) {
        failed_ = true;
        finish({failed->text});
        return false;
      }
      worker_.publish([&](Shared& shared) {
        shared.complaint = failed->text + "; the checkpoint is tried again, until then the log grows";
        // Requests for a copy of the state fail now; they must not wait for free space.
        if (const auto snapshot = std::exchange(shared.wanted_snapshot, std::nullopt)) {
          shared.saved.emplace();
          shared.saved->ticket = snapshot->second;
          shared.saved->failure = failed->text;
        }
        if (std::exchange(shared.wanted_transfer_copy, std::nullopt))
          shared.made = SnapshotMade{std::nullopt, failed->text};
      });
      if (!rest_until(std::chrono::steady_clock::now() + retry_)) return false;
    }
    failed = write_all();
    if (!failed) return true;
  }
}

void CheckpointWriter::make_transfer_copy(std::string path) {
  worker_.submit([&](Shared& shared) {
    PATRONUS_ASSERT(!shared.wanted_transfer_copy && !shared.made, "one snapshot at a time");
    shared.wanted_transfer_copy = std::move(path);
  });
}

std::optional<SnapshotMade> CheckpointWriter::take_transfer_copy() { return worker_.take(&Shared::made); }

void CheckpointWriter::note_damage(const CheckpointError& error) {
  if (error.fault != CheckpointFault::kDamaged) return;
  worker_.locked([&](Shared& shared) { shared.damage = error.text; });
}

std::optional<std::string> CheckpointWriter::take_damage() { return worker_.take(&Shared::damage); }

// An error here doesn't stop the writer, since the checkpoint store is unchanged.
void CheckpointWriter::copy(std::string path, std::function<void(const SnapshotMade&)> done) {
  worker_.submit([&](Shared& shared) {
    shared.copies.emplace_back([this, path = std::move(path), done = std::move(done)] {
      done(make(path));
      worker_.notify();  // it may have found damage
    });
  });
}

SnapshotMade CheckpointWriter::make(const std::string& path) {
  std::variant<Snapshot, CheckpointError> made =
      write_transfer_copy(*checkpoint_store_, path, [this] { return worker_.is_stopping().load(); });
  checkpoint_store_->release_memory();
  SnapshotMade result;
  if (auto* error = std::get_if<CheckpointError>(&made)) {
    note_damage(*error);
    result.failure = std::move(error->text);
  } else {
    result.snapshot = std::get<Snapshot>(made);
  }
  return result;
}

void CheckpointWriter::make_snapshot(std::string directory, uint64_t ticket) {
  worker_.submit([&](Shared& shared) {
    PATRONUS_ASSERT(!shared.wanted_snapshot && !shared.saved, "one snapshot at a time");
    shared.wanted_snapshot = {std::move(directory), ticket};
  });
}

std::optional<SnapshotAnswer> CheckpointWriter::take_snapshot() { return worker_.take(&Shared::saved); }

void CheckpointWriter::save(const std::string& directory, uint64_t ticket) {
  std::variant<SnapshotInfo, CheckpointError> saved =
      save_snapshot(*checkpoint_store_, directory, [this] { return worker_.is_stopping().load(); });
  checkpoint_store_->release_memory();
  SnapshotAnswer answer;
  answer.ticket = ticket;
  if (auto* error = std::get_if<CheckpointError>(&saved)) {
    note_damage(*error);
    answer.failure = std::move(error->text);
  } else {
    answer.found = {std::get<SnapshotInfo>(saved)};
  }
  worker_.publish([&](Shared& shared) { shared.saved = std::move(answer); });
}

void CheckpointWriter::finish(Done&& done) {
  worker_.publish([&](Shared& shared) { shared.done = std::move(done); });
}

}  // namespace patronus
