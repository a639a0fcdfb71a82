// What a node asks of the process that copies its database off site (io/services/backups/offsite/mailbox.h).
#pragma once

#include <cstdint>

namespace patronus::backup {

// Each request for an immediate backup increments `now`, and each request for a verification increments
// `verify`. The supervisor of that process acts when a counter has increased.
struct Requests {
  uint64_t now = 0;
  uint64_t verify = 0;
  // The latest request for an immediate backup: the revision that the backup targets must contain, and its
  // time.
  uint64_t now_revision = 0;
  int64_t now_asked_ms = 0;

  friend bool operator==(const Requests&, const Requests&) = default;
};

}  // namespace patronus::backup
