// The CLIENT TRACKING settings of one connection. tracker.h sends the invalidations.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

namespace patronus::redis {

// The options of CLIENT TRACKING ON.
struct TrackingMode {
  uint64_t redirect = 0;   // the id of the client that gets the invalidations; 0: this one
  bool is_remote = false;  // that client is at another node
  bool broadcasts = false;
  bool opts_in = false;
  bool opts_out = false;
  bool skips_own_writes = false;  // NOLOOP
};

struct Tracking {
  // Numbers of the tracker's listeners; 0: there is none.
  uint64_t listener = 0;  // for this client's own tracking
  uint64_t proxy = 0;     // for the clients of other nodes that redirect to this one
  TrackingMode mode = {};
  std::set<std::string> prefixes = {};
  bool has_caching = false;  // CLIENT CACHING has come before the next command
  bool is_redirect_broken = false;
  bool has_missed = false;  // an invalidation was dropped, since the client hadn't subscribed yet
  size_t unread_bytes = 0;  // upper bound of the invalidation bytes that aren't sent yet

  [[nodiscard]] bool is_on() const { return listener != 0; }
  [[nodiscard]] bool has_listener() const { return listener != 0 || proxy != 0; }
  // True if this node must remember the keys that the next command reads.
  [[nodiscard]] bool covers_next_read() const {
    return is_on() && !mode.broadcasts && !mode.is_remote && has_caching == mode.opts_in;
  }
  // As CLIENT GETREDIR returns it.
  [[nodiscard]] int64_t shown_redirect() const { return is_on() ? static_cast<int64_t>(mode.redirect) : -1; }
};

}  // namespace patronus::redis
