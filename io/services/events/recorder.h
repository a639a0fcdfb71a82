// Turns problems (findings and alarms) into events in the history. An episode is one uninterrupted appearance
// of a problem, and a flap is a reappearance. limits.h defines hold-down and quiet times. The recorder keeps
// only timers in memory, so a new leader continues from the replicated state.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/state/state_view.h"
#include "io/services/events/absences.h"
#include "io/services/events/outages.h"
#include "io/services/events/recording_node.h"
#include "io/services/events/survey.h"

namespace patronus::events {

class EventWrite;
struct StoredEvent;

class Recorder {
 public:
  [[nodiscard]] bool is_due(Instant now) const { return now >= next_tick_; }
  // Call it on every node when is_due(). Returns the write to submit, if any. Only the leader uses `scanner`.
  [[nodiscard]] std::optional<BatchOp> look(const RecordingNode& node, const Scanner& scanner);
  [[nodiscard]] OutageRecorder& outages() { return outages_; }

 private:
  // A problem that was seen lately, or has an open event.
  struct Track {
    contract::ClusterEvent event = {};  // as last seen, but with the start time of the first episode
    Instant since = {};                 // when the current episode began
    Instant seen = {};                  // when the problem was last seen, or could not be ruled out
    Instant written = {};
    Duration hold_down{};
    Duration quiet{};
    uint64_t episodes = 0;
    uint64_t flaps = 0;
    bool is_present = false;
    bool is_hidden = false;  // the problem can't be observed, so it may still exist
    bool has_event = false;  // the problem has or had an event
    bool is_due = false;     // it becomes an event, even if it goes away before that can be written
  };
  struct Tick;

  void follow_problems(const RecordingNode& node, const Scanner& scanner, EventWrite& write);
  void take(const Scan& scan, contract::SubjectKind whole, Tick& tick);
  void observe(const contract::ClusterEvent& problem, Tick& tick);
  [[nodiscard]] Duration hold_down_of(const contract::ClusterEvent& problem, const Tick& tick) const;
  void continue_event(StoredEvent stored, Track& track, const Tick& tick, EventWrite& write) const;

  Instant next_tick_;
  Term term_;                            // the term in which this node is the leader; 0: none
  Instant leads_since_;                  // reset after a stall
  std::map<std::string, Track> tracks_;  // by identity
  Scan alarms_;                          // the result of the latest alarm scan
  Instant next_alarms_;
  OutageRecorder outages_;
  AbsenceRecorder absences_;
  Index written_after_;  // the head's revision on which the last write was based
  Instant next_write_;   // when to retry if the head still has that revision
};

}  // namespace patronus::events
