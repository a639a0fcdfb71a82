#include "io/services/redis/waits.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/state/redis/holdings.h"
#include "io/services/redis/consumers.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {

void Waits::block(ConnId conn, Connection& client, Task&& task, const UnitResult& result, Now now) {
  const std::string ns = client.session.ns();
  const Wait& wait = *result.wait;
  const std::optional<Waiter> waiter = task.unit.waiter;
  if (!client.blocked) {
    const std::string_view name = task.info->name;
    const ValueType type = !waiter                  ? ValueType::kStream
                           : name.starts_with("bz") ? ValueType::kSortedSet
                                                    : ValueType::kList;
    const std::chrono::milliseconds time(std::min(wait.timeout_ms, limits::kKeyTtlSecondsMax * 1'000));
    if (!wait.again.empty()) task.unit.commands = wait.again;
    client.blocked = {std::move(task),
                      wait.keys,
                      type,
                      wait.timeout_ms == 0 ? Instant::never() : now.mono + time,
                      result.reply,
                      waiter ? waiter->ticket : ++last_ticket_};
    blocked_.emplace(client.blocked->until, conn);
    if (reads_group(client.blocked->task)) {
      enlist_consumer(conn, client);
    } else {
      for (const std::string& key : wait.keys)
        interests_[{ns, key}].blocked.emplace(client.blocked->ticket, conn);
      // A blocked reader stores nothing in the cluster. It needs a holder only to learn when this node is cut
      // off.
      (void)holder_.id(now);
    }
  }
  if (now.mono >= client.blocked->until) return give_up(conn, client);
  // Log entries after the pop's own entry may be applied already, so check the keys again.
  if (!waiter && !client.blocked->group) return;
  for (const std::string& key : client.blocked->keys) to_offer_.emplace(ns, key);
}

void Waits::unblock(ConnId conn, Connection& client) {
  if (!client.blocked) return;
  blocked_.erase({client.blocked->until, conn});
  KeyName name(client.session.ns(), "");
  for (const std::string& key : client.blocked->keys) {
    name.second = key;
    const auto interest = interests_.find(name);
    if (interest == interests_.end()) continue;  // the command has named the key twice
    interest->second.blocked.erase(client.blocked->ticket);
    auto& groups = interest->second.groups;
    if (const auto group = client.blocked->group ? groups.find(*client.blocked->group) : groups.end();
        group != groups.end()) {
      group->second.blocked.erase(client.blocked->ticket);
      if (group->second.blocked.empty()) groups.erase(group);
    }
    if (interest->second.empty()) interests_.erase(interest);
  }
  client.blocked.reset();
}

void Waits::give_up(ConnId conn, Connection& client) {
  const size_t reply_at = client.output.size();
  client.output += client.blocked->reply;
  counter_.count(client, client.blocked->task, reply_at);
  if (const std::optional<Waiter>& waiter = client.blocked->task.unit.waiter)
    holder_.end_wait(*waiter, false);
  unblock(conn, client);
  clients_.touch(client);
}

void Waits::follow_changes() {
  const StateView& store = gateway_.store();
  if (interests_.empty()) followed_.skip(store);
  if (followed_.seen() == store.applied()) return;
  const ChangeFollower::Found found = followed_.look(store);
  for (auto at = interests_.begin(); !found.is_known && at != interests_.end(); ++at)
    to_offer_.insert(at->first);
  for (const auto& [ns, before] : found.changed) {
    KeyName name(ns, "");
    auto at = interests_.lower_bound(name);
    if (at == interests_.end() || at->first.first != ns) continue;
    const ChangeList changes = store.change_log().of(ns);
    for (; changes.compacted() > before && at != interests_.end() && at->first.first == ns; ++at) {
      const std::optional<KeyView> key = store.get(ns, at->first.second);
      if (key ? key->mod_revision > before : !at->second.groups.empty()) to_offer_.insert(at->first);
    }
    for (auto change = changes.after(before); change != changes.end(); ++change) {
      name.second = change->key();
      const auto interest = interests_.find(name);
      if (interest == interests_.end()) continue;
      const Interest& waiting = interest->second;
      if (!waiting.groups.empty() || (change->after && !waiting.blocked.empty())) to_offer_.insert(name);
    }
  }
}

void Waits::wake_blocked(Now now) {
  follow_changes();
  std::vector<ConnId> late;
  for (auto at = blocked_.begin(); at != blocked_.end() && at->first <= now.mono; ++at)
    late.push_back(at->second);
  for (const ConnId conn : late) {
    Connection& client = clients_.at(conn);
    // A client whose command is in flight times out after that command has found nothing.
    if (!client.is_busy) give_up(conn, client);
  }
  for (const auto& [name, stall] : stalls_) {
    if (stall.until <= now.mono) to_offer_.insert(name);
  }
  for (const KeyName& name : std::exchange(to_offer_, {})) {
    offer(name, now);
    offer_to_consumers(name, now);
  }
}

void Waits::offer(const KeyName& name, Now now) {
  const auto stall = stalls_.extract(name);
  const auto interest = interests_.find(name);
  const Keys& keys = gateway_.store().kv();
  const std::optional<KeyView> key = keys.get(name.first, name.second);
  if (interest == interests_.end() || !key || !key->is_collection()) return;
  const std::vector<Waiter> first =
      first_waiters(keys, name.first, name.second, CollectionHead::of(key->head).size);
  const bool is_stalled = stall && (first.empty() || stall.mapped().first == first.front());
  std::vector<ConnId> chosen;
  std::optional<ConnId> next;
  for (const auto& [ticket, conn] : interest->second.blocked) {
    const Connection& client = clients_.at(conn);
    if (client.is_busy || client.blocked->type != key->type) continue;
    const std::optional<Waiter>& waiter = client.blocked->task.unit.waiter;
    if (!waiter || std::ranges::contains(first, *waiter)) {
      chosen.push_back(conn);
    } else {
      next = conn;
      break;
    }
  }
  // This node's clients may have entered the queue in another order than that of their tickets.
  for (const Waiter& waiter : next ? first : std::vector<Waiter>()) {
    const auto later = interest->second.blocked.find(waiter.ticket);
    if (later == interest->second.blocked.end() || waiter.ticket <= clients_.at(*next).blocked->ticket)
      continue;
    const Connection& client = clients_.at(later->second);
    if (!client.is_busy && client.blocked->type == key->type && client.blocked->task.unit.waiter == waiter)
      chosen.push_back(later->second);
  }
  const bool overtakes = next && is_stalled && stall.mapped().until <= now.mono;
  if (next) {
    const Stall later{now.mono + limits::kRedisOvertaking, first.empty() ? Waiter{} : first.front()};
    stalls_.emplace(name, is_stalled && !overtakes ? stall.mapped() : later);
  }
  for (const ConnId conn : chosen) try_again_(conn, false, now);
  if (overtakes && chosen.empty()) try_again_(*next, true, now);
}

std::set<ConnId> Waits::all() const {
  std::set<ConnId> all;
  for (const auto& [until, conn] : blocked_) all.insert(conn);
  return all;
}

Instant Waits::deadline() const {
  if (!to_offer_.empty()) return Instant{};
  const auto idle =
      std::ranges::find_if(blocked_, [&](const auto& entry) { return !clients_.at(entry.second).is_busy; });
  Instant next = idle == blocked_.end() ? Instant::never() : idle->first;
  for (const auto& [name, stall] : stalls_) next = std::min(next, stall.until);
  return next;
}

}  // namespace patronus::redis
