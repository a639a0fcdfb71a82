// Notices that this node has no majority, and records the outage when it is over. Nothing can be written
// meanwhile, so each node works from its own state. A node keeps a note of its report on its disk, because
// the others may never learn of it, and a node that was cut off for long restarts in order to catch up.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/node/operations/view.h"
#include "io/services/notifications/backlog.h"
#include "io/services/notifications/records.h"

namespace patronus::notify {

// The cluster's time. Without a leader that may be as old as this node's last entry, so the machine's clock
// counts if it is later.
[[nodiscard]] int64_t present_ms(const api::View& node, Now now);

class OutageWatch {
 public:
  explicit OutageWatch(const api::View& node) : node_(node) {}

  void observe(const Status& status, Now now);
  // The outage that this node must report now; null if there is none.
  [[nodiscard]] const Outage* to_report() const { return is_due_ ? &*outage_ : nullptr; }
  // A request about the outage has ended. The target may have got it even if it has failed.
  void note_report(const std::string& target, bool is_delivered, Now now);
  // Call it before each such request.
  void note_attempt(Now now);

  // The write that ends the outage that this node has reported; nullopt if there is none or it isn't over.
  // Call it only while no report is under way, so that the all-clear can't overtake one.
  [[nodiscard]] std::optional<BatchOp> own_end(Now now);
  // For the leader: the write that ends an outage between two leaders for which no node has recorded an end.
  // The node that reported it may be dead. Outages that ended before `since_ms` concern no target.
  [[nodiscard]] std::optional<BatchOp> orphaned_end(int64_t since_ms, Now now);
  // For the leader: the write that skips a number (Outages::skipped), if one is due.
  [[nodiscard]] std::optional<BatchOp> skipped_number(const Happenings& happenings, Now now);

 private:
  void recall(Now now);
  [[nodiscard]] int64_t cluster_time_of(Instant instant, Now now) const;
  [[nodiscard]] bool is_recorded(Now now) const;
  [[nodiscard]] std::optional<BatchOp> record(Outage outage, Now now);

  const api::View& node_;
  std::optional<Instant> failing_since_;  // this node has seen no majority that can write since then
  std::optional<Outage> outage_;
  bool is_due_ = false;  // only with an outage
  std::optional<Instant> last_report_;
  bool has_read_note_ = false;
  bool is_recalled_ = false;  // only an earlier process has reported the outage
  uint64_t leader_changes_checked_ = 0;
  std::optional<Instant> orphaned_since_;
  Instant next_write_;
};

}  // namespace patronus::notify
