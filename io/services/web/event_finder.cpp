#include "io/services/web/event_finder.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/services/web/limits.h"

namespace patronus {
namespace {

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

}  // namespace

ClusterEvent make_event(std::string_view type, Index revision, int64_t wall_ms,
                        const std::function<void(json::Writer&)>& put) {
  ClusterEvent event{revision, wall_ms, false, {}};
  json::Writer out(event.text);
  out.begin_object().field("type", type).field("timestamp", rfc3339(wall_ms)).begin_object("data");
  put(out);
  out.finish();
  return event;
}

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
  if (bundled_ != nullptr) bundled_->add_status_events(since_ms, found);
  seen_ = store.applied();
  for (ClusterEvent& event : found) event.found_at = seen_;
  return found;
}

// Only the latest records count. The audit log drops old ones by kind, but never such recent ones.
void EventFinder::skip_forgotten(const StateView& store) {
  static_assert(limits::kEventsKept / 2 < limits::kAuditKept / 3);
  const AuditLog::Records& records = store.audit();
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
  const AuditLog::Records& records = store.audit();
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

}  // namespace patronus
