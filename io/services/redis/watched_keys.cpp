#include "io/services/redis/watched_keys.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "io/services/redis/server.h"

namespace patronus::redis {

void WatchedKeys::note_changes(std::span<const KeyFeed::Change> changes) {
  for (const KeyFeed::Change& change : changes) {
    // An expiry, an eviction or a flush only removes keys. Either the key existed at the WATCH, and apply()
    // finds it missing, or an earlier change has created it.
    const auto space = change.is_requested ? namespaces_.find(change.ns) : namespaces_.end();
    if (space == namespaces_.end()) continue;
    gateway_.meter().add(limits::kLookedKeyWork);
    const auto key = space->second.find(change.item.key());
    if (key != space->second.end()) key->second.last_change = change.number;
  }
}

WatchSet::~WatchSet() {
  all_.gateway_.meter().add(entries_.size() * limits::kRedisFindWork);
  for (const Entry& entry : std::views::values(entries_)) {
    if (--entry.key->second.watchers == 0) entry.space->second.erase(entry.key);
    if (!entry.space->second.empty()) continue;
    all_.feed().unfollow(entry.space->first);
    all_.namespaces_.erase(entry.space);
  }
}

bool WatchSet::add(const std::string& ns, const std::string& key) {
  const auto [space, is_new_space] = all_.namespaces_.try_emplace(ns);
  if (is_new_space) all_.feed().follow(ns);
  const auto at = space->second.try_emplace(key).first;
  const bool is_new = entries_.try_emplace(&at->second, space, at, all_.feed().last()).second;
  if (is_new) ++at->second.watchers;
  return is_new;
}

bool WatchSet::has_changed() const {
  return std::ranges::any_of(std::views::values(entries_),
                             [](const Entry& entry) { return entry.key->second.last_change > entry.since; });
}

// WATCH: a transaction runs only if its keys haven't changed.
void Server::watch(Conn& client, const Task& task) {
  gateway_.meter().add(task.words.size() * limits::kRedisChangeWork);
  const size_t reply_at = client.output.size();
  const StateView& store = gateway_.store();
  const std::string ns = client.session.ns();
  if (client.watched.size() + task.words.size() - 1 > limits::kRedisWatchedMax) {
    client.out().error("ERR a connection can watch at most " + std::to_string(limits::kRedisWatchedMax) +
                       " keys");
    return counter_.count(client, task, reply_at);
  }
  if (!client.watch_set) client.watch_set = std::make_shared<WatchSet>(watched_keys_);
  for (const std::string& key : std::span(task.words).subspan(1)) {
    if (key_fault(key) || !client.watch_set->add(ns, key)) continue;
    const Index revision = store.get(ns, key).value_or(KeyView{}).mod_revision;
    client.watched.push_back({static_cast<uint8_t>(client.session.database), key, revision});
    client.watched_bytes += key.size();
  }
  client.out().ok();
  counter_.count(client, task, reply_at);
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
  // No key has this revision, so the comparison fails and the transaction is aborted.
  const Watched changed{task.unit.watched.front().database, "", Index{UINT64_MAX}};
  task.unit = {.database = task.unit.database, .is_transaction = true, .watched = {changed}};
  task.kind = TaskKind::kRead;
}

}  // namespace patronus::redis
