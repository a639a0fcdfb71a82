#include "io/services/sdwan/probes/follow_ups.h"

#include <algorithm>
#include <utility>

namespace patronus::sdwan {

void FollowUps::add(const std::shared_ptr<Target>& target, Urgency urgency, size_t probes) {
  target->follow_ups = std::max(target->follow_ups, probes);
  if (!std::exchange(target->is_followed, true))
    queues_.at(static_cast<size_t>(urgency)).waiting.push_back(target);
}

std::shared_ptr<Target> FollowUps::Queue::pop(Instant now) {
  std::shared_ptr<Target> target;
  if (!running.empty() && running.front().due <= now) {
    target = std::move(running.front().target);
    running.pop_front();
  } else if (!waiting.empty()) {
    target = std::move(waiting.front());
    waiting.pop_front();
  }
  return target;
}

std::shared_ptr<Target> FollowUps::take(Instant now, Duration spacing) {
  for (Queue& queue : queues_) {
    while (std::shared_ptr<Target> target = queue.pop(now)) {
      if (target->follow_ups == 0 || target->is_removed || target->has_dead_end()) {
        target->follow_ups = 0;
        target->is_followed = false;
        continue;
      }
      --target->follow_ups;
      queue.running.push_back({target, now + spacing});
      return target;
    }
  }
  return nullptr;
}

Instant FollowUps::deadline(Instant now) const {
  Instant first = Instant::never();
  for (const Queue& queue : queues_) {
    if (!queue.waiting.empty()) return now;
    if (!queue.running.empty()) first = std::min(first, queue.running.front().due);
  }
  return first;
}

void FollowUps::drop_removed() {
  for (Queue& queue : queues_) {
    std::erase_if(queue.running, [](const Running& entry) { return entry.target->is_removed; });
    std::erase_if(queue.waiting, [](const auto& target) { return target->is_removed; });
  }
}

}  // namespace patronus::sdwan
