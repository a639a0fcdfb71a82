#include "io/node/gateway/watches.h"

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
  if (subscriptions_.empty()) changes_.skip(store);
  if (matched() == store.applied()) return {};
  const ChangeFollower::Found found = changes_.look(store);
  std::set<SubscriptionId> concerned;
  // Changes may be missing, for example after a restore. Each subscriber finds out whether it lacks them.
  if (!found.is_known) {
    for (const auto& [id, subscription] : subscriptions_) concerned.insert(id);
  }
  // The watchers of these namespaces lag until the long write is done.
  for (const auto& [ns, before] : found.newly_held) {
    if (index_.has(ns)) index_.find_all(ns, concerned);
  }
  for (const auto& [ns, before] : found.changed) {
    if (!index_.has(ns)) continue;
    const ChangeList changes = store.change_log().of(ns);
    // Match the changes against the index. If that takes too long, notify all watchers of the namespace,
    // which then scan the changes themselves.
    size_t steps = 0;
    auto at = changes.after(before);
    for (; at != changes.end() && steps < limits::kWatchComparesPerTurn; ++at)
      steps += index_.find(ns, at->key(), concerned);
    const bool was_held = before != found.before;
    if (was_held || changes.compacted() > before || at != changes.end()) index_.find_all(ns, concerned);
    store.meter().add(steps * limits::kLookedKeyWork);
  }
  store.meter().add(concerned.size() * limits::kRedisFindWork);
  std::set<ConnId> conns;
  for (const SubscriptionId id : concerned) {
    const Subscription& subscription = subscriptions_.at(id);
    subscription.subscriber->lag_from(found.before);
    conns.insert(subscription.conn);
  }
  return conns;
}

}  // namespace patronus
