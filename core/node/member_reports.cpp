#include "core/node/member_reports.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/limits.h"

namespace patronus {
namespace {

std::vector<MemberView> views_of_leader(const Raft& raft, const Leader& leader, Now now) {
  std::vector<MemberView> views;
  views.reserve(raft.log().configuration().members.size());
  for (const Member& member : raft.log().configuration().members) {
    if (member.id == raft.self()) {
      views.push_back(
          {member.id, true, raft.log().durable(), raft.applied(), 0, raft.is_draining(), raft.room(), {}});
      continue;
    }
    const Peer& peer = leader.peers.at(member.id);
    const bool is_known = peer.contact.ever();
    views.push_back({member.id,
                     is_known && !raft.is_silent(now, member.id, peer),
                     peer.progress.match(),
                     peer.report.applied,
                     is_known ? in_ms(now.mono - peer.contact.last()) : -1,
                     peer.report.draining,
                     peer.report.room,
                     {}});
  }
  return views;
}

// A member without the latest configuration may lack everything, however short the log is.
uint64_t lag_of(const Progress& progress, const Log& log) {
  const bool is_near = progress.state() != ProgressState::kSnapshot &&
                       progress.match() >= log.configuration_index() &&
                       log.bytes_after(progress.match()) <= limits::kLagBytesMax;
  return is_near ? log.last_index().value - progress.match().value : std::numeric_limits<uint64_t>::max();
}

}  // namespace

Blob encode_views(const std::vector<MemberView>& views) {
  std::string bytes;
  bytes.reserve(views.size() * sizeof(MemberView));
  OutputArchive{Writer(bytes)}(views, limits::kMembersMax, 0);
  return Blob(std::move(bytes));
}

std::optional<std::vector<MemberView>> decode_views(std::string_view bytes) {
  Reader in(bytes);
  std::vector<MemberView> views;
  InputArchive{in}(views, limits::kMembersMax, 30);
  return in.done() ? std::optional(std::move(views)) : std::nullopt;
}

std::vector<MemberView> reported_views(const Raft& raft) {
  return decode_views(raft.leader_report().view()).value_or(std::vector<MemberView>{});
}

std::vector<MemberView> member_views(const Raft& raft, Now now) {
  if (raft.log().configuration().empty()) return {};
  const auto* leader = std::get_if<Leader>(&raft.role());
  return leader == nullptr ? reported_views(raft) : views_of_leader(raft, *leader, now);
}

std::map<NodeId, MemberHealth> member_health(const Raft& raft, Now now) {
  std::map<NodeId, MemberHealth> health;
  const auto* leader = std::get_if<Leader>(&raft.role());
  if (leader == nullptr) {
    for (const MemberView& view : reported_views(raft)) {
      const uint64_t lag = raft.leader_commit().value - std::min(raft.leader_commit(), view.match).value;
      health[view.id] = {view.healthy, !view.healthy, view.draining,
                         lag,          Duration{},    view.room > LogSpace::kNone};
    }
    return health;
  }
  health[raft.self()] = {true, false, raft.is_draining(), 0, Duration::max(), raft.room() > LogSpace::kNone};
  for (const auto& [id, peer] : leader->peers) {
    if (leader->departing.contains(id) || leader->observers.contains(id)) continue;
    // A new leader hasn't heard anybody yet. Until a contact timeout has passed, it doesn't know which
    // members are silent.
    const bool silent = raft.is_silent(now, id, peer);
    const bool healthy = peer.contact.ever() && !silent;
    health[id] = {healthy,
                  silent,
                  peer.report.draining,
                  lag_of(peer.progress, raft.log()),
                  healthy ? now.mono - peer.contact.steady_since() : Duration{},
                  peer.report.room > LogSpace::kNone,
                  peer.report.room != LogSpace::kUnknown};
  }
  return health;
}

Blob MemberReports::for_members(const Raft& raft, Now now) const {
  std::vector<MemberView> views = member_views(raft, now);
  for (MemberView& view : views) {
    view.disk = view.id == raft.self() ? epochs_.own()
                                       : epochs_.kept(raft.log().configuration().find(view.id)->incarnation);
  }
  return encode_views(views);
}

Blob MemberReports::for_leader(const Raft& raft) const {
  const int64_t us = std::clamp<int64_t>(write_pace_.count() / 1'000, write_pace_ > Duration{0} ? 1 : 0,
                                         std::numeric_limits<uint32_t>::max());
  const Member* leader = raft.log().configuration().find(raft.leader());
  const DiskEpoch known = leader == nullptr ? DiskEpoch{} : epochs_.kept(leader->incarnation);
  const uint8_t priority = reaches_majority_ ? priority_ : uint8_t{0};
  const Member* self = raft.log().configuration().find(raft.self());
  const bool is_learner = self == nullptr || self->state == MemberState::kLearner;
  return encode_report(
      {priority, static_cast<uint32_t>(us), epochs_.own(), known, is_learner ? memory_bytes_ : std::nullopt});
}

}  // namespace patronus
