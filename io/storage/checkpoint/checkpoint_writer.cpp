#include "io/storage/checkpoint/checkpoint_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "io/storage/checkpoint/snapshot_files.h"
#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/limits.h"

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
    PATRONUS_ASSERT(!shared.submitted && (!shared.done || !shared.done->error.empty()),
                    "one piece at a time");
    shared.submitted = std::move(piece);
    shared.not_before = std::chrono::steady_clock::now() + delay;
  });
}

std::optional<CheckpointWriter::Done> CheckpointWriter::take_done() { return worker_.take(&Shared::done); }

std::optional<std::string> CheckpointWriter::take_complaint() { return worker_.take(&Shared::complaint); }

std::optional<std::string> CheckpointWriter::take_warning() { return worker_.take(&Shared::warning); }

void CheckpointWriter::run() {
  const auto has_work = [](const Shared& shared) {
    return shared.submitted || shared.wanted_transfer_copy || shared.wanted_snapshot ||
           !shared.copies.empty();
  };
  while (!failed_ && (upkeep_at_ ? worker_.wait_until(*upkeep_at_, has_work) : worker_.wait(has_work))) {
    if (std::optional<Checkpoint> piece = worker_.take(&Shared::submitted)) {
      const auto not_before = worker_.locked([](const Shared& shared) { return shared.not_before; });
      if (std::chrono::steady_clock::now() >= not_before || rest_until(not_before)) take(std::move(*piece));
    } else if (const auto path = worker_.take(&Shared::wanted_transfer_copy)) {
      SnapshotMade made = make(*path);
      worker_.publish([&](Shared& shared) { shared.made = std::move(made); });
    } else if (const auto snapshot = worker_.take(&Shared::wanted_snapshot)) {
      save(snapshot->first, snapshot->second);
    } else if (const auto copies =
                   worker_.locked([](Shared& shared) { return std::exchange(shared.copies, {}); });
               !copies.empty()) {
      for (const auto& copy : copies) copy();
    } else {
      keep_up();
    }
  }
}

bool CheckpointWriter::rest_until(std::chrono::steady_clock::time_point time) {
  return worker_.wait_until(time, [](const Shared&) { return false; });
}

void CheckpointWriter::take(Checkpoint&& piece) {
  const std::optional<CheckpointEnd> end = piece.end;
  for (const Row& row : piece.rows)
    owed_bytes_ += limits::kFoldedForEachAppended * (row.key.size() + (row.value ? row.value->size() : 0));
  if (piece.all) {
    upkeep_at_.reset();
    is_lost_ = false;
  }
  const bool is_fresh = piece.all || fresh_;
  if (!is_fresh && !is_lost_ && !convert_table()) return;
  Result<> done = is_lost_ ? Result<>() : write(std::move(piece));
  for (; done.is(ErrorKind::kNoRoom); done = is_lost_ ? Result<>() : try_again(end)) {
    // The new file must not keep the space from the log, and its rows aren't kept anywhere.
    is_lost_ = is_fresh;
    if (is_fresh) drop_fresh();
    complain(done.message());
    if (!rest_until(std::chrono::steady_clock::now() + retry_)) return;
  }
  if (!done.ok()) {
    failed_ = true;
    return finish({done.message()});
  }
  if (end && !is_lost_) {
    checkpoint_store_.release_memory();
    upkeep_at_ = std::chrono::steady_clock::now();
  }
  finish({"", is_lost_});
  catch_up();
}

// Returns false if the writer has stopped or failed.
bool CheckpointWriter::convert_table() {
  while (checkpoint_store_.has_table()) {
    Result<> done = copy_to_fresh();
    if (done.ok()) done = take_over();
    if (done.ok()) break;
    drop_fresh();
    if (worker_.is_stopping()) return false;
    if (!done.is(ErrorKind::kNoRoom)) {
      failed_ = true;
      finish({done.message()});
      return false;
    }
    complain(done.message() +
             "; converting the checkpoint of an earlier release needs free space for a copy of it");
    if (!rest_until(std::chrono::steady_clock::now() + retry_)) return false;
  }
  return true;
}

Result<> CheckpointWriter::copy_to_fresh() {
  TRY(begin_fresh());
  return checkpoint_store_.copy_to(*fresh_, [this] { return worker_.is_stopping().load(); });
}

Result<> CheckpointWriter::write(Checkpoint&& piece) {
  if (piece.all) TRY(begin_fresh());
  CheckpointStore& checkpoint_store = fresh_ ? *fresh_ : checkpoint_store_;
  if (Result<> begun = checkpoint_store.is_writing() ? Result<>() : checkpoint_store.begin(); !begun.ok()) {
    checkpoint_store.add(std::move(piece.rows));
    return begun;
  }
  TRY(checkpoint_store.write(std::move(piece.rows)));
  if (!piece.end) return {};
  TRY(checkpoint_store.commit(incarnation_, *piece.end));
  return fresh_ ? take_over() : Result<>();
}

Folded CheckpointWriter::fold() {
  owed_bytes_ -= std::min(owed_bytes_, limits::kRunStepBytes);
  if (worker_.is_stopping()) return Folded::kNothing;
  const Result<Folded> folded = checkpoint_store_.fold();
  if (folded.ok()) return *folded;
  upkeep_at_.reset();
  // The rows are unchanged, but after an error of the disk they aren't trusted: the core writes them anew.
  if (!folded.is(ErrorKind::kNoRoom))
    worker_.publish([&](Shared& shared) { shared.damage = folded.message(); });
  return Folded::kNothing;
}

void CheckpointWriter::catch_up() {
  // After a checkpoint there is always a step, which also tells whether the runs are too many.
  Folded last = checkpoint_store_.is_writing() ? Folded::kStep : Folded::kTooLittle;
  while (upkeep_at_ &&
         (last == Folded::kTooLittle || (last == Folded::kStep && owed_bytes_ >= limits::kRunStepBytes)))
    last = fold();
  if (!upkeep_at_ || last == Folded::kNothing) owed_bytes_ = 0;
}

void CheckpointWriter::keep_up() {
  const auto began = std::chrono::steady_clock::now();
  if (fold() != Folded::kNothing) {
    // The log has the disk for itself for as long as the step took.
    const auto now = std::chrono::steady_clock::now();
    upkeep_at_ = now + (now - began);
  } else if (std::exchange(upkeep_at_, std::nullopt) && !checkpoint_store_.is_writing() &&
             began >= rewrite_from_ && checkpoint_store_.should_be_rewritten()) {
    rewrite();
  }
}

// If the copy fails, the store stays as it is. The cause may last, and each attempt can fill the disk.
void CheckpointWriter::rewrite() {
  Result<> done = copy_to_fresh();
  if (!done.ok()) {
    checkpoint_store_.release_memory();
    note_damage(done.error());
  } else {
    done = take_over();
    failed_ = !done.ok() && !done.is(ErrorKind::kNoRoom);
    if (failed_) finish({done.message()});
  }
  if (done.ok()) return;
  drop_fresh();
  if (failed_ || worker_.is_stopping()) return;
  rewrite_from_ = std::chrono::steady_clock::now() + limits::kRewriteRetry;
  worker_.publish([&](Shared& shared) {
    shared.warning = done.message() + "; the checkpoint store was not compacted and will be rewritten later";
  });
}

void CheckpointWriter::drop_fresh() {
  fresh_.reset();
  CheckpointStore::remove_fresh(path_);
}

// A damaged checkpoint store can't be emptied, since LMDB would follow its damaged pages. So the new rows go
// to a separate file, which is deleted if the disk fills up.
Result<> CheckpointWriter::begin_fresh() {
  fresh_.reset();
  CheckpointStore opened = TRY(CheckpointStore::open_fresh(path_, map_bytes_));
  fresh_.emplace(std::move(opened));
  return {};
}

Result<> CheckpointWriter::take_over() {
  return checkpoint_store_.replace_by(*std::exchange(fresh_, std::nullopt));
}

// The store has kept the rows of the piece.
Result<> CheckpointWriter::try_again(const std::optional<CheckpointEnd>& end) {
  // A fold frees pages within the file.
  while (fold() != Folded::kNothing) continue;
  return write({{}, end});
}

void CheckpointWriter::complain(const std::string& error) {
  worker_.publish([&](Shared& shared) {
    shared.complaint = error + "; the checkpoint will be retried, and the log will grow until it succeeds";
    // Requests for a copy of the state fail now; they must not wait for free space.
    if (const auto snapshot = std::exchange(shared.wanted_snapshot, std::nullopt)) {
      shared.saved.emplace();
      shared.saved->ticket = snapshot->second;
      shared.saved->failure = error;
    }
    if (std::exchange(shared.wanted_transfer_copy, std::nullopt))
      shared.made = SnapshotMade{std::nullopt, error};
  });
}

void CheckpointWriter::make_transfer_copy(std::string path) {
  worker_.submit([&](Shared& shared) {
    PATRONUS_ASSERT(!shared.wanted_transfer_copy && !shared.made, "one snapshot at a time");
    shared.wanted_transfer_copy = std::move(path);
  });
}

std::optional<SnapshotMade> CheckpointWriter::take_transfer_copy() { return worker_.take(&Shared::made); }

void CheckpointWriter::note_damage(const Error& error) {
  if (error.kind != ErrorKind::kCorrupt) return;
  worker_.locked([&](Shared& shared) { shared.damage = error.message; });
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
  Result<Snapshot> made =
      write_transfer_copy(checkpoint_store_, path, [this] { return worker_.is_stopping().load(); });
  checkpoint_store_.release_memory();
  SnapshotMade result;
  if (!made.ok()) {
    note_damage(made.error());
    result.failure = made.message();
  } else {
    result.snapshot = *made;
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
  Result<SnapshotInfo> saved =
      save_snapshot(checkpoint_store_, directory, [this] { return worker_.is_stopping().load(); });
  checkpoint_store_.release_memory();
  SnapshotAnswer answer;
  answer.ticket = ticket;
  if (!saved.ok()) {
    note_damage(saved.error());
    answer.failure = saved.message();
  } else {
    answer.found = {*saved};
  }
  worker_.publish([&](Shared& shared) { shared.saved = std::move(answer); });
}

void CheckpointWriter::finish(Done&& done) {
  worker_.publish([&](Shared& shared) { shared.done = std::move(done); });
}

}  // namespace patronus
