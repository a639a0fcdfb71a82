#include "io/gateway/watches.h"

#include <utility>

namespace patronus {

void Watches::subscribe(ConnId conn, Subscriber& subscriber, const std::string& user,
                        std::span<const Watch> watched) {
  subscriptions_[conn] = {&subscriber, user, watched, shares_.take(user, watched.size())};
  for (const Watch& watch : watched) index_.add(conn, watch.ns, watch.prefix);
}

void Watches::unsubscribe(ConnId conn) {
  const auto at = subscriptions_.find(conn);
  shares_.give_back(at->second.user, at->second.share);
  for (const Watch& watch : at->second.watched) index_.remove(conn, watch.ns, watch.prefix);
  subscriptions_.erase(at);
}

std::set<ConnId> Watches::update(const Store& store) {
  std::set<ConnId> concerned;
  const Index before = std::exchange(matched_, store.applied());
  if (before == matched_ || subscriptions_.empty()) return concerned;
  const ChangeLog& log = store.change_log();
  if (log.compacted() > before) {
    // Changes are missing, for example after a restore. Each subscriber finds out whether it lacks them.
    for (const auto& [conn, subscription] : subscriptions_) concerned.insert(conn);
  } else {
    for (auto at = log.after(before); at != log.all().end(); ++at) index_.find(at->ns, at->key, concerned);
  }
  for (const ConnId conn : concerned) subscriptions_.at(conn).subscriber->lag_from(before);
  return concerned;
}

}  // namespace patronus
