// Detects that this node has lost quorum, and records the outage when it is over. Nothing can be written to
// the log meanwhile, so each node works from its own state. A report is a notification about the outage.
//
// A node stores a note of its report on its disk, because the other nodes may never learn of the report, and
// a node that was isolated for long restarts in order to catch up.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/node/operations/view.h"
#include "io/services/notifications/backlog.h"
#include "io/services/notifications/records.h"

namespace patronus::notify {

// Returns the cluster's time in Unix milliseconds. Without a leader, that time may be as old as the last
// entry, so the machine's clock is used if it is later.
[[nodiscard]] int64_t present_ms(const api::View& node, Now now);

class OutageWatch {
 public:
  explicit OutageWatch(const api::View& node) : node_(node) {}

  void observe(const Status& status, Now now);
  // The outage that this node must report now; null if there is none.
  [[nodiscard]] const Outage* to_report() const { return is_due_ ? &*outage_ : nullptr; }
  // Records that a report has finished. The target may have received it even if the request failed.
  void note_report(const std::string& target, bool is_delivered, Now now);
  // Call it before sending each report.
  void note_attempt(Now now);

  // Returns the write that ends the outage that this node has reported, or nullopt if there is none or it
  // isn't over. Call it only while no report is in flight, so that the all-clear can't overtake the report.
  [[nodiscard]] std::optional<BatchOp> own_end(Now now);
  // For the leader: the write that ends an outage between two leaders for which no node has recorded an end.
  // The node that reported it may be dead. Outages that ended before `since_ms` concern no target.
  [[nodiscard]] std::optional<BatchOp> orphaned_end(const Happenings& happenings, int64_t since_ms, Now now);
  // For the leader: the write that skips a number (Outages::skipped), if one is due.
  [[nodiscard]] std::optional<BatchOp> skipped_number(const Happenings& happenings, Now now);

 private:
  void recall(Now now);
  [[nodiscard]] int64_t cluster_time_of(Instant instant, Now now) const;
  [[nodiscard]] bool is_recorded(Now now) const;
  [[nodiscard]] std::optional<BatchOp> record(Outage outage, Now now);

  const api::View& node_;
  std::optional<Instant> failing_since_;  // when this node last lost a quorum that can write
  std::optional<Outage> outage_;
  bool is_due_ = false;  // outage_ is set and must be reported now
  std::optional<Instant> last_report_;
  bool has_read_note_ = false;
  bool is_recalled_ = false;  // only an earlier process has reported the outage
  uint64_t leader_changes_checked_ = 0;
  std::optional<Instant> orphaned_since_;
  Instant next_write_;
};

}  // namespace patronus::notify
