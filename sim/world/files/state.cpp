#include "sim/world/files/state.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iterator>
#include <optional>
#include <utility>
#include <variant>

#include "io/storage/load_state.h"
#include "io/storage/snapshot_files.h"
#include "io/storage/transfer_files.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/content.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

constexpr std::chrono::microseconds kFullDiskRetry{200};

// A copy gets its name once it is complete.
std::string unfinished_copy(const std::string& directory) { return transfer_paths(directory).made + ".new"; }
std::string unfinished_snapshot(const std::string& directory) {
  return snapshots_place(directory) + "/unfinished.new";
}

}  // namespace

StateFile::StateFile(std::string directory, State state, Track& tape)
    : directory_(std::move(directory)), state_(std::move(state)), tape_(tape) {
  std::filesystem::create_directories(snapshots_place(directory_));
  write_checkpoint(checkpoint_path(directory_), state_);
  open();
}

void StateFile::open() {
  const std::string path = checkpoint_path(directory_);
  std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(path, kMapBytes);
  if (const auto* error = std::get_if<CheckpointError>(&opened)) throw Violation("files", error->text);
  writer_ = std::make_unique<CheckpointWriter>(path, kMapBytes, std::move(std::get<CheckpointStore>(opened)),
                                               state_.incarnation, kFullDiskRetry, bell_.rope());
}

void StateFile::damage() {
  writer_.reset();
  State damaged = state_;
  const uint32_t lost = tape_.choose(static_cast<uint32_t>(damaged.rows.size()));
  damaged.rows.erase(std::next(damaged.rows.begin(), lost));
  write_checkpoint(checkpoint_path(directory_), damaged);
  open();
}

// Keys are the only rows on which no others depend.
void StateFile::hide_or_show_a_key(std::vector<Row>& rows) {
  if (!hidden_.empty() && tape_.chance(500)) {
    const auto at = std::next(hidden_.begin(), tape_.choose(static_cast<uint32_t>(hidden_.size())));
    rows.push_back({at->first, RowValue{at->second, {}}});
    state_.rows.insert(hidden_.extract(at));
    return;
  }
  std::vector<std::string> keys;
  for (const auto& [key, value] : state_.rows) {
    if (static_cast<RowKind>(key.front()) == RowKind::kKey) keys.push_back(key);
  }
  if (keys.empty()) return;
  const std::string& key = keys[tape_.choose(static_cast<uint32_t>(keys.size()))];
  rows.push_back({key, std::nullopt});
  hidden_.insert(state_.rows.extract(key));
}

void StateFile::change(Index index, bool is_anew) {
  std::vector<Row> rows;
  for (uint32_t left = 1 + tape_.choose(4); left > 0; --left) hide_or_show_a_key(rows);
  state_.end.base.index = index;
  state_.end.state_hash = hash_of_state(state_.end.base, state_.rows);
  if (is_anew) {
    rows.clear();
    for (const auto& [key, value] : state_.rows) rows.push_back({key, RowValue{value, {}}});
  }
  submit(std::move(rows), is_anew);
}

void StateFile::submit(std::vector<Row>&& rows, bool is_anew) {
  // A store that replaces a damaged one is written to another file.
  std::optional<NoRoom> no_room;
  if (tape_.chance(300)) no_room.emplace(is_anew ? directory_ + "/image.new" : checkpoint_path(directory_));
  const size_t each = 1 + rows.size() / (1 + tape_.choose(3));
  for (size_t from = 0; from <= rows.size(); from += each) {
    const bool is_last = from + each > rows.size();
    Checkpoint piece;
    for (size_t i = from; i < std::min(rows.size(), from + each); ++i) piece.rows.push_back(rows[i]);
    piece.all = is_anew && from == 0;
    if (is_last) piece.end = state_.end;
    writer_->submit(std::move(piece));
    if (is_last && no_room) {
      (void)bell_.wait_for("a complaint about a full disk", [this] { return writer_->take_complaint(); });
      // Requests for a copy fail at once meanwhile.
      if (make_copy().snapshot || make_snapshot().failure.empty())
        throw Violation("files", "the state is copied before its checkpoint is done");
      no_room.reset();
    }
    const CheckpointWriter::Done done =
        bell_.wait_for("the end of a checkpoint", [this] { return writer_->take_done(); });
    if (!done.error.empty()) throw Violation("files", done.error);
  }
  (void)writer_->take_complaint();  // it may have complained several times
  if (writer_->pieces_kept() != 0) throw Violation("files", "a checkpoint takes memory after it is complete");
}

SnapshotMade StateFile::make_copy() {
  writer_->make_transfer_copy(transfer_paths(directory_).made);
  return bell_.wait_for("the end of a copy of the state", [this] { return writer_->take_transfer_copy(); });
}

SnapshotAnswer StateFile::make_snapshot() {
  const uint64_t ticket = ++tickets_;
  writer_->make_snapshot(directory_, ticket);
  SnapshotAnswer answer =
      bell_.wait_for("the end of a snapshot", [this] { return writer_->take_snapshot(); });
  if (answer.ticket != ticket) throw Violation("files", "a snapshot has another ticket than was asked for");
  return answer;
}

Snapshot StateFile::copy_for_nodes() {
  const SnapshotMade made = make_copy();
  const auto [snapshot, bytes] = as_snapshot(state_);
  if (made.snapshot != snapshot || !made.failure.empty() || writer_->take_damage() ||
      bytes_in(transfer_paths(directory_).made) != bytes)
    throw Violation("files", "the state is copied with another content: " + made.failure);
  return snapshot;
}

SnapshotInfo StateFile::copy_for_operators() {
  const SnapshotAnswer answer = make_snapshot();
  const auto [snapshot, bytes] = as_snapshot(state_);
  const std::string id = snapshot_id(snapshot);
  const bool is_right = answer.found.size() == 1 && answer.found.front().id == id &&
                        answer.found.front().index == snapshot.index &&
                        answer.found.front().bytes == bytes.size();
  if (!is_right || bytes_in(snapshot_path(directory_, id)) != bytes)
    throw Violation("files", "the snapshot " + id + " is another one: " + answer.failure);
  return answer.found.front();
}

void StateFile::expect_no_copy(bool is_damaged) {
  std::optional<NoRoom> no_room;
  std::optional<NoRoom> no_room_either;
  if (!is_damaged) {
    no_room.emplace(unfinished_copy(directory_));
    no_room_either.emplace(unfinished_snapshot(directory_));
  }
  const std::string why = is_damaged ? "damaged" : "without room for a copy";
  const SnapshotMade made = make_copy();
  if (made.snapshot || made.failure.empty()) throw Violation("files", "a state is copied that is " + why);
  if (writer_->take_damage().has_value() != is_damaged)
    throw Violation("files", "a state is taken for damaged or not that is " + why);
  const SnapshotAnswer answer = make_snapshot();
  if (!answer.found.empty() || answer.failure.empty() || writer_->take_damage().has_value() != is_damaged)
    throw Violation("files", "there is a snapshot of a state that is " + why);
  for (const std::string& path : {unfinished_copy(directory_), unfinished_snapshot(directory_)}) {
    if (std::filesystem::exists(path)) throw Violation("files", path + " is left of a copy that failed");
  }
}

}  // namespace patronus::sim
