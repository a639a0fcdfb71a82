// Clients that depend on changes of keys: by WATCH, or by a blocking command. A blocked pop has a place in
// the cluster's queue for each of its keys (core/state/redis/holdings.h). Its node sends the command again
// when it is the client's turn, so no element is popped for a client of a node that has died.
#include <algorithm>
#include <chrono>
#include <utility>

#include "core/state/redis/holdings.h"
#include "io/services/redis/consumers.h"
#include "io/services/redis/server.h"

namespace patronus::redis {

void Server::watch(Conn& one, const Task& task) {
  gateway_.meter().add(task.words.size() * limits::kRedisChangeWork);
  const size_t reply_at = one.output.size();
  const StateView& store = gateway_.store();
  const std::string ns = one.session.ns();
  if (one.watched.size() + task.words.size() - 1 > limits::kRedisWatchedMax) {
    one.out().error("ERR a connection can watch at most " + std::to_string(limits::kRedisWatchedMax) +
                    " keys");
    return count(one, task, reply_at);
  }
  if (!one.watch_set) one.watch_set = std::make_shared<WatchSet>(watched_keys_);
  for (const std::string& key : std::span(task.words).subspan(1)) {
    if (key_fault(key) || !one.watch_set->add(ns, key)) continue;
    const Index revision = store.get(ns, key).value_or(KeyView{}).mod_revision;
    one.watched.push_back({static_cast<uint8_t>(one.session.database), key, revision});
    one.watched_bytes += key.size();
  }
  one.out().ok();
  count(one, task, reply_at);
}

void Server::take_key_changes(Now now) {
  KeyFeed& feed = gateway_.store().change_log().feed();
  if (feed.empty()) return;
  const std::vector<KeyFeed::Change> changes = feed.take();
  watched_keys_.note_changes(changes);
  tracker_.note_changes(changes, now);
}

void Server::check_watched(Task& task, Now now) {
  take_key_changes(now);
  if (!std::exchange(task.watch_set, nullptr)->has_changed()) return;
  // No key has had this revision.
  const Watched changed{task.unit.watched.front().database, "", Index{UINT64_MAX}};
  task.unit = {.database = task.unit.database, .is_transaction = true, .watched = {changed}};
  task.kind = TaskKind::kRead;
}

void Server::block(ConnId conn, Conn& one, Task&& task, const UnitResult& result, Now now) {
  const std::string ns = one.session.ns();
  const Wait& wait = *result.wait;
  const std::optional<Waiter> waiter = task.unit.waiter;
  if (!one.blocked) {
    const std::string_view name = task.info->name;
    const ValueType type = !waiter                  ? ValueType::kStream
                           : name.starts_with("bz") ? ValueType::kSortedSet
                                                    : ValueType::kList;
    const std::chrono::milliseconds time(std::min(wait.timeout_ms, limits::kKeyTtlSecondsMax * 1'000));
    if (!wait.again.empty()) task.unit.commands = wait.again;
    one.blocked = {std::move(task),
                   wait.keys,
                   type,
                   wait.timeout_ms == 0 ? Instant::never() : now.mono + time,
                   result.reply,
                   waiter ? waiter->ticket : ++last_ticket_};
    blocked_.emplace(one.blocked->until, conn);
    if (reads_group(one.blocked->task)) {
      enlist_consumer(conn, one);
    } else {
      for (const std::string& key : wait.keys)
        interests_[{ns, key}].blocked.emplace(one.blocked->ticket, conn);
      // A reader holds nothing, but must learn when this node is cut off.
      (void)holder_.id(now);
    }
  }
  if (now.mono >= one.blocked->until) return give_up(conn, one);
  // Entries after that of the pop may be applied already.
  if (!waiter && !one.blocked->group) return;
  for (const std::string& key : one.blocked->keys) to_offer_.emplace(ns, key);
}

void Server::unblock(ConnId conn, Conn& one) {
  if (!one.blocked) return;
  blocked_.erase({one.blocked->until, conn});
  KeyName name(one.session.ns(), "");
  for (const std::string& key : one.blocked->keys) {
    name.second = key;
    const auto interest = interests_.find(name);
    if (interest == interests_.end()) continue;  // the command has named the key twice
    interest->second.blocked.erase(one.blocked->ticket);
    auto& groups = interest->second.groups;
    if (const auto group = one.blocked->group ? groups.find(*one.blocked->group) : groups.end();
        group != groups.end()) {
      group->second.blocked.erase(one.blocked->ticket);
      if (group->second.blocked.empty()) groups.erase(group);
    }
    if (interest->second.empty()) interests_.erase(interest);
  }
  one.blocked.reset();
}

void Server::give_up(ConnId conn, Conn& one) {
  const size_t reply_at = one.output.size();
  one.output += one.blocked->reply;
  count(one, one.blocked->task, reply_at);
  if (const std::optional<Waiter>& waiter = one.blocked->task.unit.waiter) holder_.end_wait(*waiter, false);
  unblock(conn, one);
  touch(conn, one);
}

void Server::follow_changes() {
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

void Server::wake_blocked(Now now) {
  follow_changes();
  std::vector<ConnId> late;
  for (auto at = blocked_.begin(); at != blocked_.end() && at->first <= now.mono; ++at)
    late.push_back(at->second);
  for (const ConnId conn : late) {
    Conn& one = *conns_.at(conn);
    // One whose command is under way gives up when that has found nothing.
    if (!one.is_busy) give_up(conn, one);
  }
  for (const auto& [name, stall] : stalls_) {
    if (stall.until <= now.mono) to_offer_.insert(name);
  }
  for (const KeyName& name : std::exchange(to_offer_, {})) {
    offer(name, now);
    offer_to_consumers(name, now);
  }
}

void Server::offer(const KeyName& name, Now now) {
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
    const Conn& one = *conns_.at(conn);
    if (one.is_busy || one.blocked->type != key->type) continue;
    const std::optional<Waiter>& waiter = one.blocked->task.unit.waiter;
    if (!waiter || std::ranges::find(first, *waiter) != first.end()) {
      chosen.push_back(conn);
    } else {
      next = conn;
      break;
    }
  }
  // This node's clients may have entered the queue in another order than that of their tickets.
  for (const Waiter& waiter : next ? first : std::vector<Waiter>()) {
    const auto later = interest->second.blocked.find(waiter.ticket);
    if (later == interest->second.blocked.end() || waiter.ticket <= conns_.at(*next)->blocked->ticket)
      continue;
    const Conn& one = *conns_.at(later->second);
    if (!one.is_busy && one.blocked->type == key->type && one.blocked->task.unit.waiter == waiter)
      chosen.push_back(later->second);
  }
  const bool overtakes = next && is_stalled && stall.mapped().until <= now.mono;
  if (next) {
    const Stall later{now.mono + limits::kRedisOvertaking, first.empty() ? Waiter{} : first.front()};
    stalls_.emplace(name, is_stalled && !overtakes ? stall.mapped() : later);
  }
  for (const ConnId conn : chosen) try_again(conn, false, now);
  if (overtakes && chosen.empty()) try_again(*next, true, now);
}

void Server::try_again(ConnId conn, bool overtakes, Now now) {
  Conn& one = *conns_.at(conn);
  Task& task = one.group.emplace_back(one.blocked->task);
  if (task.unit.waiter) task.unit.waiter->overtakes = overtakes;
  task.kind == TaskKind::kWrite ? begin_writes(conn, one, now) : begin_reads(conn, true, now);
  touch(conn, one);
}

}  // namespace patronus::redis
