// Hashes passwords on separate threads, so that the event loop never waits. The number of jobs is limited,
// and passwords are wiped when they are no longer needed.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>

#include "io/base/worker.h"
#include "io/protocols/auth/passwords/password_job.h"
#include "io/protocols/auth/passwords/password_queue.h"

namespace patronus::auth {

class PasswordWorkers {
 public:
  // `notify` is called on a worker's thread when a result is ready for take_done(); it must not block.
  // Several results may be ready after one call. `threads` is 1 to limits::kPasswordWorkersMax; each uses 19
  // MiB while it works.
  PasswordWorkers(size_t threads, std::function<void()> notify);
  // Finishes the running jobs and drops the others. `notify` is not called after that.
  ~PasswordWorkers() = default;
  PasswordWorkers(const PasswordWorkers&) = delete;
  PasswordWorkers& operator=(const PasswordWorkers&) = delete;

  // Accepts a job. At most limits::kPasswordJobsMax jobs are queued, running, or done and not taken. Beyond
  // that the job that would run last is dropped (password_queue.h): if it is the new one, this returns false;
  // otherwise the dropped job's result is kBusy. The job's password is wiped in any case.
  [[nodiscard]] bool submit(PasswordJob&& job);

  // The next result, in the order of completion; nullopt if there is none.
  [[nodiscard]] std::optional<PasswordDone> take_done();

 private:
  struct Shared {
    PasswordQueue queue;
    std::deque<PasswordDone> done;
    size_t held = 0;  // accepted jobs whose results have not been taken
  };

  void run();

  Worker<Shared> worker_;
};

}  // namespace patronus::auth
