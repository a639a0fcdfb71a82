// Reading and acknowledging events.
#include <charconv>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "io/base/time_text.h"
#include "io/contract/cluster/events.h"
#include "io/node/operations/objects.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/events/records.h"

namespace patronus::api {
namespace {

Problem no_such_event() {
  return Problem::not_found(
      "unknown_event", "event not found or no longer retained; run patronusctl event list to see the ids");
}

Step events_response(View& node, const http::Request& request, const ReadResult& read, Now) {
  const std::string* state = request.param("state");
  if (state != nullptr && *state != "open" && *state != "ended")
    return Problem::bad_request("bad_parameter", "state must be open or ended");
  const std::string* since = request.param("since");
  const std::optional<int64_t> since_ms = since == nullptr ? 0 : parse_time(*since);
  if (!since_ms)
    return Problem::bad_request("bad_parameter", "since must be a timestamp such as 2026-03-01T12:00:00Z");
  const PageWanted paging = page_in(request);
  uint64_t below = UINT64_MAX;
  const char* end = paging.after.data() + paging.after.size();
  if (!paging.after.empty() && std::from_chars(paging.after.data(), end, below).ptr != end)
    return Problem::bad_request("bad_parameter", "cursor must come from the previous page");
  std::vector<events::StoredEvent> all =
      state != nullptr && *state == "open" ? events::open_events(node.state) : events::all_events(node.state);
  Pager<contract::ClusterEvent> page(paging, read);
  for (events::StoredEvent& stored : std::views::reverse(all)) {
    const contract::ClusterEvent& event = stored.event;
    if (stored.number >= below || !matches(request.param("code"), event.code) ||
        !matches(state, event.is_open() ? "open" : "ended") ||
        (!event.is_open() && event.ended_at.unix_ms < *since_ms))
      continue;
    std::string cursor = std::to_string(stored.number);
    if (!page.add(std::move(cursor), events::body_of(node.state, std::move(stored)))) break;
  }
  return page.response();
}

Step event_response(const View& node, const std::string& id) {
  std::optional<events::StoredEvent> stored = events::event_with_id(node.state, id);
  if (!stored) return no_such_event();
  return respond_with(events::body_of(node.state, std::move(*stored)));
}

Step one_event_response(View& node, const http::Request& request, const ReadResult&, Now) {
  return event_response(node, request.path_param("id"));
}

std::string name_of_acknowledger(const StateView& state, const Caller& caller) {
  if (const ApiToken* token = state.api_token(caller.user)) return token->name;
  const User* user = state.accounts().user(caller.user);
  return user == nullptr ? caller.user : user->email;
}

Step acknowledge_event(View& node, Call& call, Now now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const std::string& id = call.request.path_param("id");
  const std::optional<events::StoredEvent> stored = events::event_with_id(node.state, id);
  if (!stored) return no_such_event();
  const std::string key = events::key_of_acknowledgement(stored->number);
  if (node.state.get(kEventNamespace, key)) return event_response(node, id);
  const Caller& caller = *call.caller;
  const contract::Acknowledgement by{.user = caller.user,
                                     .name = name_of_acknowledger(node.state, caller),
                                     .at = {node.cluster_stamp(now).wall_ms}};
  // If the event was dropped meanwhile, or somebody else was faster, nothing is written.
  ClientWrite write = write_by(
      caller,
      BatchOp{std::string(kEventNamespace),
              {{events::key_of_event(stored->number), CompareTarget::kExists, CompareRelation::kEqual, 1, {}},
               {key, CompareTarget::kExists, CompareRelation::kEqual, 0, {}}},
              {{StepKind::kPut, key, Blob(events::encode(by)), ""}},
              std::vector<BatchStep>{}});
  // Other keys of the system need an administrator.
  write.authority = caller.authority(UserRole::kOperator);
  return Write{std::move(write), [&node, id](const WriteResult& result, Now) -> Step {
                 if (result.outcome != Outcome::kOk) return write_problem(result);
                 return event_response(node, id);
               }};
}

const Operation kEventOperations[] = {
    {.route = contract::kListEvents,
     .id = "clusterEvents",
     .summary = "List the history of findings and alarms, newest first",
     .description = "Reads this node's local state by default, so it works without a leader.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .query = {kConsistency,
               kMinRevision,
               kMaxStaleness,
               kLimit,
               kCursor,
               {"state", one_of("open ended"), "Filter by state."},
               {"since", kText,
                "Only events that had not ended before this time, such as 2026-03-01T12:00:00Z."},
               {"code", kText, "Filter by event code, for example silent."}},
     .results = {{200, "A page of events.", {kStaleness}}},
     .handler = reading(Consistency::kStale, events_response)},
    {.route = contract::kGetEvent,
     .id = "clusterEvent",
     .summary = "Get an event",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The event.", {kStaleness}}},
     .errors = {404},
     .handler = reading(Consistency::kStale, one_event_response)},
    {.route = contract::kAcknowledgeEvent,
     .id = "acknowledgeEvent",
     .summary = "Acknowledge an event",
     .description = "Only the first acknowledgement is recorded. Acknowledging an event does not resolve it.",
     .need = Need::kOperator,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The event."}},
     .errors = {404},
     .handler = acknowledge_event},
};

}  // namespace

std::span<const Operation> event_operations() { return kEventOperations; }

}  // namespace patronus::api
