#include "io/services/notifications/outage_watch.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "io/services/events/records.h"
#include "io/services/notifications/limits.h"

namespace patronus::notify {
namespace {

uint64_t next_outage_number(const StateView& state) {
  uint64_t highest = 0;
  for (const Outage& one : stored<Outages>(state, kOutagesKey).all) highest = std::max(highest, one.number);
  return highest + 1;
}

// The other nodes may well go on without this one.
std::string outage_text(const Status& status) {
  if (status.writes == WriteService::kDisksFull)
    return "nobody can write: a majority of the nodes has a full disk or is far behind";
  const auto heard = std::ranges::count_if(
      status.nodes, [&](const NodeView& one) { return one.voter && (one.healthy || one.id == status.id); });
  return "node " + status.id + " has no leader with a majority. It reaches " + std::to_string(heard) + " of " +
         std::to_string(contract::count_voters(status.nodes)) + " voters including itself, and " +
         std::to_string(status.quorum) + " are needed. Either nobody can write, or this node is cut off from the others";
}

}  // namespace

void OutageWatch::observe(const Status& status, Now now) {
  is_due_ = false;
  if (outage_ && is_recorded(now)) {
    outage_.reset();
    last_report_.reset();
  }
  const bool votes = std::ranges::any_of(status.nodes, [&](const NodeView& one) { return one.id == status.id && one.voter; });
  if (status.writes == WriteService::kServed || !votes) {
    failing_since_.reset();
    if (!last_report_) outage_.reset();
    return;
  }
  failing_since_ = failing_since_.value_or(now.mono);
  const int64_t rank = std::ranges::count_if(status.nodes, [&](const NodeView& one) {
    return one.voter && one.healthy && one.id < status.id && one.role != "nonmember";
  });
  const Duration hold = events::shortest_outage(node_.gateway.election_timeout()) + kOutageMargin;
  if (now.mono - *failing_since_ < hold + rank * kOutageStagger) return;
  is_due_ = true;
  if (last_report_) return;
  const bool is_full = status.writes == WriteService::kDisksFull;
  const std::vector<LeaderChange> leaders = node_.state.history().changes;
  outage_ = Outage{.number = next_outage_number(node_.state),
                   .event = is_full || leaders.empty() ? "" : events::id_of_outage_after(leaders.front()),
                   .code = is_full ? "disks_full" : kOutageCode,
                   .text = outage_text(status),
                   .began_ms = cluster_time_of(*failing_since_, now)};
}

void OutageWatch::note_report(const std::string& target, bool is_delivered, Now now) {
  if (!outage_) return;
  last_report_ = now.mono;
  if (is_delivered && std::ranges::count(outage_->told, target) == 0) outage_->told.push_back(target);
}

int64_t OutageWatch::cluster_time_of(Instant instant, Now now) const {
  return node_.cluster_stamp(now).wall_ms - in_ms(now.mono - instant);
}

// An end that was recorded before this node's last report doesn't count: the target needs another all-clear.
bool OutageWatch::is_recorded(Now now) const {
  if (!outage_ || !last_report_) return false;
  return std::ranges::any_of(stored<Outages>(node_.state, kOutagesKey).all, [&](const Outage& one) {
    return one.number == outage_->number && one.ended_ms >= cluster_time_of(*last_report_, now);
  });
}

std::optional<BatchOp> OutageWatch::own_end(Now now) {
  if (!outage_ || failing_since_ || !node_.gateway.vouches(now)) return std::nullopt;
  return record(*outage_, now);
}

std::optional<BatchOp> OutageWatch::orphaned_end(const Happenings& happenings, int64_t since_ms, Now now) {
  for (const Outage& one : happenings.outages.all) since_ms = std::max(since_ms, one.ended_ms);
  const auto latest_first = happenings.events | std::views::reverse;
  const auto last = std::ranges::find_if(latest_first, [](const events::StoredEvent& one) {
    return one.event.code == kOutageCode && one.ended != 0;
  });
  if (last == latest_first.end() || last->event.ended_at.unix_ms <= since_ms ||
      happenings.quiet.covers(last->event.began_at.unix_ms, last->event.ended_at.unix_ms)) {
    orphaned_since_.reset();
    return std::nullopt;
  }
  orphaned_since_ = orphaned_since_.value_or(now.mono);
  if (now.mono - *orphaned_since_ < kOutageRecordWait) return std::nullopt;
  return record({.number = next_outage_number(node_.state),
                 .event = last->event.id,
                 .code = kOutageCode,
                 .text = last->event.text,
                 .began_ms = last->event.began_at.unix_ms,
                 .ended_ms = last->event.ended_at.unix_ms},
                now);
}

std::optional<BatchOp> OutageWatch::record(Outage outage, Now now) {
  if (now.mono < next_write_) return std::nullopt;
  next_write_ = now.mono + kWritePatience;
  Stored<Outages> outages = stored<Outages>(node_.state, kOutagesKey);
  outage.recorded = node_.state.applied();
  outage.ended_ms = std::max(outage.ended_ms, node_.cluster_stamp(now).wall_ms);
  if (outages.all.size() >= kOutagesKept) outages.all.erase(outages.all.begin());
  outages.all.push_back(std::move(outage));
  return Batch().unchanged(kOutagesKey, "", outages.revision).put<Outages>(kOutagesKey, "", outages).take();
}

}  // namespace patronus::notify
