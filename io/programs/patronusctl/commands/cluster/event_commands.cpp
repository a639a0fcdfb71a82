// patronusctl event.
#include <cctype>
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/text.h"
#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/contract/cluster/events.h"
#include "io/contract/limits.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/commands.h"

namespace patronus::ctl {
namespace {

struct EventOptions {
  std::string id;
  std::string code;
  std::string since;
  bool only_open = false;
  uint64_t limit = 100;
};

std::string start_of_events(const std::string& typed) {
  if (typed.empty()) return "";
  if (const std::optional<int64_t> time = parse_time(typed)) return rfc3339(*time);
  if (const std::optional<Duration> ago = parse_duration(typed)) return rfc3339(wall_now_ms() - in_ms(*ago));
  throw Stop{
      kUsage,
      "invalid --since: expected a duration such as 2h or 7d, or a timestamp such as 2026-03-01T12:00:00Z"};
}

std::string typed_event_id(std::string id) {
  std::erase_if(id, [](unsigned char c) { return std::isspace(c) != 0; });
  if (id.empty()) throw Stop{kUsage, "ID is empty; to find event ids, run patronusctl event list"};
  return ascii_lower(id);
}

std::string event_severity(const contract::ClusterEvent& event) {
  return event.severity == contract::EventSeverity::kCritical ? "critical" : "warning";
}

std::string event_end(const contract::ClusterEvent& event) {
  if (!event.is_open()) return rfc3339_seconds(event.ended_at.unix_ms / 1000);
  return event.in_maintenance ? "in maintenance" : "open";
}

int list_events(Cluster& cluster, const EventOptions& options) {
  const auto request = to(contract::kListEvents)
                           .query("limit", shown(options.limit))
                           .query("state", options.only_open ? "open" : "")
                           .query("since", start_of_events(options.since))
                           .query("code", options.code);
  const auto row_of = [](const contract::ClusterEvent& event) {
    return Rows{{"ID", event.id},
                {"STARTED", rfc3339_seconds(event.began_at.unix_ms / 1000)},
                {"ENDED", event_end(event)},
                {"SEVERITY", event_severity(event)},
                {"CODE", event.code},
                {"FLAPS", shown(event.flaps)},
                {"ACKNOWLEDGED", event.acknowledged ? event.acknowledged->name : "-"},
                {"PROBLEM", event.text}};
  };
  return print_list(cluster, request, row_of, options.limit);
}

int show_event(Cluster& cluster, const EventOptions& options) {
  const auto event = call(cluster, to(contract::kGetEvent, typed_event_id(options.id)));
  const auto& by = event->acknowledged;
  return tell_rows(cluster, event,
                   {{"id", event->id},
                    {"code", event->code},
                    {"severity", event_severity(*event)},
                    {"problem", event->text},
                    {"remedy", event->remedy},
                    {"started", rfc3339_seconds(event->began_at.unix_ms / 1000)},
                    {"ended", event_end(*event)},
                    {"flaps", shown(event->flaps)},
                    {"acknowledged", by ? by->name + " at " + rfc3339_seconds(by->at.unix_ms / 1000) : "-"}});
}

int acknowledge_one_event(Cluster& cluster, const EventOptions& options) {
  const auto event = call(cluster, to(contract::kAcknowledgeEvent, typed_event_id(options.id)).repeatable());
  const contract::Acknowledgement by = event->acknowledged.value_or(contract::Acknowledgement{});
  return tell(cluster, event, "event " + event->id + " was acknowledged by " + by.name);
}

}  // namespace

void add_event_commands(const Verb& top) {
  auto& options = top.keep<EventOptions>();
  const Option id("ID", options.id, "id as shown by event list");
  const Verb event = top.group("event", "View and acknowledge current and past problems.");
  event.add_diagnostic(
      "list", "List events, newest first.", {list_events, options},
      {{"--open", options.only_open, "show only open events"},
       {"--since", options.since,
        "show only events that were open within a duration such as 2h, or since a timestamp"},
       {"--code", options.code, "show only events with this code, such as silent or site_down"},
       Option("--limit", options.limit, "maximum number of events to list")
           .range(size_t{1}, limits::kListItemsMax)
           .with_default()});
  event.add_diagnostic("show", "Show an event and how to resolve it.", {show_event, options}, {id});
  event.add("acknowledge", "Acknowledge an event to record that you have seen it.",
            {acknowledge_one_event, options}, {id});
}

}  // namespace patronus::ctl
