// The background work of services. Each registers its own, and the driver runs all of them in each turn.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/node/event.h"
#include "core/node/message.h"

namespace patronus {
class Node;
}  // namespace patronus

namespace patronus::api {

// What a duty may ask of the node's driver.
class DutyHost {
 public:
  virtual ~DutyHost() = default;

  virtual const Node& node() const = 0;
  // Submits a write of the cluster's own, which takes from the reserve and not from an application's share.
  // Nobody waits for it, so a duty looks at the state again, and repeats the write if it is still missing.
  virtual void write_own(WriteOp&& op) = 0;
  void write_if_any(std::optional<BatchOp>&& op) {
    if (op) write_own(std::move(*op));
  }
  virtual void report(Report&& report) = 0;
  // Lets the core act on what was reported.
  virtual void wake_node() = 0;
  // To the other members and all replicas. Returns false while the node has no links yet.
  virtual bool send_to_all(MessageBody&& body) = 0;
};

class Duties {
 public:
  // It does a bounded amount of work, and leaves the rest for its next call.
  using Step = std::function<void(DutyHost&, Now)>;
  using Deadline = std::function<Instant()>;

  // The step is called in each turn, however busy the node is. `deadline` says when it needs one at the
  // latest. Without it the step waits for the next heartbeat.
  void add(Step step, Deadline deadline = nullptr);
  // The step is called in the first turn after each interval, while the node's state is current.
  void every(Duration interval, Step step);
  // Makes all those due, since something that they depend on has changed.
  void repeat_soon();

  void step(DutyHost& host, Now now);
  [[nodiscard]] Instant deadline() const;

 private:
  struct Periodic {
    Duration interval{};
    Step step;
    Instant due;
  };

  std::vector<Step> steps_;
  std::vector<Deadline> deadlines_;
  std::vector<Periodic> periodic_;
};

}  // namespace patronus::api
