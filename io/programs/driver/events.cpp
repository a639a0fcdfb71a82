// The driver's part in the history of findings and alarms.
#include <algorithm>
#include <optional>
#include <utility>

#include "io/programs/driver/driver.h"
#include "io/services/cluster/event_survey.h"
#include "io/services/events/maintenance.h"

namespace patronus {

// Without a deadline of its own: heartbeats and elections wake a node anyway.
void Driver::record_events() {
  if (!event_recorder_.is_due(now_.mono)) return;
  const Raft& raft = node_.raft();
  const Store& store = node_.store();
  const bool is_current = node_.vouches(now_) && store.base().term == raft.term();
  const events::RecordingNode self{
      .state = store,
      .now = now_.mono,
      .wall_ms = node_.cluster_stamp(now_).wall_ms,
      .election_timeout = raft.election_timeout(),
      .is_current = is_current,
      .leads = raft.is_leader(),
      .silence = raft.is_leader() ? Duration{} : now_.mono - raft.last_leader_contact()};
  if (std::optional<BatchOp> write = event_recorder_.look(self, api::surveyor_of(services_.cluster, now_)))
    write_own(std::move(*write));
  if (is_current) keep_drain_mark();
}

void Driver::keep_drain_mark() {
  if (node_.store().version() < protocol::kEvents) return;
  const Duration left = std::max(maintenance_ends_, now_.mono) - now_.mono;
  if (std::optional<BatchOp> mark = events::missing_drain_mark(node_.store(), services_.view.self, left))
    write_own(std::move(*mark));
}

}  // namespace patronus
