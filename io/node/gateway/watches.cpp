#include "io/node/gateway/watches.h"

#include <utility>

namespace patronus {

SubscriptionId Watches::subscribe(ConnId conn, Subscriber& subscriber, const std::string& user,
                                  std::span<const Watch> watched) {
  subscriptions_[++last_id_] = {conn, &subscriber, user, watched, shares_.take(user, watched.size())};
  for (const Watch& watch : watched) index_.add(last_id_, watch.ns, watch.prefix);
  return last_id_;
}

void Watches::unsubscribe(SubscriptionId id) {
  const auto at = subscriptions_.find(id);
  shares_.give_back(at->second.user, at->second.share);
  for (const Watch& watch : at->second.watched) index_.remove(id, watch.ns, watch.prefix);
  subscriptions_.erase(at);
}

std::set<ConnId> Watches::update(const StateView& store) {
  const Index before = std::exchange(matched_, store.applied());
  if (before == matched_ || subscriptions_.empty()) return {};
  std::set<SubscriptionId> concerned;
  const ChangeLog& log = store.change_log();
  std::set<std::string_view> changed;
  const bool is_known = log.for_each_changed(before, [&](std::string_view ns) {
    if (index_.has(ns)) changed.insert(ns);
  });
  // Changes may be missing, for example after a restore. Each subscriber finds out whether it lacks them.
  if (!is_known) {
    for (const auto& [id, subscription] : subscriptions_) concerned.insert(id);
  }
  for (const std::string_view ns : changed) {
    const ChangeList changes = log.of(ns);
    // If that takes too long, each subscriber looks for itself when it has its turn.
    size_t steps = 0;
    auto at = changes.after(before);
    for (; at != changes.end() && steps < limits::kWatchComparesPerTurn; ++at)
      steps += index_.find(ns, at->key(), concerned);
    if (changes.compacted() > before || at != changes.end()) index_.find_all(ns, concerned);
    store.meter().add(steps * limits::kLookedKeyWork);
  }
  store.meter().add(concerned.size() * limits::kRedisFindWork);
  std::set<ConnId> conns;
  for (const SubscriptionId id : concerned) {
    const Subscription& one = subscriptions_.at(id);
    one.subscriber->lag_from(before);
    conns.insert(one.conn);
  }
  return conns;
}

}  // namespace patronus
