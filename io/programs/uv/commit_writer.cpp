#include "io/programs/uv/commit_writer.h"

#include <cstdint>
#include <utility>

#include "core/base/time.h"
#include "io/programs/uv/limits.h"
#include "io/storage/log/commit_note.h"

namespace patronus::uv {

struct CommitWriter::Job {
  std::string directory;
  Incarnation incarnation;
  EntryId entry;
  std::shared_ptr<Job> running;  // keeps the job alive while the pool has it
  uv_work_t request{};
};

CommitWriter::CommitWriter(uv_loop_t* loop, std::string directory, Incarnation incarnation)
    : loop_(loop), job_(std::make_shared<Job>()), pause_(loop, [this] { write(); }) {
  job_->directory = std::move(directory);
  job_->incarnation = incarnation;
  job_->request.data = job_.get();
}

void CommitWriter::note(const EntryId& entry) {
  next_ = entry;
  if (!pauses_) write();
}

void CommitWriter::write() {
  pauses_ = next_.has_value();
  if (!next_) return;
  pause_.start(static_cast<uint64_t>(in_ms(limits::kCommitNoteInterval)));
  if (job_->running) return;
  job_->running = job_;
  job_->entry = *next_;
  next_.reset();
  uv_queue_work(
      loop_, &job_->request,
      [](uv_work_t* work) {
        const auto& job = *static_cast<Job*>(work->data);
        // The log's writer reports a disk that is full or fails.
        (void)write_commit_note(job.directory, job.incarnation, job.entry);
      },
      [](uv_work_t* work, int) {
        const std::shared_ptr<Job> done = std::move(static_cast<Job*>(work->data)->running);
      });
}

}  // namespace patronus::uv
