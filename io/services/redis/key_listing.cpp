#include "io/services/redis/key_listing.h"

#include <algorithm>
#include <optional>

#include "core/state/redis/scans.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {

bool KeyListing::step(const StateView& store, ReplyWriter out) {
  const Pattern pattern(pattern_);
  const std::string first = std::max(next_, pattern.prefix());
  const std::string end = end_of_prefix(pattern.prefix());
  const KeyRange range{first, end};
  const std::optional<KeysAt> past =
      store.applied() == revision_ ? std::nullopt : store.keys_at(ns_, range, revision_);
  ReplyWriter names(names_, out.protocol());
  uint64_t work = 0;
  bool is_done = true;
  const auto visit = [&](const KeyView& entry, bool exists) {
    if (work >= limits::kRedisEntryWork / 4) {
      next_ = entry.key;
      return is_done = false;
    }
    work += limits::kRedisFindWork + pattern.work_for(entry.key);
    if (!exists || (entry.expires_lease_ms != 0 && entry.expires_lease_ms <= lease_ms_) ||
        !pattern.matches(entry.key))
      return true;
    names.text(entry.key);
    ++count_;
    return true;
  };
  past ? past->scan(visit) : KeysAt(store.kv(), ns_, range).scan(visit);
  store.meter().add(work);
  if (names_.size() > limits::kRedisKeysBytesMax) {
    out.error("ERR the matching key names exceed " +
              std::to_string(limits::kRedisKeysBytesMax / limits::kMiB) + " MiB in total; use SCAN");
    return true;
  }
  if (!is_done) return false;
  out.array(count_);
  out.raw(names_);
  return true;
}

}  // namespace patronus::redis
