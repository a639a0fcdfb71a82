#include "io/services/redis/watched_keys.h"

#include <algorithm>
#include <ranges>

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

}  // namespace patronus::redis
