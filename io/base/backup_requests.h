// What a node asks of the process that copies its database off site (io/services/backups/offsite/mailbox.h).
#pragma once

#include <cstdint>

namespace patronus::backup {

// `now` and `verify` are counters. The supervisor acts when one has increased.
struct Requests {
  uint64_t now = 0;
  uint64_t verify = 0;
  // For the latest `now`: the index that the targets must contain, and the time of the request.
  uint64_t now_revision = 0;
  int64_t now_asked_ms = 0;

  friend bool operator==(const Requests&, const Requests&) = default;
};

}  // namespace patronus::backup
