// The errors that a node can't resolve by itself. Once one has lasted a few seconds, it is part of the node's
// report, and so a finding on every node. io/contract/findings/failures.h has the codes. Never record an
// error that a client or an unknown peer can cause.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/time.h"

namespace patronus::uv {

class LastingErrors {
 public:
  // The error holds until a call with an empty `message`. `subject` tells apart errors with the same code.
  void set(std::string_view code, std::string_view message, Instant now, std::string_view subject = {});
  // For a failed operation that may never be retried. It counts only if it fails again, and ends with an
  // empty `message`, or a minute after the last failure.
  void note_failure(std::string_view code, std::string_view message, Instant now);
  // A message for each code, as in NodeReport::errors.
  [[nodiscard]] std::map<std::string, std::string> lasting(Instant now) const;

 private:
  struct Entry {
    std::string message;
    Instant first;
    Instant last;
    bool expires = false;

    [[nodiscard]] bool has_expired(Instant now) const;
  };

  void record(std::string_view code, std::string_view subject, std::string_view message, Instant now,
              bool expires);

  std::map<std::pair<std::string, std::string>, Entry> entries_;  // by code and subject
};

}  // namespace patronus::uv
