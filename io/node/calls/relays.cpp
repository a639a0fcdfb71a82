#include "io/node/calls/relays.h"

#include <algorithm>
#include <utility>

#include "io/node/limits.h"

namespace patronus {

bool Relays::begin(uint64_t ticket, const NodeId& to, const std::string& client, size_t bytes, Instant now,
                   Instant deadline) {
  const size_t share = shares_.take(client, bytes);
  if (share == 0) return false;
  waiting_[ticket] = {to, client, share, now, deadline};
  return true;
}

bool Relays::end(uint64_t ticket, const NodeId& from) {
  const auto at = waiting_.find(ticket);
  if (at == waiting_.end() || at->second.to != from) return false;
  shares_.give_back(at->second.client, at->second.share);
  waiting_.erase(at);
  return true;
}

template <typename Condition>
std::vector<Relays::Ended> Relays::take_if(Condition condition) {
  std::vector<Ended> ended;
  for (const auto& [ticket, waiting] : waiting_) {
    if (condition(waiting)) ended.push_back({ticket, waiting.to});
  }
  for (const Ended& one : ended) (void)end(one.ticket, one.node);
  return ended;
}

std::vector<Relays::Ended> Relays::take_late(Instant now) {
  return take_if([&](const Waiting& waiting) { return waiting.deadline <= now; });
}

std::vector<Relays::Ended> Relays::take_lost(const NodeId& node) {
  return take_if([&](const Waiting& waiting) { return waiting.to == node; });
}

Instant Relays::deadline() const {
  Instant first = Instant::never();
  for (const auto& [ticket, waiting] : waiting_) first = std::min(first, waiting.deadline);
  return first;
}

std::set<NodeId> Relays::asked_until(Instant at) const {
  std::set<NodeId> nodes;
  for (const auto& [ticket, waiting] : waiting_) {
    if (waiting.since <= at) nodes.insert(waiting.to);
  }
  return nodes;
}

std::optional<ConnId> Relays::admit(Asker&& asker) {
  if (askers_.size() >= limits::kRelaysServedMax) return std::nullopt;
  askers_.emplace(next_conn_, std::move(asker));
  return next_conn_++;
}

const Relays::Asker* Relays::asker(ConnId conn) const {
  const auto at = askers_.find(conn);
  return at == askers_.end() ? nullptr : &at->second;
}

Relays::Asker Relays::take_asker(ConnId conn) { return std::move(askers_.extract(conn).mapped()); }

}  // namespace patronus
