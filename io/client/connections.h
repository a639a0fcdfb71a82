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

// Thread-safe.
class Client::Connections {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  struct Response {
    client::HttpReply reply;
    bool maybe_applied = false;  // this or an earlier attempt may have taken effect
  };

  // Throws Error if the options are wrong.
  explicit Connections(Options options);
  ~Connections();

  const std::string& name_space() const { return options_.name_space; }
  // The router must not outlive this object. `timeout` applies to each attempt.
  [[nodiscard]] std::unique_ptr<client::Router> new_router(Duration timeout);
  // Sends the request, and retries after temporary failures until the deadline. The request must be safe to
  // repeat.
  [[nodiscard]] Response ask(client::Question request, Deadline deadline);
  // Like ask(), but throws Error unless the response is a success or has the error code `expected`.
  [[nodiscard]] client::HttpReply call(const client::Question& request, Deadline deadline,
                                       std::string_view expected = {});
  [[nodiscard]] static Error error_of(const client::HttpReply& reply, bool maybe_applied = false);

 private:
  class TokenRouter;

  Options options_;
  std::mutex mutex_;  // guards the next two members
  std::vector<std::string> members_;
  std::vector<std::unique_ptr<TokenRouter>> idle_;
};

namespace client {

// A node that takes longer may be frozen. Each further round of attempts waits twice as long.
inline constexpr std::chrono::seconds kFirstAttemptTimeout{2};

// True if the token is safe to put into an HTTP header: printable ASCII without spaces, and not empty.
[[nodiscard]] bool is_plain_token(std::string_view token);

}  // namespace client
}  // namespace patronus
