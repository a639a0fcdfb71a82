#include "io/services/events/absences.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "io/services/events/event_write.h"
#include "io/services/events/limits.h"
#include "io/services/events/records.h"

namespace patronus::events {
namespace {

constexpr const char* kSilentCode = "silent";

Duration shortest_absence(const RecordingNode& node) { return limits::kEventHoldDown + node.contact_timeout; }

// By how much two nodes' times for the same failure may differ.
Duration tolerance_of(const RecordingNode& node) { return limits::kObservationJitter + node.contact_timeout; }

// Returns the first event with this code and subject that overlaps the period; null if there is none.
const StoredEvent* event_during(const std::vector<StoredEvent>& all, std::string_view code, const NodeId& id,
                                int64_t from_ms, int64_t to_ms) {
  const auto found = std::ranges::find_if(all, [&](const StoredEvent& stored) {
    const contract::ClusterEvent& event = stored.event;
    return event.code == code && event.subject.id == id && event.began_at.unix_ms <= to_ms &&
           (event.is_open() || event.ended_at.unix_ms >= from_ms);
  });
  return found == all.end() ? nullptr : &*found;
}

contract::ClusterEvent past_absence(const NodeId& id, int64_t since_ms, int64_t until_ms) {
  return {.code = kSilentCode,
          .subject = {contract::SubjectKind::kNode, id, id},
          .text = "node " + id + " was down or unreachable from the other nodes",
          .remedy = "the node is back; check its log for the cause",
          .began_at = {since_ms},
          .ended_at = {until_ms}};
}

}  // namespace

void AbsenceRecorder::observe(const RecordingNode& node) {
  std::erase_if(members_, [&](const auto& entry) { return !node.members.contains(entry.first); });
  const bool lacks_leader = node.silence >= shortest_outage(node.contact_timeout);
  for (const auto& [id, heard] : node.members) {
    auto& [current, past] = members_.try_emplace(id, Observed{{node.now}}).first->second;
    if (heard && *heard > current.since) {
      if (*heard - current.since >= shortest_absence(node)) {
        if (past.size() == limits::kAbsencesKept) past.erase(past.begin());
        current.until = *heard;
        past.push_back(current);
        agreed_.reset();
      }
      current = {.since = *heard, .is_start_known = true};
    }
    if (lacks_leader && current.since >= node.now - node.silence - tolerance_of(node))
      current.began_without_leader = true;
  }
}

void AbsenceRecorder::record(const RecordingNode& node, std::optional<int64_t> all_down_ms,
                             EventWrite& write) {
  if (agreed_ == write.head().revision) {
    for (auto& [id, member] : members_) {
      std::erase_if(member.past, [&](const Absence& absence) {
        return node.now - absence.until > limits::kAbsenceAgeMax;
      });
    }
    return;
  }
  bool is_waiting = false;
  for (const auto& [id, member] : members_) {
    const Duration unheard = node.now - member.current.since;
    const bool is_absent = unheard >= shortest_absence(node);
    if (!is_absent && unheard >= tolerance_of(node)) is_waiting = true;
    // One write must not change an event twice.
    bool has_changed = false;
    for (const Absence& absence : member.past) {
      if (node.now - absence.until < limits::kAbsenceRecordWait) {
        is_waiting = true;
      } else if (!has_changed) {
        const bool is_last = !is_absent && &absence == &member.past.back();
        has_changed = reconcile(node, id, absence, is_last, all_down_ms, write);
      }
    }
    if (is_absent && !has_changed) reconcile(node, id, member.current, false, all_down_ms, write);
  }
  if (!is_waiting && write.is_empty()) agreed_ = write.head().revision;
}

// Times only ever move to an earlier time, so the nodes can't undo each other's corrections.
bool AbsenceRecorder::reconcile(const RecordingNode& node, const NodeId& id, const Absence& absence,
                                bool is_last, std::optional<int64_t> all_down_ms, EventWrite& write) {
  const std::vector<StoredEvent>& all = write.stored();
  const int64_t tolerance_ms = in_ms(tolerance_of(node));
  const bool is_over = absence.until != Instant::never();
  const int64_t until_ms = is_over ? node.wall_ms_at(absence.until) : node.wall_ms;
  int64_t since_ms = node.wall_ms_at(absence.since);
  const auto overlaps_outage = [&](int64_t from_ms, int64_t to_ms) {
    return event_during(all, kNoQuorumCode, "", from_ms, to_ms) != nullptr;
  };
  if (absence.began_without_leader && !overlaps_outage(since_ms, since_ms + 2 * tolerance_ms)) return false;

  const StoredEvent* recorded = event_during(all, kSilentCode, id, since_ms, until_ms + tolerance_ms);
  if (recorded == nullptr) {
    // Outside an outage, the leader has decided against an event, for example because of maintenance.
    if (!is_over || !absence.is_start_known || !overlaps_outage(since_ms, until_ms)) return false;
    write.add_past(past_absence(id, since_ms, until_ms));
    return true;
  }
  if (!absence.is_start_known && all_down_ms && overlaps_outage(since_ms, since_ms))
    since_ms = std::min(since_ms, *all_down_ms);
  StoredEvent corrected = *recorded;
  contract::ClusterEvent& event = corrected.event;
  const bool began_earlier = event.began_at.unix_ms - since_ms > tolerance_ms;
  // Flaps may be too short to count as absences.
  const bool ended_earlier = is_last && event.flaps == 0 && event.ended_at.unix_ms - until_ms > tolerance_ms;
  if (!began_earlier && !ended_earlier) return false;
  if (began_earlier) event.began_at = {since_ms};
  if (ended_earlier) event.ended_at = {std::max(until_ms, event.began_at.unix_ms)};
  write.change(std::move(corrected));
  return true;
}

}  // namespace patronus::events
