// KEYS, in steps, so that other clients are served in between. It lists the keys of one revision as long as
// the namespace's history reaches back to it; otherwise, like a scan, at least those that exist all the time.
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
  std::string next_;   // key to look at
  std::string names_;  // as replies
  size_t count_ = 0;
};

}  // namespace patronus::redis
