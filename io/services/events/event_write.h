// One write to the history. It takes effect only if nobody has written since the state that it was made from.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/state/state_view.h"
#include "io/services/events/limits.h"
#include "io/services/events/records.h"

namespace patronus::events {

class EventWrite {
 public:
  explicit EventWrite(const StateView& state) : state_(state), head_(head_of(state)) {}

  [[nodiscard]] const Head& head() const { return head_; }
  // Further changes must wait for the next write.
  [[nodiscard]] bool is_full() const { return changed_.size() >= limits::kEventsPerWrite; }

  // If the same problem has ended a short while ago, the new event gets a longer quiet time.
  void begin(contract::ClusterEvent event, Duration quiet);
  void change(StoredEvent stored);
  void end(StoredEvent stored, int64_t at_ms);
  // `event` has an id and has ended, by the change of leader at `index`.
  void add_outage(contract::ClusterEvent event, Index index);

  // Also drops old events. nullopt if nothing has changed, or the state has no room for it.
  [[nodiscard]] std::optional<BatchOp> finish(int64_t now_ms) &&;

 private:
  const std::vector<StoredEvent>& stored();
  void drop_old(int64_t now_ms, BatchOp& batch);

  const StateView& state_;
  Head head_;
  std::vector<StoredEvent> changed_;
  std::optional<std::vector<StoredEvent>> stored_;
};

// The quiet time for a problem that has come back after it was away for so long.
[[nodiscard]] Duration quiet_after(Duration away);

}  // namespace patronus::events
