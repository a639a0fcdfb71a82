// The tasks that a node runs on a backup target. The event loop chooses a task, and another thread runs it;
// the simulator runs it against a target in memory. A Job is a task with its target and keys. A base is a
// snapshot from which the log is replayed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/result.h"
#include "io/storage/archive/changes.h"
#include "io/storage/archive/coverage.h"
#include "io/storage/archive/inspection.h"
#include "io/storage/archive/merging.h"
#include "io/storage/archive/replay.h"
#include "io/storage/archive/upkeep.h"

namespace patronus::archive {

struct Scan {
  Head known;
  // If set, the scan fails unless the target has this node's database backups. That detects a path that leads
  // to different disks in two containers.
  bool needs_copies = false;
  std::optional<size_t> part_bytes = {};  // if it is set, the parts of the newest base are counted
};
struct Append {
  Segment segment;
};
struct StoreBase {
  bool follows_gap = false;
  size_t part_bytes = limits::kArchivePartBytes;
};
struct Prune {
  Stamp now;
  Duration retention{};
  size_t part_bytes = limits::kArchivePartBytes;
};
struct Inspect {
  size_t part_bytes = limits::kArchivePartBytes;
};
struct SetMarker {
  std::string path;  // marker_path()
};
struct Verify {
  size_t bases_max = SIZE_MAX;
  uint64_t memory_max = UINT64_MAX;
};
// Yields a snapshot that the node keeps.
struct Replay {
  Point point;
};
// Writes, lists, reads and removes a small object.
struct Probe {
  uint64_t number = 0;  // differs each time, for targets that replace no object
};

using Task = std::variant<Scan, Append, StoreBase, Prune, Merge, Inspect, SetMarker, Verify, Replay,
                          ChangeQuery, Probe>;

struct Job {
  uint64_t ticket = 0;
  uint32_t lane = 0;  // jobs of one lane run in turn, and those of different lanes at the same time
  backup::Target target;
  backup::Credentials credentials;
  ClusterId cluster;
  NodeId node;
  KeyRing keys;
  Task task;
};

struct Probed {
  std::string refusal;  // the target's error if it denies removals; otherwise empty
};
// An interim result: the job is still running.
struct Progress {
  std::string text;
};

// The requests that a job has sent to the target. Removals aren't counted, since providers don't charge for
// them.
struct Traffic {
  uint64_t writes = 0;
  uint64_t lists = 0;
  uint64_t reads = 0;
  uint64_t written_bytes = 0;
  std::optional<bool> keeps_versions = {};  // known after a write
  // The size of the appended entries before compression, estimated from a sample.
  std::map<std::string, uint64_t> bytes_by_namespace = {};
};

struct JobResult {
  uint64_t ticket = 0;
  // Append and SetMarker have no value.
  std::variant<std::monostate, Error, Progress, Coverage, BaseName, Pruned, Merged, Inspection, Probed,
               Verification, Replayed, ChangePage>
      value;
  Traffic traffic = {};
};

// What jobs need of the node's machine. It is called on the job's thread.
class Machine {
 public:
  virtual ~Machine() = default;

  // A copy of the state in the last checkpoint.
  virtual Result<BaseSource> copy_state() = 0;
  // write_snapshot() appends bytes to a new snapshot. keep_snapshot() then adds it to the node's stored
  // snapshots.
  virtual Result<> write_snapshot(std::string_view bytes) = 0;
  virtual Result<> keep_snapshot(const Snapshot& snapshot) = 0;
  [[nodiscard]] virtual ReplayHooks replay_hooks() = 0;
  // Announces the objects that will be read next, so that they can be prefetched.
  virtual void expect(std::vector<std::string>) {}  // NOLINT(performance-unnecessary-value-param)
};

[[nodiscard]] JobResult run(const Job& job, backup::Objects& objects, Machine& machine);

}  // namespace patronus::archive
