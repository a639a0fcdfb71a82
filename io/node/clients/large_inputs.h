// Limits how many connections with large input are read at a time, so that together they stay within the
// node's memory for input. The other connections wait, in one queue per client.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "io/node/ports.h"

namespace patronus {

class LargeInputs {
 public:
  // Queues a connection that has large input. `active_at` is when it last sent data or was served. False if
  // it must wait for its turn.
  [[nodiscard]] bool may_read(ConnId conn, std::string_view client, Instant active_at, Instant now);
  // Removes the connection. Returns the waiting connections that should call may_read() again.
  [[nodiscard]] std::vector<ConnId> remove(ConnId conn);
  // At each deadline(), returns the waiting connections that should call may_read() again.
  [[nodiscard]] std::vector<ConnId> take_due(Instant now);
  [[nodiscard]] Instant deadline() const { return waiting_ > 0 ? next_check_ : Instant::never(); }
  [[nodiscard]] bool empty() const { return positions_.empty(); }

 private:
  struct Waiter {
    ConnId conn = 0;
    Instant active_at;
    bool waits = false;
  };
  using Queue = std::list<Waiter>;  // in the order in which they became large; never empty
  using Queues = std::map<std::string, Queue, std::less<>>;
  struct Position {
    Queues::iterator queue;
    Queue::iterator at;
  };

  // Appends the first waiting connections of the queue to `conns`.
  static void add_next(const Queue& queue, std::vector<ConnId>& conns);

  Queues queues_;
  std::map<ConnId, Position> positions_;
  size_t waiting_ = 0;
  Instant next_check_;
};

}  // namespace patronus
