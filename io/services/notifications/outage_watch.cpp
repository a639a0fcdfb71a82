#include "io/services/notifications/outage_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/base/archive.h"
#include "core/base/hash.h"
#include "io/contract/cluster/upgrade.h"
#include "io/services/events/records.h"
#include "io/services/notifications/limits.h"

namespace patronus::notify {
namespace {

// A node's on-disk record of the outage that it has reported. A note with another format or cluster, or with
// a wrong checksum, is ignored.
struct OutageNote {
  uint32_t format = 1;
  std::string cluster = {};
  Outage outage = {};
  uint64_t checksum = 0;    // of the outage
  int64_t reported_ms = 0;  // by the machine's clock

  void serialize(auto& ar) {
    ar(format);
    ar.check(format == 1);
    ar(cluster, kStoredBytesMax);
    ar(outage);
    ar(checksum);
    ar(reported_ms);
  }
};

uint64_t next_outage_number(const StateView& state) {
  const Stored<Outages> outages = stored<Outages>(state, kOutagesKey);
  uint64_t highest = outages.skipped;
  for (const Outage& outage : outages.all) highest = std::max(highest, outage.number);
  return highest + 1;
}

// Describes the outage from this node's view. The other nodes may still have a quorum without it.
std::string outage_text(const Status& status) {
  if (status.writes == WriteService::kDisksFull)
    return "writes are unavailable: a majority of the nodes have full disks or are lagging";
  if (status.writes == WriteService::kUpgradePending)
    return contract::version_too_old(status.cluster_version);
  const auto heard = std::ranges::count_if(status.nodes, [&](const NodeView& member) {
    return member.voter && (member.healthy || member.id == status.id);
  });
  return "node " + status.id + " has lost quorum. It can reach " + std::to_string(heard) + " of " +
         std::to_string(contract::count_voters(status.nodes)) + " voters including itself, but " +
         std::to_string(status.quorum) +
         " are required. Either writes are unavailable or this node is isolated";
}

// Returns the outage's event id, which derives from the last leader before the outage. This node may already
// know a later leader.
std::string event_of_outage(const StateView& state, int64_t began_ms) {
  const std::vector<LeaderChange> leaders = state.history().changes;
  if (leaders.empty()) return "";
  const auto before = std::ranges::find_if(
      leaders, [&](const LeaderChange& change) { return change.stamp.wall_ms <= began_ms; });
  return events::id_of_outage_after(before != leaders.end() ? *before : leaders.front());
}

// Finds the latest outage in the leader history. It has no event id unless its event exists. With a single
// voter, no node can have reported an outage.
std::optional<Outage> last_outage_in_history(const StateView& state, const Happenings& happenings,
                                             Duration shortest) {
  if (state.members().configuration().voters() < 2) return std::nullopt;
  const std::vector<LeaderChange> changes = state.history().changes;
  const Index examined_through = events::head_of(state).outage;
  for (size_t i = 0; i + 1 < changes.size(); ++i) {
    const LeaderChange& change = changes[i];
    const LeaderChange& before = changes[i + 1];
    const int64_t length_ms = events::leaderless_ms_max(before, change);
    if (length_ms < in_ms(shortest)) continue;
    const events::StoredEvent* stored_event = events::outage_after(happenings.events, before);
    // The upper bound is long, but a node knows that the real time was short.
    if (stored_event == nullptr && !change.leaderless_ms && change.index <= examined_through) continue;
    Outage outage{.number = next_outage_number(state),
                  .code = kOutageCode,
                  .text = events::text_of_outage(length_ms, !change.leaderless_ms),
                  .began_ms = change.stamp.wall_ms - length_ms,
                  .ended_ms = change.stamp.wall_ms};
    if (stored_event != nullptr) {
      outage.event = stored_event->event.id;
      outage.text = stored_event->event.text;
      outage.began_ms = stored_event->event.began_at.unix_ms;
    }
    return outage;
  }
  return std::nullopt;
}

}  // namespace

int64_t present_ms(const api::View& node, Now now) {
  const int64_t stamp_ms = node.cluster_stamp(now).wall_ms;
  return node.gateway.vouches(now) ? stamp_ms : std::max(stamp_ms, now.wall.unix_ms);
}

void OutageWatch::recall(Now now) {
  std::optional<OutageNote> note = deserialized<OutageNote>(node_.ports.noted_outage());
  if (!note || note->cluster != node_.gateway.cluster_id().hex() ||
      note->checksum != hash64(serialized(note->outage)))
    return;
  outage_ = std::move(note->outage);
  // The clock may have been set. A report in the future would be later than every end that is recorded.
  const int64_t wall_ms = now.wall.unix_ms;
  const int64_t reported_ms = std::clamp(note->reported_ms, wall_ms - in_ms(kReportAgeMax), wall_ms);
  last_report_ = now.mono - std::chrono::milliseconds(wall_ms - reported_ms);
  is_recalled_ = true;
}

void OutageWatch::observe(const Status& status, Now now) {
  if (!std::exchange(has_read_note_, true)) recall(now);
  is_due_ = false;
  if (outage_ && is_recorded(now)) {
    outage_.reset();
    last_report_.reset();
    node_.ports.note_outage("");
  }
  const bool votes = std::ranges::any_of(
      status.nodes, [&](const NodeView& member) { return member.id == status.id && member.voter; });
  if (status.writes == WriteService::kServed || !votes) {
    failing_since_.reset();
    if (!last_report_) outage_.reset();
    return;
  }
  failing_since_ = failing_since_.value_or(now.mono);
  const int64_t rank = std::ranges::count_if(status.nodes, [&](const NodeView& member) {
    return member.voter && member.healthy && member.id < status.id && member.role != "nonmember";
  });
  const Duration hold = events::shortest_outage(node_.gateway.contact_timeout()) + kOutageMargin;
  if (now.mono - *failing_since_ < hold + rank * kOutageStagger) return;
  is_due_ = true;
  // The targets may have got an all-clear while this node was down.
  if (std::exchange(is_recalled_, false) && outage_) outage_->told.clear();
  if (last_report_) return;
  const bool is_full = status.writes == WriteService::kDisksFull;
  const int64_t began_ms = cluster_time_of(*failing_since_, now);
  outage_ = Outage{.number = next_outage_number(node_.state),
                   .event = is_full ? "" : event_of_outage(node_.state, began_ms),
                   .code = is_full ? "disks_full" : kOutageCode,
                   .text = outage_text(status),
                   .began_ms = began_ms};
}

void OutageWatch::note_report(const std::string& target, bool is_delivered, Now now) {
  if (!outage_) return;
  if (is_delivered && !std::ranges::contains(outage_->told, target)) outage_->told.push_back(target);
  note_attempt(now);
}

void OutageWatch::note_attempt(Now now) {
  if (!outage_) return;
  last_report_ = now.mono;
  node_.ports.note_outage(serialized(OutageNote{.cluster = node_.gateway.cluster_id().hex(),
                                                .outage = *outage_,
                                                .checksum = hash64(serialized(*outage_)),
                                                .reported_ms = now.wall.unix_ms}));
}

int64_t OutageWatch::cluster_time_of(Instant instant, Now now) const {
  return present_ms(node_, now) - in_ms(now.mono - instant);
}

// An end that was recorded before this node's last report doesn't count: the target needs another all-clear.
bool OutageWatch::is_recorded(Now now) const {
  if (!outage_ || !last_report_) return false;
  return std::ranges::any_of(stored<Outages>(node_.state, kOutagesKey).all, [&](const Outage& recorded) {
    return recorded.number == outage_->number && recorded.ended_ms >= cluster_time_of(*last_report_, now);
  });
}

std::optional<BatchOp> OutageWatch::own_end(Now now) {
  if (!outage_ || failing_since_ || !node_.gateway.vouches(now)) return std::nullopt;
  return record(*outage_, now);
}

std::optional<BatchOp> OutageWatch::orphaned_end(const Happenings& happenings, int64_t since_ms, Now now) {
  const StateView& state = node_.state;
  if (leader_changes_checked_ == state.leader_changes()) return std::nullopt;
  for (const Outage& recorded : stored<Outages>(state, kOutagesKey).all)
    since_ms = std::max(since_ms, recorded.ended_ms);
  std::optional<Outage> outage =
      last_outage_in_history(state, happenings, events::shortest_outage(node_.gateway.contact_timeout()));
  // A pause can't begin during an outage, so a pause that covers the end of the outage covers all of it.
  if (!outage || outage->ended_ms <= since_ms ||
      stored<QuietTime>(state, kQuietKey).covers(outage->ended_ms, outage->ended_ms)) {
    leader_changes_checked_ = state.leader_changes();
    orphaned_since_.reset();
    return std::nullopt;
  }
  orphaned_since_ = orphaned_since_.value_or(now.mono);
  const Duration wait = outage->event.empty() ? kOutageEventWait : kOutageRecordWait;
  if (now.mono - *orphaned_since_ < wait) return std::nullopt;
  return record(std::move(*outage), now);
}

// Waits until orphaned_end() has nothing to record, because that record needs the number that the reporting
// node has used.
std::optional<BatchOp> OutageWatch::skipped_number(const Happenings& happenings, Now now) {
  if (leader_changes_checked_ != node_.state.leader_changes() || now.mono < next_write_) return std::nullopt;
  uint64_t last_end = 0;
  for (const events::StoredEvent& entry : happenings.events) {
    if (entry.ended > last_end && entry.event.code == "silent") last_end = entry.ended;
  }
  if (last_end <= happenings.outages.skipped_for) return std::nullopt;
  next_write_ = now.mono + kWriteTimeout;
  Stored<Outages> outages = stored<Outages>(node_.state, kOutagesKey);
  outages.skipped = next_outage_number(node_.state);
  outages.skipped_for = last_end;
  return Batch().unchanged(kOutagesKey, "", outages.revision).put<Outages>(kOutagesKey, "", outages).take();
}

std::optional<BatchOp> OutageWatch::record(Outage outage, Now now) {
  if (now.mono < next_write_) return std::nullopt;
  next_write_ = now.mono + kWriteTimeout;
  Stored<Outages> outages = stored<Outages>(node_.state, kOutagesKey);
  outage.recorded = node_.state.applied();
  outage.ended_ms = std::max(outage.ended_ms, node_.cluster_stamp(now).wall_ms);
  if (outages.all.size() >= kOutagesKept) outages.all.erase(outages.all.begin());
  outages.all.push_back(std::move(outage));
  return Batch().unchanged(kOutagesKey, "", outages.revision).put<Outages>(kOutagesKey, "", outages).take();
}

}  // namespace patronus::notify
