// Builds one write to the event history. The write takes effect only if the history is unchanged since
// `state` was read. An event's quiet time is how long its problem must be gone before the event ends.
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
  explicit EventWrite(const StateView& state)
      : state_(state), head_(head_of(state)), first_sequence_(head_.sequence) {}

  [[nodiscard]] const Head& head() const { return head_; }
  // All events as they are before this write.
  [[nodiscard]] const std::vector<StoredEvent>& stored();
  [[nodiscard]] bool is_empty() const { return head_.sequence == first_sequence_; }
  // True if further changes must wait for the next write.
  [[nodiscard]] bool is_full() const { return changed_.size() >= limits::kEventsPerWrite; }

  // Opens an event. If the same problem has ended recently, the event gets a longer quiet time than `quiet`.
  void begin(contract::ClusterEvent event, Duration quiet);
  void change(StoredEvent stored);
  void end(StoredEvent stored, int64_t at_ms);
  // Records a problem that is already over. `event` must have its end time.
  void add_past(contract::ClusterEvent event);
  // The same for an outage. `index` is the log index of the leader change that ended it.
  void add_outage(contract::ClusterEvent event, Index index);
  // Records that no outage preceded this leader change.
  void skip_outage(Index index);

  // Returns the batch, which also deletes old events. Returns nullopt if nothing has changed or the batch
  // would exceed the quota.
  [[nodiscard]] std::optional<BatchOp> finish(int64_t now_ms) &&;

 private:
  void drop_old(int64_t now_ms, BatchOp& batch);

  const StateView& state_;
  Head head_;
  uint64_t first_sequence_;
  std::vector<StoredEvent> changed_;
  std::optional<std::vector<StoredEvent>> stored_;
};

// Returns the quiet time for a problem that has come back after being gone for `away`.
[[nodiscard]] Duration quiet_after(Duration away);

}  // namespace patronus::events
