#include "io/services/web/event_finder.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/services/sdwan/probes/site_health.h"
#include "io/services/web/limits.h"

namespace patronus {
namespace {

template <typename Put>
ClusterEvent make_event(std::string_view type, Index revision, int64_t wall_ms, const Put& put) {
  ClusterEvent event{revision, wall_ms, false, {}};
  json::Writer out(event.text);
  out.begin_object().field("type", type).field("timestamp", rfc3339(wall_ms)).begin_object("data");
  put(out);
  out.finish();
  return event;
}

// What everybody may know of an action on a site, policy or node.
std::optional<ClusterEvent> public_event(const AuditRecord& record) {
  const size_t dot = std::min(record.action.find('.'), record.action.size());
  const std::string_view type = std::string_view(record.action).substr(0, dot);
  if (type != "site" && type != "policy" && type != "node") return std::nullopt;
  return make_event(type, record.index, record.wall_ms, [&](json::Writer& out) {
    out.field("action", std::string_view(record.action).substr(dot + 1)).field("id", record.object);
    // The name of a site or policy. A node's record also says who admitted it.
    if (type != "node" && !record.detail.empty()) out.field("name", record.subject());
  });
}

ClusterEvent audit_event(const AuditRecord& record) {
  ClusterEvent event = make_event("audit", record.index, record.wall_ms, [&](json::Writer& out) {
    out.field("revision", record.index.value);
    json::text_or_null(out, "user_id", record.user);
    out.field("action", record.action).field("object", record.object).field("detail", record.detail_text());
  });
  event.is_for_admins = true;
  return event;
}

// Brings `known` up to date with one key of an ordered walk over all; `at` is the position of the walk.
// Returns whether the status is another one than before, or is it again after a change. Times that are set
// back, because the cluster's time was wrong, are no change.
template <typename Map>
bool note(Map& known, typename Map::iterator& at, const typename Map::key_type& key,
          const typename Map::mapped_type& value) {
  while (at != known.end() && at->first < key) at = known.erase(at);
  if (at == known.end() || key < at->first) {
    known.emplace_hint(at, key, value);
    return true;
  }
  const bool is_new = at->second.first != value.first || at->second.second < value.second;
  at->second = value;
  ++at;
  return is_new;
}

}  // namespace

std::string reset_message(Index revision, int64_t wall_ms) {
  return make_event("reset", revision, wall_ms,
                    [&](json::Writer& out) { out.field("revision", revision.value); })
      .text;
}

std::vector<ClusterEvent> EventFinder::find(const StateView& store) {
  std::vector<ClusterEvent> found;
  const bool is_first = !std::exchange(has_begun_, true);
  if (!is_first && store.applied() == seen_) return found;
  skip_forgotten(store);
  add_records(store, found);
  add_leaders(store, found);
  std::stable_sort(found.begin(), found.end(),
                   [](const ClusterEvent& a, const ClusterEvent& b) { return a.revision < b.revision; });
  // At first, a status older than all known events is none.
  int64_t since_ms = 0;
  if (is_first && forgotten_ && !found.empty()) {
    const auto is_older = [](const ClusterEvent& a, const ClusterEvent& b) { return a.wall_ms < b.wall_ms; };
    since_ms = std::min_element(found.begin(), found.end(), is_older)->wall_ms;
  }
  add_statuses(store, since_ms, found);
  seen_ = store.applied();
  for (ClusterEvent& event : found) event.found_at = seen_;
  return found;
}

// Only the latest records count. The audit log drops old ones by kind, but never such recent ones.
void EventFinder::skip_forgotten(const StateView& store) {
  static_assert(limits::kEventsKept / 2 < limits::kAuditKept / 3);
  const AuditLog::Records& records = store.tables().audit();
  Index known;  // everything after this is there
  if (records.size() > limits::kEventsKept / 2)
    known = std::prev(records.end(), limits::kEventsKept / 2)->first.prev();
  if (store.leader_changes() != leader_changes_) {
    const History leaders = store.history();
    if (leaders.total > leaders.changes.size()) known = std::max(known, leaders.changes.back().index.prev());
  }
  if (known > seen_) forgotten_ = seen_ = known;
}

void EventFinder::add_records(const StateView& store, std::vector<ClusterEvent>& found) const {
  const AuditLog::Records& records = store.tables().audit();
  for (auto at = records.upper_bound(MUTANT(kSkipFirstEvent) ? seen_.next() : seen_); at != records.end();
       ++at) {
    const AuditRecord& record = at->second;
    found.push_back(audit_event(record));
    if (std::optional<ClusterEvent> event = public_event(record)) found.push_back(std::move(*event));
    if (record.action == "state.restore" || record.action == "sites.change" ||
        record.action.ends_with(".import"))
      found.push_back({record.index, record.wall_ms, false, reset_message(record.index, record.wall_ms)});
  }
}

void EventFinder::add_leaders(const StateView& store, std::vector<ClusterEvent>& found) {
  if (std::exchange(leader_changes_, store.leader_changes()) == store.leader_changes()) return;
  for (const LeaderChange& change : store.history().changes) {
    if (change.index <= seen_) break;
    found.push_back(make_event("leader", change.index, change.stamp.wall_ms, [&](json::Writer& out) {
      out.field("leader", change.leader)
          .field("term", change.term.value)
          .field("cause", cause_name(change.cause));
    }));
  }
}

// The state has the latest status of each site and path, and since when. An event's revision is one at which
// the status had changed already. So a client that resumes may hear of a status twice, but never misses one.
void EventFinder::add_statuses(const StateView& store, int64_t since_ms, std::vector<ClusterEvent>& found) {
  const Tables& tables = store.tables();
  const Index revision = store.applied();
  // A site that was never probed has no time.
  since_ms = std::max<int64_t>(since_ms, 1);
  auto site = sites_.begin();
  for (const auto& [id, entity] : tables.sites()) {
    const sdwan::SiteHealth health = sdwan::health_of(tables, entity);
    const bool is_new = note(sites_, site, id, {health.status, health.since_wall_ms});
    if (!is_new || health.since_wall_ms < since_ms) continue;
    found.push_back(make_event("site", revision, health.since_wall_ms, [&](json::Writer& out) {
      out.field("action", "status").field("id", entity.id).field("name", entity.fields.name);
      out.field("status", health.status);
    }));
  }
  sites_.erase(site, sites_.end());
  auto path = paths_.begin();
  for (const auto& [key, state] : tables.paths()) {
    const bool is_new = state && note(paths_, path, key, {state->verdict.status, state->since_wall_ms});
    if (!is_new || state->since_wall_ms < since_ms) continue;
    found.push_back(make_event("path", revision, state->since_wall_ms, [&](json::Writer& out) {
      out.field("id", path_id(key)).field("status", sdwan::path_status_text(state->verdict.status));
      out.field("source_site", key.source_site).field("destination_site", key.destination_site);
      out.field("source_endpoint", key.source_endpoint);
      out.field("destination_endpoint", key.destination_endpoint);
    }));
  }
  paths_.erase(path, paths_.end());
}

}  // namespace patronus
