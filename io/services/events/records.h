// The event history as keys of the replicated state. An event records one problem (a finding or an alarm)
// from its beginning to its end, and is open in between. The head is the key that lists the open events. Only
// the recorder writes events.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/state/state_view.h"
#include "core/state/system_data.h"
#include "io/contract/cluster/events.h"

namespace patronus::events {

inline constexpr std::string_view kHeadKey = "head";
inline constexpr std::string_view kNoQuorumCode = "no_quorum";

// Every write of events replaces the head, on condition that it is unchanged.
struct Head {
  uint64_t sequence = 0;            // rises with every begin, end or other change of an event
  Index outage = {};                // outages are recorded up to the leader change at this log index
  std::vector<uint64_t> open = {};  // the numbers of the open events
  Index revision = {};              // the head key's revision; 0: nothing was ever recorded
};

struct StoredEvent {
  uint64_t number = 0;                // Head::sequence when the event began
  uint64_t ended = 0;                 // Head::sequence when it ended; 0: it is open
  Duration quiet{};                   // the event ends when its problem has been gone for this long
  contract::ClusterEvent event = {};  // without the acknowledgement, which has its own key
};

[[nodiscard]] std::string key_of_event(uint64_t number);
[[nodiscard]] std::string key_of_acknowledgement(uint64_t number);
[[nodiscard]] std::string encode(const Head& head);
[[nodiscard]] std::string encode(const StoredEvent& stored);
[[nodiscard]] std::string encode(const contract::Acknowledgement& acknowledgement);

[[nodiscard]] Head head_of(const StateView& state);
[[nodiscard]] std::optional<StoredEvent> stored_event(const StateView& state, uint64_t number);
[[nodiscard]] std::optional<StoredEvent> event_with_id(const StateView& state, std::string_view id);
// Both return the events in the order in which they were recorded. Reading all events takes up to a
// millisecond.
[[nodiscard]] std::vector<StoredEvent> all_events(const StateView& state);
[[nodiscard]] std::vector<StoredEvent> open_events(const StateView& state);
// Returns the event as the API shows it, including its acknowledgement.
[[nodiscard]] contract::ClusterEvent body_of(const StateView& state, StoredEvent stored);

// Returns a key that is equal for all events about the same problem. At most one of those events is open.
[[nodiscard]] std::string identity_of(const contract::ClusterEvent& event);
[[nodiscard]] std::string new_event_id(const contract::ClusterEvent& event, uint64_t number);

// Returns the event id for a loss of quorum. Nothing can be written during the outage, so the event is
// recorded afterwards. The id derives from the last leader before the outage, so nodes can already use it in
// notifications.
[[nodiscard]] std::string id_of_outage_after(const LeaderChange& last);
// Returns that event; null if `events` lacks it.
[[nodiscard]] const StoredEvent* outage_after(const std::vector<StoredEvent>& events,
                                              const LeaderChange& last);
// Returns the minimum length of an outage. A shorter time without a leader is a normal election.
[[nodiscard]] Duration shortest_outage(Duration contact_timeout);
// Returns how long there was no leader before `change`. If the new leader had just started and couldn't know,
// this is an upper bound: the time since the last entry of its log.
[[nodiscard]] int64_t leaderless_ms_max(const LeaderChange& before, const LeaderChange& change);
[[nodiscard]] std::string text_of_outage(int64_t length_ms, bool is_estimate);

}  // namespace patronus::events
