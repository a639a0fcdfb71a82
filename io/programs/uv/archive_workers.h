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
#include "io/storage/checkpoint_writer.h"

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

 private:
  class Lane;
  class NodeMachine;

  void publish(archive::JobResult&& result);

  const std::string directory_;
  CheckpointWriter& checkpoints_;
  const std::function<void()> notify_;
  std::mutex mutex_;
  std::deque<archive::JobResult> results_;
  std::map<uint32_t, std::unique_ptr<Lane>> lanes_;  // last, since their threads use the other members
};

}  // namespace patronus::uv
