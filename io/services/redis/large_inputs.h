// Connections that send more than fits into one entry take turns, so that many of them at once don't need
// more memory than the node has for its clients' input.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "io/node/ports.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {

class LargeInputs {
 public:
  // The connection has much input. `active_at` is when it has last sent something or was served. False if it
  // must not be read for now.
  [[nodiscard]] bool may_read(ConnId conn, std::string_view application, Instant active_at, Instant now) {
    auto own = std::ranges::find(all_, conn, &One::conn);
    if (own == all_.end()) own = all_.insert(own, {conn, std::string(application), active_at});
    // One that is silent, perhaps in an open transaction, keeps nobody waiting.
    const auto is_in_the_way = [&](const One& other) {
      return other.application == application &&
             (other.waits || now - other.active_at < limits::kRedisLargeSilence);
    };
    const bool waits = std::count_if(all_.begin(), own, is_in_the_way) >= limits::kRedisLargeInputsMax;
    own->active_at = own->waits ? now : std::max(own->active_at, active_at);
    own->waits = waits;
    return !waits;
  }
  // Returns those that should ask again.
  [[nodiscard]] std::vector<ConnId> remove(ConnId conn) {
    return std::erase_if(all_, [&](const One& one) { return one.conn == conn; }) > 0 ? waiting()
                                                                                     : std::vector<ConnId>();
  }
  // The same from time to time.
  [[nodiscard]] std::vector<ConnId> take_due(Instant now) {
    if (now < deadline()) return {};
    next_look_ = now + limits::kRedisLargeSilence / 4;
    return waiting();
  }
  [[nodiscard]] Instant deadline() const {
    return std::ranges::any_of(all_, &One::waits) ? next_look_ : Instant::never();
  }
  [[nodiscard]] bool empty() const { return all_.empty(); }

 private:
  struct One {
    ConnId conn = 0;
    std::string application;
    Instant active_at;
    bool waits = false;
  };

  [[nodiscard]] std::vector<ConnId> waiting() const {
    std::vector<ConnId> conns;
    for (const One& one : all_) {
      if (one.waits) conns.push_back(one.conn);
    }
    return conns;
  }

  std::vector<One> all_;  // in the order in which they became large
  Instant next_look_;
};

}  // namespace patronus::redis
