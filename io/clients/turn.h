// Bounds the work for clients in one turn of the event loop, so that heartbeats, health checks and other
// clients are served in between. Work is counted in bytes of output, since the driver has no clock within a
// turn.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "core/node/requests/request.h"
#include "core/state/store.h"
#include "io/limits.h"

namespace patronus {

class TurnBudget {
 public:
  // One piece of work, which has produced so many bytes.
  void spend(size_t bytes) { spent_ += limits::kTurnBytesEach + bytes; }
  [[nodiscard]] bool is_spent() const { return spent_ >= limits::kTurnBytesMax; }
  void renew() { spent_ = 0; }

 private:
  size_t spent_ = 0;
};

// Results of reads whose responses must wait for a later turn. Users take turns.
class PostponedReads {
 public:
  struct Read {
    RequestId request;
    ReadResult result;
    bool reads_state = false;  // the response is made from the state itself, not from the result
    Instant since;
  };

  void add(const std::string& user, Read&& read);
  // The next one, with a result that is true of the state as it is now.
  [[nodiscard]] std::optional<Read> take(const Store& store, Now now);
  [[nodiscard]] bool empty() const { return by_user_.empty(); }

 private:
  std::map<std::string, std::deque<Read>> by_user_;
  std::string last_user_;
};

}  // namespace patronus
