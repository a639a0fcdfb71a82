#include "io/node/clients/large_inputs.h"

#include <algorithm>
#include <utility>

#include "io/base/limits.h"

namespace patronus {

bool LargeInputs::may_read(ConnId conn, std::string_view client, Instant active_at, Instant now) {
  const auto [position, is_new] = positions_.try_emplace(conn);
  auto& [queue, own] = position->second;
  if (is_new) {
    queue = queues_.try_emplace(std::string(client)).first;
    own = queue->second.insert(queue->second.end(), {conn, active_at});
  }
  // An idle connection, such as one in an open transaction, doesn't block the connections behind it.
  size_t ahead = 0;
  for (auto other = queue->second.begin(); other != own && ahead < limits::kLargeInputsMax; ++other)
    if (other->waits || now - other->active_at < limits::kLargeInputSilence) ++ahead;
  const bool waits = ahead == limits::kLargeInputsMax;
  own->active_at = std::max(own->waits ? now : own->active_at, active_at);
  if (std::exchange(own->waits, waits) != waits) waits ? ++waiting_ : --waiting_;
  return !waits;
}

void LargeInputs::add_next(const Queue& queue, std::vector<ConnId>& conns) {
  size_t left = limits::kLargeInputsMax;
  for (auto entry = queue.begin(); entry != queue.end() && left > 0; ++entry) {
    if (!entry->waits) continue;
    conns.push_back(entry->conn);
    --left;
  }
}

std::vector<ConnId> LargeInputs::remove(ConnId conn) {
  std::vector<ConnId> next;
  const auto position = positions_.extract(conn);
  if (position.empty()) return next;
  const auto [queue, own] = position.mapped();
  if (own->waits) --waiting_;
  queue->second.erase(own);
  add_next(queue->second, next);
  if (queue->second.empty()) queues_.erase(queue);
  return next;
}

std::vector<ConnId> LargeInputs::take_due(Instant now) {
  std::vector<ConnId> next;
  if (now < deadline()) return next;
  next_check_ = now + limits::kLargeInputSilence / 4;
  for (const auto& [client, queue] : queues_) add_next(queue, next);
  return next;
}

}  // namespace patronus
