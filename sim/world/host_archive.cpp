// A simulated machine runs the jobs of its node's archiver at the world's target.
#include <memory>
#include <utility>

#include "core/base/result.h"
#include "sim/world/archive_target.h"
#include "sim/world/host.h"
#include "sim/world/violation.h"

namespace patronus::sim {

class Host::ArchiveMachine final : public archive::Machine {
 public:
  explicit ArchiveMachine(Host& host) : host_(host) {}

  Result<archive::BaseSource> copy_state() override {
    auto copy = TRY(host_.encoded_checkpoint());
    return archive::BaseSource{
        copy.first, [all = std::move(copy.second)](uint64_t offset, size_t count, std::string& bytes) {
          bytes.assign(all, offset, count);
          return Result<>();
        }};
  }

  Result<> write_snapshot(std::string_view bytes) override {
    written_ += bytes;
    return {};
  }

  Result<> keep_snapshot(const Snapshot& snapshot) override {
    const std::string id = snapshot_id(snapshot);
    host_.snapshots_[id] = {{id, snapshot.index, snapshot.bytes, host_.clock().wall}, written_};
    return {};
  }

  archive::ReplayHooks replay_hooks() override {
    return {.prepare = [this](Store& store) { store.set_response_limits(host_.profile_.responses); }};
  }

 private:
  Host& host_;
  std::string written_;
};

void Host::run_archive_job(archive::Job&& job) {
  if (job.cluster != node().raft().hard_state().cluster_id)
    throw Violation("archive", name_ + " works in the archive of another cluster, " + job.cluster.hex());
  events_.after(kTurn, [this, process = process_, moved = std::move(job)] {
    const auto lives = [this, process] { return process == process_; };
    if (!lives()) return;
    ArchiveMachine machine(*this);
    ArchiveTarget::Finished finished = archive_->run(id_, moved, machine, lives);
    events_.at(finished.at, [this, process, result = std::move(finished.result)] {
      run(process, [result](Driver& driver) { driver.archive_job_done(archive::JobResult(result)); });
    });
  });
}

}  // namespace patronus::sim
