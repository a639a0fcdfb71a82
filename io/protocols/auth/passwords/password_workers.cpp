#include "io/protocols/auth/passwords/password_workers.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "io/base/unicode.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/passwords/password.h"
#include "io/protocols/auth/secret.h"

namespace patronus::auth {
namespace {

// Keyboards produce accents composed or decomposed, and a stored hash may be of either form. The number of
// attempts depends only on what was typed, so the time tells nothing about the user.
PasswordOutcome verify_any_form(const PasswordJob& job) {
  std::array forms{composed(job.password), job.password, decomposed(job.password)};
  PasswordOutcome outcome = PasswordOutcome::kDiffers;
  for (auto form = forms.begin(); form != forms.end() && outcome == PasswordOutcome::kDiffers; ++form) {
    if (std::find(forms.begin(), form, *form) == form) outcome = verify_password(*form, job.stored);
  }
  for (std::string& form : forms) wipe(form);
  return outcome;
}

std::optional<std::string> hash_composed(const std::string& password) {
  std::string form = composed(password);
  std::optional<std::string> hash = hash_password(form);
  wipe(form);
  return hash;
}

PasswordDone execute(const PasswordJob& job) {
  PasswordDone done{job.id, PasswordOutcome::kFailed, {}};
  if (job.task == PasswordTask::kVerify) {
    done.outcome = verify_any_form(job);
  } else if (std::optional<std::string> hash = hash_composed(job.password)) {
    done.outcome = PasswordOutcome::kDone;
    done.hash = *std::move(hash);
  }
  return done;
}

}  // namespace

PasswordWorkers::PasswordWorkers(size_t threads, std::function<void()> notify)
    : worker_(std::move(notify), [this] { run(); }, threads) {
  PATRONUS_ASSERT(threads >= 1 && threads <= limits::kPasswordWorkersMax, "a bounded number of workers");
}

bool PasswordWorkers::submit(PasswordJob&& job) {
  const uint64_t id = job.id;
  std::optional<uint64_t> dropped;
  worker_.submit([&](Shared& shared) {
    const bool is_full = shared.held >= limits::kPasswordJobsMax;
    dropped = shared.queue.push(std::move(job), is_full);
    if (dropped == id) return;
    if (dropped) shared.done.push_back({*dropped, PasswordOutcome::kBusy, {}});
    ++shared.held;
  });
  if (dropped == id) return false;
  if (dropped) worker_.notify();
  return true;
}

std::optional<PasswordDone> PasswordWorkers::take_done() {
  return worker_.locked([](Shared& shared) -> std::optional<PasswordDone> {
    if (shared.done.empty()) return std::nullopt;
    --shared.held;
    PasswordDone done = std::move(shared.done.front());
    shared.done.pop_front();
    return done;
  });
}

void PasswordWorkers::run() {
  const auto has_job = [](const Shared& shared) { return !shared.queue.empty(); };
  PasswordJob job;
  // Another thread may take the job, or none may come in time.
  const auto take_job = [&] {
    const auto until = std::chrono::steady_clock::now() + limits::kPasswordMemoryKept;
    return worker_.wait_until(until, has_job) &&
           worker_.locked([&](Shared& shared) { return shared.queue.pop(job); });
  };
  while (worker_.wait(has_job)) {
    while (take_job()) {
      PasswordDone done = execute(job);
      wipe(job.password);
      worker_.publish([&](Shared& shared) { shared.done.push_back(std::move(done)); });
    }
    release_password_memory();
  }
}

}  // namespace patronus::auth
