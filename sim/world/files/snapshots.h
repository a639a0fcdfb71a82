// The snapshot files of a simulated machine, which production's SnapshotWorker reads and writes
// (sim/world/files/files.h): those for and from other nodes, and those that the node keeps for operators.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "io/storage/transfer/snapshot_worker.h"
#include "sim/world/files/bell.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class SnapshotFiles {
 public:
  struct Kept {
    SnapshotInfo info;
    std::string bytes;
  };

  SnapshotFiles(std::string directory, Track& tape) : directory_(std::move(directory)), tape_(tape) {}

  void start();
  void stop() { worker_.reset(); }
  // The machine has got a new disk.
  void forget() { kept_.clear(); }

  // This snapshot was written for other nodes.
  void made(const Snapshot& snapshot) { worker_->made(snapshot); }
  // Another node wants a part, and gets these bytes.
  void read(const SendPart& wanted, const std::string& expected);
  // A part came from another node. If the disk is full, it isn't kept.
  void keep(const SnapshotPart& part, bool is_full);
  // All parts are there.
  void arrive(const Snapshot& snapshot, const std::string& bytes);

  // The node has kept this snapshot for operators.
  void saved(const SnapshotInfo& info, const std::string& bytes);
  // The latest first.
  const std::deque<Kept>& kept() const { return kept_; }
  // An operator brings it to another node, with interruptions (uploads.cpp).
  void upload(const Kept& one);

 private:
  SnapshotWorker::Done next(SnapshotWorker& from, const char* what) {
    return bell_.wait_for(what, [&] { return from.take_done(); });
  }
  template <typename Result>
  Result next(SnapshotWorker& from, const char* what);
  SnapshotAnswer ask(SnapshotWorker& worker, const std::string& directory, SnapshotQuery&& query);
  void check_list();
  void check_parts(const Kept& one);
  void read_through(const Kept& one, SnapshotTask task);
  void ask_too_much();
  class Upload;

  const std::string directory_;
  Track& tape_;
  Bell bell_;
  std::deque<Kept> kept_;
  int64_t saved_ = 0;
  std::unique_ptr<SnapshotWorker> worker_;  // last, since it rings the bell
};

template <typename Result>
Result SnapshotFiles::next(SnapshotWorker& from, const char* what) {
  SnapshotWorker::Done done = next(from, what);
  auto* result = std::get_if<Result>(&done);
  if (result == nullptr) throw Violation("files", std::string("another result than ") + what);
  return std::move(*result);
}

}  // namespace patronus::sim
