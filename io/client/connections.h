// What the copies of a Client share: its options, the cluster's members, and routers that no call is using.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "io/client/include/patronus/client.h"
#include "io/client/router.h"

namespace patronus {

// For any number of threads.
class Client::Connections {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  struct Response {
    client::HttpReply reply;
    bool maybe_applied = false;  // by this or an earlier attempt
  };

  // Throws Error if the options are wrong.
  explicit Connections(Options options);
  ~Connections();

  const std::string& name_space() const { return options_.name_space; }
  // It must not outlive this object. `timeout` is for each attempt.
  [[nodiscard]] std::unique_ptr<client::Router> new_router(Duration timeout);
  // Repeats the request, which must be safe to repeat, as long as that may help.
  [[nodiscard]] Response ask(client::Question request, Deadline deadline);
  // Throws Error unless the response is a success, or has this problem's code.
  [[nodiscard]] client::HttpReply call(const client::Question& request, Deadline deadline,
                                       std::string_view expected = {});
  [[nodiscard]] static Error error_of(const client::HttpReply& reply, bool maybe_applied = false);

 private:
  class TokenRouter;

  Options options_;
  std::mutex mutex_;  // for the next two
  std::vector<std::string> members_;
  std::vector<std::unique_ptr<TokenRouter>> idle_;
};

namespace client {

// A node that takes longer may be frozen. Each further round of attempts waits twice as long.
inline constexpr std::chrono::seconds kFirstAttemptTimeout{2};

// False if the token could break out of its header.
[[nodiscard]] bool is_plain_token(std::string_view token);

}  // namespace client
}  // namespace patronus
