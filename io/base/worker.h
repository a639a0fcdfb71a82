// Threads that do what would block the event loop: write files, hash passwords.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

namespace patronus {

// Removes and returns the first item; nullopt if there is none.
template <typename T>
[[nodiscard]] std::optional<T> take_front(std::deque<T>& queue) {
  if (queue.empty()) return std::nullopt;
  std::optional<T> first(std::in_place, std::move(queue.front()));
  queue.pop_front();
  return first;
}

// `Shared` has what the threads exchange with the owner: submitted jobs and results. Both sides access it
// through this class only, which locks it. Make the Worker the owner's last member, since its threads use the
// others.
template <typename Shared>
class Worker {
 public:
  using Clock = std::chrono::steady_clock;

  // Each thread calls `run` once. It must return soon after the owner's destructor has begun, as wait() and
  // is_stopping() tell. `notify` tells the owner that a result is ready; it must not block.
  Worker(std::function<void()> notify, const std::function<void()>& run, size_t threads = 1)
      : notify_(std::move(notify)) {
    threads_.reserve(threads);
    for (size_t i = 0; i < threads; ++i) threads_.emplace_back(run);
  }
  ~Worker() {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
    }
    wakeup_.notify_all();
    for (std::thread& thread : threads_) thread.join();
  }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Calls `use` with the locked data and returns its result.
  template <typename Use>
  auto locked(const Use& use) {
    const std::lock_guard lock(mutex_);
    return use(shared_);
  }
  template <typename Use>
  auto locked(const Use& use) const {
    const std::lock_guard lock(mutex_);
    return use(shared_);
  }
  template <typename T>
  [[nodiscard]] std::optional<T> take(std::optional<T> Shared::* value) {
    return locked([&](Shared& shared) { return std::exchange(shared.*value, std::nullopt); });
  }
  template <typename T>
  [[nodiscard]] std::optional<T> take(std::deque<T> Shared::* queue) {
    return locked([&](Shared& shared) { return take_front(shared.*queue); });
  }

  // For the owner: changes the data and wakes a thread.
  template <typename Change>
  void submit(const Change& change) {
    locked(change);
    wakeup_.notify_one();
  }

  // For the threads: changes the data and tells the owner. notify() is for results that are there already.
  template <typename Change>
  void publish(const Change& change) {
    locked(change);
    notify_();
  }
  void notify() const { notify_(); }

  // For the threads: waits until `ready(shared)`. Returns false if the threads must stop.
  template <typename Ready>
  bool wait(const Ready& ready) {
    std::unique_lock lock(mutex_);
    wakeup_.wait(lock, [&] { return stopping_ || ready(std::as_const(shared_)); });
    return !stopping_;
  }
  // The same, at most until this time.
  template <typename Ready>
  bool wait_until(Clock::time_point time, const Ready& ready) {
    std::unique_lock lock(mutex_);
    wakeup_.wait_until(lock, time, [&] { return stopping_ || ready(std::as_const(shared_)); });
    return !stopping_;
  }
  [[nodiscard]] const std::atomic<bool>& is_stopping() const { return stopping_; }

 private:
  const std::function<void()> notify_;
  mutable std::mutex mutex_;
  std::condition_variable wakeup_;
  Shared shared_;
  std::atomic<bool> stopping_ = false;
  std::vector<std::thread> threads_;  // last, since they use the other members
};

}  // namespace patronus
