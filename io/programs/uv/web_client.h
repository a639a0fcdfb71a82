// Sends a node's requests to other servers with libcurl, on threads of its own.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <optional>

#include "io/base/web_request.h"
#include "io/base/worker.h"

namespace patronus::uv {

class WebClient {
 public:
  // `notify` is called on one of the threads when there is an answer.
  WebClient(std::function<void()> notify, size_t threads);

  // Returns false if too many requests are waiting. Otherwise take_answer() later returns a result, even
  // after a failure. Time in the queue counts toward the request's timeout.
  [[nodiscard]] bool submit(WebRequest&& request);
  [[nodiscard]] std::optional<WebAnswer> take_answer();

 private:
  struct Job {
    WebRequest request;
    std::chrono::steady_clock::time_point deadline;
  };
  struct Shared {
    std::deque<Job> jobs;
    std::deque<WebAnswer> answers;
  };

  void run();
  [[nodiscard]] WebAnswer perform(const Job& job) const;

  bool has_library_;
  Worker<Shared> worker_;
};

}  // namespace patronus::uv
