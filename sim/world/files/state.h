// A checkpoint store that production's CheckpointWriter writes, for trials: they change the state and have it
// copied, on a disk that is sometimes full or damaged.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/storage/checkpoint_writer.h"
#include "sim/world/disk.h"
#include "sim/world/files/bell.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class StateFile {
 public:
  using State = Disk::CheckpointStore;

  StateFile(std::string directory, State state, Track& tape);
  const State& state() const { return state_; }

  // The state of a later entry. `is_anew`: all rows are written, as after damage.
  void change(Index index, bool is_anew);
  // Loses a row without any notice.
  void damage();

  // A copy for other nodes must have the state, and one for operators too.
  Snapshot copy_for_nodes();
  SnapshotInfo copy_for_operators();
  // No copy can be made, and nothing is left of it. The reason is the store itself, or only the disk.
  void expect_no_copy(bool is_damaged);

 private:
  void open();
  void hide_or_show_a_key(std::vector<Row>& rows);
  void submit(std::vector<Row>&& rows, bool is_anew);
  SnapshotMade make_copy();
  SnapshotAnswer make_snapshot();

  const std::string directory_;
  State state_;
  Track& tape_;
  std::map<std::string, std::string> hidden_;
  uint64_t tickets_ = 0;
  Bell bell_;
  std::unique_ptr<CheckpointWriter> writer_;  // last, since it rings the bell
};

}  // namespace patronus::sim
