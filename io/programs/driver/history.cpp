// What the driver measures for the node's history.
#include <algorithm>
#include <chrono>

#include "io/programs/driver/driver.h"

namespace patronus {

std::vector<history::Record> Driver::take_history(Duration loop_delay) {
  now_ = ports_.now();
  history::Recorder::Totals totals;
  for (const auto& [labels, durations] : metrics_.requests) {
    if (is_monitoring(std::get<0>(labels))) continue;
    totals.requests += durations.count();
    if (waits_by_design(std::get<0>(labels))) continue;
    totals.timed_requests += durations.count();
    totals.request_seconds += durations.sum_seconds();
  }
  for (const auto& [command, count] : metrics_.redis_commands) totals.requests += count;
  totals.timed_requests += metrics_.redis_timed_commands;
  totals.request_seconds += std::chrono::duration<double>(metrics_.redis_time).count();
  totals.cpu_seconds = process_.cpu_seconds;
  totals.loop_delay = loop_delay;
  Now cluster_time{now_.mono, WallTime{node_.cluster_stamp(now_).wall_ms}};
  // Until a node hears a leader, its cluster time continues from the last entry of its log, however old that
  // is.
  if (!node_.raft().had_leader_contact()) cluster_time.wall = std::max(cluster_time.wall, now_.wall);
  std::vector<history::Record> records = recorder_.take(cluster_time, status_of(node_, now_), totals);
  services_.bundled->add_history(cluster_time.wall, records);
  return records;
}

void Driver::history_answered(const history::Answer& answer) {
  now_ = ports_.now();
  if (!services_.cluster.recorder.outages().take(answer)) dispatcher_.history_answered(answer, now_);
}

}  // namespace patronus
