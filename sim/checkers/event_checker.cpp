#include "sim/checkers/event_checker.h"

#include <set>
#include <vector>

#include "io/services/events/records.h"
#include "sim/world/violation.h"

namespace patronus::sim {

void EventChecker::after_commit(const StateView& state) {
  const auto key = state.get(kEventNamespace, events::kHeadKey);
  if (!key || key->mod_revision != state.applied()) return;
  const auto demand = [](bool holds, const std::string& otherwise) {
    if (!holds) throw Violation("events", otherwise);
  };
  const events::Head head = events::head_of(state);
  demand(state.version() >= protocol::kEvents, "an event is written before the cluster's version has them");
  demand(head.sequence > sequence_, "the sequence number of events doesn't rise");
  std::set<std::string> identities;
  std::vector<uint64_t> open;
  must_end_.clear();
  for (const auto& [number, ended, quiet, event] : events::all_events(state)) {
    const auto [known, is_new] = known_.try_emplace(event.id, Known{number, 0});
    demand(is_new ? number > sequence_ : known->second.number == number, "recorded twice: " + event.text);
    demand(known->second.ended == 0 ? ended == 0 || ended > sequence_ : ended == known->second.ended,
           "ended twice, or opened again: " + event.text);
    known->second.ended = ended;
    if (ended != 0) continue;
    open.push_back(number);
    demand(identities.insert(events::identity_of(event)).second, "open twice: " + event.text);
    // Wrong clocks, full quotas and the like are no faults that are healed.
    if (event.code == "silent" || event.code == "other_disk") must_end_ = event.text;
  }
  demand(open == head.open, "the list of open events is wrong");
  sequence_ = head.sequence;
}

}  // namespace patronus::sim
