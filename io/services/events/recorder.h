// Turns what is wrong into events. It remembers only times, so a new leader continues from the state.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/state/state_view.h"
#include "io/services/events/survey.h"

namespace patronus::events {

class EventWrite;
struct StoredEvent;

struct RecordingNode {
  const StateView& state;
  Instant now;
  int64_t wall_ms = 0;  // the cluster's time
  Duration contact_timeout{};
  bool is_current = false;  // it hears the leader, and has applied an entry of its term
  bool leads = false;
  Duration silence{};  // since it has last heard a leader, or was one
};

class Recorder {
 public:
  [[nodiscard]] bool is_due(Instant now) const { return now >= next_look_; }
  // Call it on every node when it is due. Only the leader asks the surveyor.
  [[nodiscard]] std::optional<BatchOp> look(const RecordingNode& node, const Scanner& scanner);

 private:
  // A problem that was seen lately, or has an open event.
  struct Track {
    contract::ClusterEvent event = {};  // as last seen, with the first begin
    Instant since = {};                 // when it last came
    Instant seen = {};                  // or could not be ruled out
    Instant written = {};
    Duration hold_down{};
    Duration quiet{};
    uint64_t episodes = 0;
    uint64_t flaps = 0;
    bool is_present = false;
    bool is_hidden = false;  // it isn't seen, but may last
    bool has_event = false;  // or had one
    bool is_due = false;     // it becomes an event, even if it goes away before that can be written
  };
  struct Look;
  struct Silence {
    Term after;  // the last term that this node knew
    Instant since;
  };

  void add_outages(const RecordingNode& node, EventWrite& write);
  void follow_problems(const RecordingNode& node, const Scanner& scanner, EventWrite& write);
  void take(const Scan& scan, contract::SubjectKind whole, Look& look);
  void see(const contract::ClusterEvent& problem, Look& look);
  [[nodiscard]] Duration hold_down_of(const contract::ClusterEvent& problem, const Look& look) const;
  void continue_event(StoredEvent stored, Track& track, const Look& look, EventWrite& write) const;

  Instant next_look_;
  Term term_;                            // that this node leads; 0: none
  Instant leads_since_;                  // without a pause
  std::map<std::string, Track> tracks_;  // by identity
  Scan alarms_;                          // the latest
  Instant next_alarms_;
  Term outages_checked_;            // up to this term
  std::optional<Silence> silence_;  // the latest long one
  Index written_after_;             // the head's revision, when the last write was made
  Instant next_write_;              // if that hasn't changed
};

}  // namespace patronus::events
