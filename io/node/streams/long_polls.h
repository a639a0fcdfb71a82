// Parked long-poll requests, at most one for each subject (a string that names what is polled). Unlike an
// api::Pause, a parked request costs nothing when entries are applied or other requests resume, so there may
// be thousands.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/base/time.h"

namespace patronus {

class LongPolls {
 public:
  [[nodiscard]] size_t size() const { return polls_.size(); }
  // The subject must have no request.
  void add(const std::string& subject, uint64_t request, Instant until) {
    polls_.emplace(subject, Poll{request, until});
    due_.emplace(until, subject);
  }
  // Removes the subject's request and returns it; nullopt if it has none.
  std::optional<uint64_t> take(const std::string& subject) {
    const auto poll = polls_.extract(subject);
    if (poll.empty()) return std::nullopt;
    due_.erase({poll.mapped().due, subject});
    return poll.mapped().request;
  }
  // Removes and returns the request that has been due longest; nullopt if none is due.
  [[nodiscard]] std::optional<uint64_t> take_due(Instant now) {
    if (due_.empty() || due_.begin()->first > now) return std::nullopt;
    return take(std::string(due_.begin()->second));
  }

  // Makes the subject's request due, if it has one.
  void wake(const std::string& subject, Instant now) {
    const auto at = polls_.find(subject);
    if (at == polls_.end() || at->second.due <= now) return;
    due_.erase({std::exchange(at->second.due, now), subject});
    due_.emplace(now, subject);
  }
  void wake_all(Instant now) {
    for (const auto& poll : polls_) wake(poll.first, now);
  }
  [[nodiscard]] Instant deadline() const { return due_.empty() ? Instant::never() : due_.begin()->first; }

 private:
  struct Poll {
    uint64_t request = 0;
    Instant due;
  };

  std::map<std::string, Poll, std::less<>> polls_;
  std::set<std::pair<Instant, std::string>> due_;
};

}  // namespace patronus
