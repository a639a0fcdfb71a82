// Connections that send much take turns, so that many of them at once don't need more memory than the node
// has for its clients' input. Each client has a queue of its own.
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
  // The connection has much input. `active_at` is when it has last sent something or was served. False if it
  // must wait for its turn.
  [[nodiscard]] bool may_read(ConnId conn, std::string_view client, Instant active_at, Instant now);
  // Returns those that should ask again.
  [[nodiscard]] std::vector<ConnId> remove(ConnId conn);
  // The same from time to time.
  [[nodiscard]] std::vector<ConnId> take_due(Instant now);
  [[nodiscard]] Instant deadline() const { return waiting_ > 0 ? next_look_ : Instant::never(); }
  [[nodiscard]] bool empty() const { return places_.empty(); }

 private:
  struct One {
    ConnId conn = 0;
    Instant active_at;
    bool waits = false;
  };
  using Queue = std::list<One>;  // in the order in which they became large; never empty
  using Queues = std::map<std::string, Queue, std::less<>>;
  struct Place {
    Queues::iterator queue;
    Queue::iterator at;
  };

  // Adds those whose turn may have come.
  static void add_next(const Queue& queue, std::vector<ConnId>& conns);

  Queues queues_;
  std::map<ConnId, Place> places_;
  size_t waiting_ = 0;
  Instant next_look_;
};

}  // namespace patronus
