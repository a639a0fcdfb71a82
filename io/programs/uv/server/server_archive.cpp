// The server's part for the archive: jobs for their threads, and their results.
#include <memory>
#include <optional>
#include <utility>

#include "io/programs/uv/server/server.h"

namespace patronus::uv {

// A cluster may have no archive, so the threads start with the first job.
void Server::run_archive_job(archive::Job&& job) {
  const auto take_results = [this] {
    while (std::optional<archive::JobResult> result = archive_->take_result()) {
      driver_->archive_job_done(std::move(*result));
      needs_flush_ = true;
    }
  };
  if (!archive_)
    archive_ = std::make_unique<ArchiveWorkers>(directory_.path, *checkpoint_store_, notifier(take_results));
  (void)offer_memory_to_archive();
  archive_->submit(std::move(job));
}

uint64_t Server::offer_memory_to_archive() {
  const MemoryBudget& budget = driver_->node().memory();
  return archive_ ? archive_->offer_memory(budget.unclaimed() + budget.of(MemoryPool::kVerification)) : 0;
}

void Server::cancel_archive_jobs(uint32_t lane) {
  if (archive_) archive_->cancel(lane);
}

}  // namespace patronus::uv
