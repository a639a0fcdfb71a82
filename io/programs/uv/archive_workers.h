// Runs the jobs of a node's archives, on a thread for each lane. A thread keeps its connection to the target.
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
  // The lane's present jobs end soon. Their results may still come.
  void cancel(uint32_t lane);
  [[nodiscard]] std::optional<archive::JobResult> take_result();
  // All replays together may claim so much memory. Returns what they have claimed.
  uint64_t offer_memory(uint64_t bytes_max);

 private:
  class Lane;
  class NodeMachine;

  void publish(archive::JobResult&& result);
  // Changes a job's claim. False, and nothing changes, if there is too little memory.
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
