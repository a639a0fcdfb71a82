// The history of findings and alarms, as keys of the state. Only the recorder writes events.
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

// Every write of events replaces the head, on condition that it is unchanged.
struct Head {
  uint64_t sequence = 0;            // rises with every begin, end or other change of an event
  Index outage = {};                // the change of leader that ended the latest recorded outage
  std::vector<uint64_t> open = {};  // the numbers of the open events
  Index revision = {};              // of the key; 0: nothing was ever recorded
};

struct StoredEvent {
  uint64_t number = 0;                // the sequence number of its begin
  uint64_t ended = 0;                 // of its end; 0: it is open
  Duration quiet{};                   // it ends when its problem has been away for so long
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
// Both in the order in which they were recorded. To read all takes up to a millisecond.
[[nodiscard]] std::vector<StoredEvent> all_events(const StateView& state);
[[nodiscard]] std::vector<StoredEvent> open_events(const StateView& state);
// With its acknowledgement.
[[nodiscard]] contract::ClusterEvent body_of(const StateView& state, StoredEvent stored);

// Equal for events about the same problem. Of those, at most one is open.
[[nodiscard]] std::string identity_of(const contract::ClusterEvent& event);
[[nodiscard]] std::string new_event_id(const contract::ClusterEvent& event, uint64_t number);

// A lost majority can't be written while it lasts. The next leader records it, begun and ended at once. Its
// id follows from the last leader before it, so nodes know it meanwhile.
[[nodiscard]] std::string id_of_outage_after(const LeaderChange& last);
// A shorter time without a leader is an election, and no event.
[[nodiscard]] Duration shortest_outage(Duration contact_timeout);

}  // namespace patronus::events
