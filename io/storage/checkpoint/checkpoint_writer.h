// Writes checkpoints to the checkpoint store on its own thread, piece by piece. If the disk is full, it
// retries until the piece is written, or gives a checkpoint of all rows up; the log isn't compacted until
// then. Any other error is final. Between pieces and checkpoints it folds the store's runs.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/node/effect.h"
#include "core/node/event.h"
#include "io/base/worker.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus {

class CheckpointWriter {
 public:
  struct Done {
    std::string error;     // final; empty on success
    bool is_lost = false;  // as in CheckpointTaken
  };

  // `notify` is called on the writer's thread when a result is ready; it must not block. `retry` is the pause
  // before the next attempt on a full disk.
  CheckpointWriter(std::string path, size_t map_bytes, CheckpointStore&& checkpoint_store,
                   Incarnation incarnation, Duration retry, std::function<void()> notify);
  // Aborts an incomplete checkpoint; the checkpoint store then keeps the previous one.
  ~CheckpointWriter() = default;
  CheckpointWriter(const CheckpointWriter&) = delete;
  CheckpointWriter& operator=(const CheckpointWriter&) = delete;

  // Writes a piece, after this delay. Submit the next one only after take_done() has returned a result.
  void submit(Checkpoint&& piece, Duration delay = {});
  // The result of the submitted piece; nullopt while it is being written. An error can come at any time.
  [[nodiscard]] std::optional<Done> take_done();
  // Writes the content of the checkpoint store to a snapshot file at `path`, for other nodes to fetch. A
  // submitted piece is written first. Only one such copy may be in progress.
  void make_transfer_copy(std::string path);
  [[nodiscard]] std::optional<SnapshotMade> take_transfer_copy();
  // The same for a snapshot file that the data directory keeps (snapshot_files.h). The answer contains
  // `ticket`. Only one may be in progress.
  void make_snapshot(std::string directory, uint64_t ticket);
  [[nodiscard]] std::optional<SnapshotAnswer> take_snapshot();
  // The same for any thread, and any number at a time. `done` is called on the writer's thread, unless that
  // stops first.
  void copy(std::string path, std::function<void(const SnapshotMade&)> done);
  // The reason if a copy or a fold has shown that the checkpoint store is damaged.
  [[nodiscard]] std::optional<std::string> take_damage();
  // A line for the operator while the disk is full.
  [[nodiscard]] std::optional<std::string> take_complaint();
  // A line for the operator about a failure that no checkpoint waits for.
  [[nodiscard]] std::optional<std::string> take_warning();

 private:
  struct Shared {
    std::optional<Checkpoint> submitted;
    std::chrono::steady_clock::time_point not_before;  // for the submitted piece
    std::optional<Done> done;
    std::optional<std::string> complaint;
    std::optional<std::string> warning;
    std::optional<std::string> damage;
    std::optional<std::string> wanted_transfer_copy;  // its path
    std::optional<SnapshotMade> made;
    std::optional<std::pair<std::string, uint64_t>> wanted_snapshot;  // its directory and ticket
    std::optional<SnapshotAnswer> saved;
    std::deque<std::function<void()>> copies;
  };

  void run();
  // Waits until this time. False if the writer stops first.
  bool rest_until(std::chrono::steady_clock::time_point time);
  void take(Checkpoint&& piece);
  Result<> write(Checkpoint&& piece);
  Result<> try_again(const std::optional<CheckpointEnd>& end);
  Result<> begin_fresh();
  Result<> take_over();
  void drop_fresh();
  void complain(const std::string& error);
  // One step. Nothing is folded after an error, until the next checkpoint ends.
  Folded fold();
  // Folds as much as the pieces have made necessary.
  void catch_up();
  // Folds a step or rewrites the store, while there is nothing else to do.
  void keep_up();
  void rewrite();
  bool convert_table();
  Result<> copy_to_fresh();
  void finish(Done&& done);
  SnapshotMade make(const std::string& path);
  void note_damage(const Error& error);
  void save(const std::string& directory, uint64_t ticket);

  const std::string path_;
  const size_t map_bytes_;
  const Incarnation incarnation_;
  const Duration retry_;

  // Used only by the writer's thread.
  CheckpointStore checkpoint_store_;
  // Replaces the checkpoint store once its first checkpoint is complete.
  std::optional<CheckpointStore> fresh_;
  bool is_lost_ = false;  // the disk has filled up under `fresh_`, so the remaining pieces are dropped
  bool failed_ = false;
  std::optional<std::chrono::steady_clock::time_point> upkeep_at_;  // nullopt: none is due
  std::chrono::steady_clock::time_point rewrite_from_;              // no rewrite begins earlier
  size_t owed_bytes_ = 0;                                           // to fold before the next piece

  Worker<Shared> worker_;  // last, since its thread uses all other members
};

}  // namespace patronus
