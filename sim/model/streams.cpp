// What watches and the WebSocket of events must send.
#include <algorithm>
#include <tuple>

#include "sim/model/model.h"
#include "sim/world/violation.h"

namespace patronus::sim::model {
namespace {

// A watch ends this soon after its caller has lost the right.
constexpr int64_t kWatchEndMs = 3'000;

bool is_event_socket(const Request& watch) { return watch.action == "GET /api/v1/ws/events"; }

std::optional<Json> server_sent_event(const Request& watch, const Change& change) {
  Json event = change.after
                   ? with(http_item(change.key, *change.after), {{"event", "put"}})
                   : object({{"event", "delete"}, {"key", change.key}, {"mod_revision", change.revision}});
  if (watch.args.contains("namespace")) {
    const bool is_watched =
        change.space == watch.args.at("namespace") && change.key.starts_with(watch.args.at("prefix"));
    return is_watched ? std::optional(event) : std::nullopt;
  }
  List positions;
  const List& watches = list_of(watch.body, "watches");
  for (size_t i = 0; i < watches.size(); ++i) {
    if (change.space == text_of(watches[i], "namespace") &&
        change.key.starts_with(text_of(watches[i], "prefix")))
      positions.push_back(to_json(i));
  }
  if (positions.empty()) return std::nullopt;
  return with(event, {{"watches", positions}, {"namespace", change.space}});
}

std::optional<Json> etcd_event(const Json& watch, const Change& change, const Numbering& numbering) {
  const List& filters = list_of(watch, "filters");
  const bool is_filtered =
      std::count(filters.begin(), filters.end(), Json(change.after ? "NOPUT" : "NODELETE")) > 0;
  if (change.space != "etcd" || is_filtered || !is_in_range(watch, change.key)) return std::nullopt;
  Json event =
      object({{"kv", etcd_item(change.key,
                               numbering.shown(change.after.value_or(Key{.modified = change.revision})))}});
  if (!change.after) event = with(event, {{"type", "DELETE"}});
  if (change.before && flag_of(watch, "prev_kv"))
    event = with(event, {{"prev_kv", etcd_item(change.key, numbering.shown(*change.before))}});
  return event;
}

void add_socket_events(const AuditRecord& record, List& events) {
  events.push_back(object({{"type", "audit"}, {"data", audit_item(record)}}));
  const size_t dot = record.action.find('.');
  const std::string type = record.action.substr(0, dot);
  if (type != "site" && type != "policy") return;
  Json data = object({{"action", record.action.substr(dot + 1)}, {"id", record.object}});
  if (record.detail != Json("")) data = with(data, {{"name", record.detail}});
  events.push_back(object({{"type", type}, {"data", data}}));
}

// The order of different keys within a revision isn't promised, nor that of audit records among other events.
void sort_where_unordered(const Request& watch, List& events) {
  if (is_event_socket(watch)) {
    std::stable_partition(events.begin(), events.end(),
                          [](const Json& event) { return text_of(event, "type") == "audit"; });
    return;
  }
  const auto position = [](const Json& event) {
    const Json& item = has(event, "kv") ? event.get("kv") : event;
    return std::tuple(number_of(item, "mod_revision"), text_of(item, "namespace"), text_of(item, "key"));
  };
  for (auto first = events.begin(); first != events.end();) {
    const auto is_later = [&](const Json& event) {
      return std::get<0>(position(event)) != std::get<0>(position(*first));
    };
    const auto last = std::find_if(first, events.end(), is_later);
    std::stable_sort(first, last, [&](const Json& a, const Json& b) { return position(a) < position(b); });
    first = last;
  }
}

}  // namespace

List Model::expected_events(const Request& watch, int64_t after, int64_t last) const {
  List events;
  const auto is_within = [&](int64_t revision) { return revision > after && revision <= last; };
  if (is_event_socket(watch)) {
    for (const AuditRecord& record : history_.audit) {
      if (is_within(record.revision) && at(record.revision).is_known) add_socket_events(record, events);
    }
    return events;
  }
  const Numbering numbering = state().numbering("etcd");
  for (const Change& change : history_.changes) {
    if (!is_within(change.revision)) continue;
    const std::optional<Json> event = watch.is_etcd()
                                          ? etcd_event(watch.body.get("create_request"), change, numbering)
                                          : server_sent_event(watch, change);
    if (event) events.push_back(*event);
  }
  return events;
}

void Model::check_events(const Request& watch, List events, int64_t after, int64_t last) const {
  const std::string range =
      describe(watch) + " after revision " + std::to_string(after) + " and up to " + std::to_string(last);
  if (last < after || last > revision())
    throw Violation("model", range + " is no possible range of revisions");
  if (!is_event_socket(watch) && was_restored_between(after, last))
    throw Violation("model", range + " leads past a restore");
  for (const std::string& space : spaces_of(watch)) {
    if (history_.clearings.upper_bound({space, after}) != history_.clearings.upper_bound({space, last}))
      throw Violation("model", range + " leads past the clearing of " + space);
  }
  List expected = expected_events(watch, after, last);
  // The model has no records of other clients' writes.
  std::erase_if(events, [&](const Json& event) {
    return text_of(event, "type") == "audit" &&
           !at(std::min(number_of(event.get("data"), "revision"), last)).is_known;
  });
  sort_where_unordered(watch, expected);
  sort_where_unordered(watch, events);
  for (size_t i = 0; i < std::min(expected.size(), events.size()); ++i) {
    if (!has(expected[i], "prev_kv") || has(events[i], "prev_kv")) continue;
    if (may_lack_values(
            watch, state().numbering("etcd").index_of(number_of(expected[i].get("kv"), "mod_revision")) - 1))
      expected[i].get<picojson::object>().erase("prev_kv");
  }
  if (!matches(to_json(expected), to_json(events)))
    throw Violation("model", range + " sends " + shown(to_json(events)) + ", but the model has " +
                                 shown(to_json(expected)));
}

void Model::check_still_admitted(Call call, int64_t reached, int64_t now_ms) const {
  call.began_ms = std::max(call.began_ms, at(reached).committed_ms - kWatchEndMs);
  call.began = std::max(call.began, reached);
  check_admission(call, 0, now_ms);
}

void Model::check_compacted(const Request& watch, int64_t after) const {
  const auto is_compacted = [&](const std::string& space) { return state().usage.at(space).oldest > after; };
  if (std::ranges::none_of(spaces_of(watch), is_compacted))
    throw Violation("model", describe(watch) + " can't resume after revision " + std::to_string(after) +
                                 ", although nothing was compacted");
}

}  // namespace patronus::sim::model
