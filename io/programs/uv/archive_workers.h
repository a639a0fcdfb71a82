// Runs the jobs of a node's backup archives. A lane is a queue of jobs with its own thread, which keeps its
// connection to the backup target open.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "io/storage/archive/tasks.h"
#include "io/storage/checkpoint/checkpoint_writer.h"

namespace patronus::uv {

class ArchiveWorkers {
 public:
  // `directory` is the node's data directory. `notify` is called on any thread when a result is ready; it
  // must not block.
  ArchiveWorkers(std::string directory, CheckpointWriter& checkpoints, std::function<void()> notify);
  // Cancels all jobs.
  ~ArchiveWorkers();
  ArchiveWorkers(const ArchiveWorkers&) = delete;
  ArchiveWorkers& operator=(const ArchiveWorkers&) = delete;

  void submit(archive::Job&& job);
  // Drops the lane's queued jobs and stops its running job, whose result may still arrive.
  void cancel(uint32_t lane);
  [[nodiscard]] std::optional<archive::JobResult> take_result();
  // Sets the memory limit of all replays together. Returns how many bytes they have reserved.
  uint64_t offer_memory(uint64_t bytes_max);

 private:
  class Lane;
  class NodeMachine;

  void publish(archive::JobResult&& result);
  // Changes a job's memory reservation `claim` to `bytes`. Returns false and changes nothing if that would
  // exceed the limit.
  [[nodiscard]] bool claim_memory(uint64_t& claim, uint64_t bytes);

  const std::string directory_;
  CheckpointWriter& checkpoints_;
  const std::function<void()> notify_;
  std::mutex mutex_;
  std::deque<archive::JobResult> results_;
  uint64_t claimed_ = 0;
  uint64_t claimed_max_ = 0;
  std::map<uint32_t, std::unique_ptr<Lane>> lanes_;  // last, since their threads use the other members
};

}  // namespace patronus::uv
