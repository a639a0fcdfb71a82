// Reads and writes snapshot files on its own thread, in the order of the requests: parts for other nodes,
// parts received from them, and the snapshots that the node keeps. It also reads entries of the log back.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <variant>

#include "core/base/result.h"
#include "core/node/effect.h"
#include "core/node/event.h"
#include "core/wal/extents.h"
#include "io/base/worker.h"
#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/file.h"
#include "io/storage/snapshot/snapshot_file.h"
#include "io/storage/snapshot/snapshot_reading.h"
#include "io/storage/transfer/snapshot_intake.h"

namespace patronus {

class SnapshotWorker {
 public:
  struct Read {
    SendPart wanted;
    std::string bytes;  // empty if this node doesn't have it
  };
  struct Arrived {
    std::string failure;  // empty if the snapshot is durable under its final name
  };
  using Done = std::variant<Read, PartWritten, Arrived, SnapshotAnswer, LogRead>;

  // `notify` is called on the worker's thread when a result is ready; it must not block. One call may stand
  // for several results.
  SnapshotWorker(TransferPaths paths, std::function<void()> notify);
  // Drops all requests that haven't started. `notify` isn't called after this.
  ~SnapshotWorker() = default;
  SnapshotWorker(const SnapshotWorker&) = delete;
  SnapshotWorker& operator=(const SnapshotWorker&) = delete;

  // Tells the worker that this snapshot was written to `paths.made`.
  void made(const Snapshot& snapshot);
  // Dropped if limits::kSnapshotJobsMax requests are queued; the other node asks again.
  void read(SendPart&& wanted);
  void keep(SnapshotPart&& part);
  void read_log(std::string directory, Incarnation incarnation, const wal::Extent& extent);
  // Runs a query on the snapshots of the data directory. False if too many queries wait.
  [[nodiscard]] bool query(std::string directory, SnapshotQuery&& query);
  // Call this when all parts are written. Makes the file durable and renames it, so that the next start
  // installs it.
  void arrive(const Snapshot& snapshot);

  [[nodiscard]] std::optional<Done> take_done();

 private:
  struct Made {
    Snapshot snapshot;
  };
  struct Arrive {
    Snapshot snapshot;
  };
  struct Query {
    std::string directory;
    SnapshotQuery query;
  };
  struct Entries {
    std::string directory;
    Incarnation incarnation;
    wal::Extent extent;
  };
  using Job = std::variant<Made, SendPart, SnapshotPart, Arrive, Query, Entries>;
  struct Shared {
    std::deque<Job> queue;
    std::deque<Done> done;
    size_t queries = 0;  // queued, or answered and not taken yet
  };

  void submit(Job&& job, bool may_drop);
  void run();
  std::optional<Done> execute(const Made& made);
  std::optional<Done> execute(const SendPart& wanted);
  std::optional<Done> execute(const SnapshotPart& part);
  std::optional<Done> execute(const Arrive& arrive);
  std::optional<Done> execute(const Query& query);
  static std::optional<Done> execute(const Entries& wanted);
  void read_on(const Query& query, SnapshotAnswer& answer);
  Result<> keep_now(const SnapshotPart& part);
  Result<> arrive_now(const Snapshot& snapshot);

  const TransferPaths paths_;

  // Used only by the worker's thread.
  std::optional<Snapshot> made_;
  File made_file_;
  std::optional<Snapshot> incoming_;
  File incoming_file_;
  size_t unsynced_ = 0;
  SnapshotReading reading_;
  File reading_file_;
  SnapshotIntake intake_;

  Worker<Shared> worker_;  // last, since its thread uses all other members
};

}  // namespace patronus
