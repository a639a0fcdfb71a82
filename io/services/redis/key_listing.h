// Runs KEYS in steps, so that other clients are served in between. The result is a snapshot of one revision,
// as long as the namespace's history reaches back to it. Otherwise, like SCAN, it includes at least the keys
// that exist for the whole time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "core/state/redis/reply_writer.h"
#include "core/state/state_view.h"

namespace patronus::redis {

class KeyListing {
 public:
  KeyListing(const StateView& store, std::string ns, std::string pattern)
      : ns_(std::move(ns)),
        pattern_(std::move(pattern)),
        revision_(store.applied()),
        lease_ms_(store.kv().lease_ms()) {}

  // Returns true once it has written the reply.
  [[nodiscard]] bool step(const StateView& store, ReplyWriter out);
  [[nodiscard]] size_t bytes() const { return names_.size(); }

 private:
  std::string ns_;
  std::string pattern_;
  Index revision_;
  int64_t lease_ms_;
  std::string next_;   // the key at which the next step starts
  std::string names_;  // the matches so far, encoded as RESP
  size_t count_ = 0;
};

}  // namespace patronus::redis
