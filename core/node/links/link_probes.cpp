#include "core/node/links/link_probes.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace patronus {
namespace {

// A row is first-hand for this long after its own node has sent it. Only first-hand rows are relayed, and a
// relayed row never replaces a first-hand row.
constexpr Duration kFirstHandRow = 2 * limits::kLinkProbeInterval;

}  // namespace

bool LinkProbes::is_active() const {
  return !boot_.is_replica && raft_.hard_state().cluster_id && !raft_.log().configuration().empty();
}

Duration LinkProbes::silence() const { return std::max(raft_.contact_timeout(), limits::kLinkSilenceMin); }

// A probe promises nothing. If it waited for the disk like other messages, a slow disk would look like a slow
// link.
void LinkProbes::send(const NodeId& to, MessageBody body, Effects& out) const {
  out.emplace_back(Send{to, Message{raft_.hard_state().cluster_id, raft_.term(), std::move(body)}, {}});
}

void LinkProbes::probe_soon() {
  next_probe_ = std::min(next_probe_, probed_at_ + limits::kLinkProbePauseMin);
}

void LinkProbes::on_probe(Now now, const PeerMessage& event, LinkProbe&& probe, Effects& out) {
  if (!is_active() || !raft_.is_member(event.from, event.incarnation)) return;
  send(event.from, LinkProbeResponse{probe.sent_ns}, out);
  for (LinkRow& row : probe.rows) {
    if (row.node == boot_.id || raft_.log().configuration().find(row.node) == nullptr) continue;
    const bool is_relayed = row.node != event.from;
    const auto known = rows_.find(row.node);
    if (is_relayed && known != rows_.end() && !known->second.is_relayed &&
        now.mono - known->second.at <= kFirstHandRow)
      continue;
    if (row.handover_pause_ms > 0) {
      const Duration left = std::chrono::milliseconds(row.handover_pause_ms);
      handover_pause_ends_[row.node] = now.mono + std::min(left, limits::kLinkHandoverPause);
    }
    const NodeId id = row.node;
    rows_[id] = {std::move(row), now.mono, is_relayed};
  }
}

void LinkProbes::on_response(Now now, const PeerMessage& event, const LinkProbeResponse& response) {
  const auto found = meters_.find(event.incarnation);
  if (found == meters_.end()) return;
  LinkMeter& meter = found->second;
  const LinkState before = meter.state(now.mono, silence());
  meter.responded(Instant{response.sent_ns}, now.mono);
  if (event.from == raft_.leader()) node_.leader_round_trip = meter.recent_round_trip();
  if (meter.state(now.mono, silence()) != before) probe_soon();
}

void LinkProbes::synced(Now now, Duration pace) {
  if (pace < limits::kSlowSync || now.mono - synced_at_ > limits::kSyncValid) slow_sync_since_.reset();
  if (pace >= limits::kSlowSync && !slow_sync_since_) slow_sync_since_ = now.mono;
  sync_ = pace;
  synced_at_ = now.mono;
}

void LinkProbes::handed_over(Now now) {
  handover_pause_ends_[boot_.id] = now.mono + limits::kLinkHandoverPause;
  probe_soon();
}

bool LinkProbes::has_handed_over(const NodeId& id, Now now) const {
  const auto found = handover_pause_ends_.find(id);
  return found != handover_pause_ends_.end() && now.mono < found->second;
}

bool LinkProbes::has_any_handed_over(Now now) const {
  return std::ranges::any_of(handover_pause_ends_,
                             [&](const auto& pause) { return now.mono < pause.second; });
}

LinkRow LinkProbes::own_row(Instant now) {
  LinkRow row{.node = boot_.id};
  if (now - synced_at_ <= limits::kSyncValid) {
    row.sync_us = reported_us(sync_);
    row.has_slow_disk = slow_sync_since_ && synced_at_ - *slow_sync_since_ >= limits::kSlowSyncLasts;
  }
  if (const auto pause = handover_pause_ends_.find(boot_.id); pause != handover_pause_ends_.end())
    row.handover_pause_ms = static_cast<uint32_t>(in_ms(pause->second - now));
  for (const Member& member : raft_.log().configuration().members) {
    if (member.id == boot_.id) continue;
    const LinkMeter& meter = meters_.try_emplace(member.incarnation, now).first->second;
    row.links.push_back(meter.report(member.id, now, silence()));
  }
  return row;
}

void LinkProbes::step(Now now, Effects& out) {
  if (now.mono < next_probe_ || !is_active()) return;
  // This process was stopped meanwhile, so the lack of responses says nothing about its links.
  if (now.mono - probed_at_ > silence() - limits::kLinkProbeInterval) meters_.clear();
  probed_at_ = now.mono;
  next_probe_ = now.mono + limits::kLinkProbeInterval;
  const Configuration& configuration = raft_.log().configuration();
  std::erase_if(meters_, [&](const auto& meter) { return !configuration.has(meter.first); });
  std::erase_if(rows_, [&](const auto& row) { return now.mono - row.second.at > silence(); });
  std::erase_if(handover_pause_ends_, [&](const auto& pause) { return now.mono >= pause.second; });
  if (!node_.is_member()) return;
  rows_[boot_.id] = {own_row(now.mono), now.mono};
  for (const Member& member : configuration.members) {
    if (!meters_.contains(member.incarnation) || !node_.reaches(member.id, member.incarnation)) continue;
    LinkProbe probe{.sent_ns = now.mono.ns};
    // Relay the rows of members whose link to the receiver is down.
    for (const auto& [id, heard] : rows_) {
      const bool is_first_hand = !heard.is_relayed && now.mono - heard.at <= kFirstHandRow;
      if (id == boot_.id || (is_first_hand && configuration.find(id) != nullptr &&
                             heard.row.state_of(member.id) == LinkState::kDown))
        probe.rows.push_back(heard.row);
    }
    send(member.id, std::move(probe), out);
  }
}

std::optional<Instant> LinkProbes::last_response(const Member& member) const {
  const auto found = meters_.find(member.incarnation);
  return found == meters_.end() ? std::nullopt : found->second.last_response();
}

LinkMatrix LinkProbes::matrix(Now now) const {
  const Configuration& configuration = raft_.log().configuration();
  LinkMatrix::Rows rows{};
  for (size_t i = 0; i < configuration.members.size(); ++i) {
    const auto heard = rows_.find(configuration.members[i].id);
    if (heard != rows_.end() && now.mono - heard->second.at <= silence()) rows.at(i) = &heard->second.row;
  }
  return {configuration, rows};
}

}  // namespace patronus
