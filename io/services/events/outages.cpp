#include "io/services/events/outages.h"

#include <algorithm>
#include <string>
#include <vector>

#include "io/services/events/event_write.h"
#include "io/services/events/limits.h"
#include "io/services/events/records.h"

namespace patronus::events {
namespace {

constexpr uint64_t kEstimateTicket = uint64_t{1} << 63U;  // the tickets of clients' requests count from 1
constexpr size_t kPauseColumn = 1;
static_assert(history::kNodeColumns[kPauseColumn].name == "pause_ms");

// Records the time from `began_ms` to the change as an outage, or as too short to be one.
void conclude_outage(const RecordingNode& node, const LeaderChange& before, const LeaderChange& change,
                     int64_t began_ms, bool is_estimate, EventWrite& write) {
  const int64_t length_ms = change.stamp.wall_ms - began_ms;
  if (length_ms < in_ms(shortest_outage(node.contact_timeout))) return write.skip_outage(change.index);
  write.add_outage({.id = id_of_outage_after(before),
                    .code = std::string(kNoQuorumCode),
                    .severity = contract::EventSeverity::kCritical,
                    .text = text_of_outage(length_ms, is_estimate),
                    .remedy = "check why a majority of the nodes was down or isolated. To see the leader "
                              "history, run: patronusctl history",
                    .command = "patronusctl history",
                    .began_at = {began_ms},
                    .ended_at = {change.stamp.wall_ms}},
                   change.index);
}

}  // namespace

void OutageRecorder::observe(const RecordingNode& node) {
  if (!node.leader_term) return;
  leader_contacts_[node.leader_term] = node.now - node.silence;
  if (leader_contacts_.size() > limits::kLeaderContactsKept) leader_contacts_.erase(leader_contacts_.begin());
}

void OutageRecorder::record(const RecordingNode& node, EventWrite& write) {
  if (checked_ == node.state.base().term) return;
  const std::vector<LeaderChange> changes = node.state.history().changes;
  for (size_t i = changes.size(); i > 1; --i) {
    const LeaderChange& change = changes[i - 2];
    if (change.index <= write.head().outage) continue;
    if (write.is_full() || !examine(node, changes[i - 1], change, write)) return;
  }
  // A write may be lost, so only the state shows that nothing is left.
  if (write.is_empty()) checked_ = node.state.base().term;
}

bool OutageRecorder::examine(const RecordingNode& node, const LeaderChange& before,
                             const LeaderChange& change, EventWrite& write) {
  const int64_t ended_ms = change.stamp.wall_ms;
  int64_t length_ms = leaderless_ms_max(before, change);
  const auto contact = leader_contacts_.find(before.term);
  const bool is_witness = !change.leaderless_ms && contact != leader_contacts_.end();
  const int64_t witnessed_ms = is_witness ? ended_ms - node.wall_ms_at(contact->second) : 0;
  if (std::max(length_ms, witnessed_ms) < in_ms(shortest_outage(node.contact_timeout))) return true;
  // A witness that was cut off has missed the leader for longer than there was none.
  if (is_witness) length_ms = std::min(witnessed_ms, length_ms + in_ms(node.contact_timeout));
  if (change.leaderless_ms || is_witness) {
    conclude_outage(node, before, change, ended_ms - length_ms, false, write);
    return true;
  }
  // With a single voter, every restart would be a critical event.
  if (!node.leads || node.state.version() < protocol::kOutageEstimates ||
      node.state.members().configuration().voters() < 2 ||
      node.wall_ms - ended_ms > in_ms(limits::kEstimateAgeMax))
    return true;
  if (!estimate_ || estimate_->change != change.index) {
    // The upper bound counts from the last log entry, and an idle cluster writes none.
    estimate_ = Estimate{change.index, node.now + limits::kWitnessWait, ended_ms - length_ms};
    query_ = history::Query{.ticket = kEstimateTicket,
                            .tracks = {std::string(history::kNodeTrack)},
                            .from = estimate_->began_ms / 1'000,
                            .to = ended_ms / 1'000,
                            .step = 1,
                            .recent = {}};
  }
  if (node.now < estimate_->due) return false;
  conclude_outage(node, before, change, estimate_->began_ms, true, write);
  estimated_start_ms_ = estimate_->began_ms;
  return true;
}

bool OutageRecorder::take(const history::Answer& result) {
  if (result.query.ticket != kEstimateTicket) return false;
  const auto track = result.tracks.find(std::string(history::kNodeTrack));
  if (!estimate_ || track == result.tracks.end()) return true;
  for (const history::Point& point : track->second) {
    const bool had_leader = point.values.size() > kPauseColumn && point.values[kPauseColumn].seconds > 0 &&
                            point.values[kPauseColumn].max <= 0;
    if (had_leader) estimate_->began_ms = std::max(estimate_->began_ms, point.at * 1'000);
  }
  return true;
}

}  // namespace patronus::events
