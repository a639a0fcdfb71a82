#include "core/state/kv/keys.h"

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/key_rows.h"

namespace patronus {

uint64_t record_hash(std::string_view ns, std::string_view key, const Record& record) {
  std::string fact;
  fact.reserve(ns.size() + key.size() + record.content_type.size() + 48);
  Writer out(fact);
  out.bytes(ns);
  out.bytes(key);
  out.bytes(record.content_type);
  out.u64(record.create_revision.value);
  out.u64(record.mod_revision.value);
  put_version(out, record);
  return hash64(fact, hash64(record.value.view()));
}

const Record* Keys::get(std::string_view ns, std::string_view key) const {
  const Record* record = find(ns, key);
  return record == nullptr || is_expired(*record) ? nullptr : record;
}

bool Keys::is_expired(const Record& record) const {
  if (MUTANT(kKeepExpired)) return false;
  const int64_t early_ms = MUTANT(kExpireEarly) ? 1'000 : 0;
  if (record.expires_lease_ms != 0 && record.expires_lease_ms - early_ms <= lease_ms_) return true;
  return record.lease && lease_record(record.lease) == nullptr && !MUTANT(kKeepKeysOfLeases);
}

const Record* Keys::find(std::string_view ns, std::string_view key) const {
  const auto keys = namespaces_.find(ns);
  if (keys == namespaces_.end()) return nullptr;
  const auto at = lookups_.lower_bound(keys->second, key, count_);
  return at == keys->second.end() || at->first != key ? nullptr : &at->second.record;
}

size_t Keys::count(std::string_view ns) const {
  const auto keys = namespaces_.find(ns);
  return keys == namespaces_.end() ? 0 : keys->second.size();
}

std::string_view Keys::namespace_after(std::string_view ns) const {
  const auto next = namespaces_.upper_bound(ns);
  return next == namespaces_.end() ? std::string_view() : std::string_view(next->first);
}

size_t Keys::system_count() const {
  size_t keys = 0;
  for (auto ns = namespaces_.lower_bound("_"); ns != namespaces_.end() && is_system_namespace(ns->first);
       ++ns)
    keys += ns->second.size();
  return keys;
}

size_t Keys::system_bytes() const {
  size_t bytes = 0;
  for (auto ns = namespaces_.lower_bound("_"); ns != namespaces_.end() && is_system_namespace(ns->first);
       ++ns) {
    for (const auto& [key, stored] : ns->second) bytes += record_cost(key, stored.record);
  }
  return bytes;
}

Keys::Position Keys::position_of(std::string_view ns, std::string_view key) {
  const auto keys = namespaces_.find(ns);
  if (keys == namespaces_.end()) return {keys, {}, false};
  const auto found = lookups_.lower_bound(keys->second, key, count_);
  // To erase an empty range is the way to get an iterator from a const_iterator.
  const auto slot = keys->second.erase(found, found);
  return {keys, slot, slot != keys->second.end() && slot->first == key};
}

const Record& Keys::put_at(Position at, KeyName name, const Blob& value, const std::string& content_type,
                           const Lifetime& life, const KeyWrite& write) {
  if (at.is_taken && is_expired(at.slot->second.record)) {
    remove(name.ns, name.key, write.at, write.log);
    at = position_of(name.ns, name.key);
  }
  if (at.ns == namespaces_.end()) {
    at.ns = namespaces_.emplace(std::string(name.ns), Namespace{}).first;
    at.slot = at.ns->second.end();
  }
  if (at.is_taken) {
    touch(at.ns->first, at.slot);
  } else {
    touch(name.ns, name.key);
    at.slot = at.ns->second.emplace_hint(at.slot, std::string(name.key), Stored{});
    at.slot->second.touched = changes_.mark();
  }
  assign(at.ns->first, at.slot, value, content_type, write.at, life);
  write.log.put(name.ns, name.key, at.slot->second.record, at.slot->second.hash);
  return at.slot->second.record;
}

void Keys::assign(const std::string& ns, Namespace::iterator slot, const Blob& value,
                  std::string_view content_type, Index at, const Lifetime& life) {
  auto& [key, stored] = *slot;
  Record& record = stored.record;
  if (record.version == 0) {
    record.create_revision = at;
    ++count_;
  } else {
    hash_ -= stored.hash;
    bytes_ -= record_cost(key, record);
  }
  if (record.expires_lease_ms != 0) expiring_.erase(record.expires_lease_ms, ns, key);
  record.expires_lease_ms = life.expires_lease_ms;
  if (record.lease) attached_.erase(record.lease, ns, key);
  record.lease = life.lease;
  index(ns, key, record);
  record.value = value;
  record.content_type = content_type;
  record.mod_revision = at;
  ++record.version;
  stored.hash = record_hash(ns, key, record);
  hash_ += stored.hash;
  bytes_ += record_cost(key, record);
  stored_bytes_ += value.size();
}

bool Keys::erase(std::string_view ns, std::string_view key, const KeyWrite& write) {
  if (get(ns, key) == nullptr) return false;
  remove(ns, key, write.at, write.log);
  return true;
}

void Keys::remove(std::string_view ns, std::string_view key, Index at, ChangeLog& log) {
  const auto keys = namespaces_.find(ns);
  const auto slot = keys->second.find(key);
  if (!MUTANT(kForgetErasedRow)) touch(ns, key);
  take_out(keys->first, keys->second, slot);
  log.erase(ns, key, at);
  if (keys->second.empty()) namespaces_.erase(keys);
}

void Keys::expire(const Stamp& stamp, Index at, ChangeLog& log) {
  lease_ms_ = lease_time(stamp);
  wall_ms_ = stamp.wall_ms;
  remove_expired(at, log);
}

void Keys::remove_expired(Index at, ChangeLog& log) {
  for (size_t i = 0; i < limits::kKeysExpiredPerApplyMax && !expiring_.empty(); ++i) {
    const auto& next = *expiring_.begin();
    if (next.mark > lease_ms_ || MUTANT(kKeepExpired)) return;
    std::string ns = *next.ns;
    std::string key = *next.key;
    // The lease itself goes last, so that none of its keys is forgotten.
    if (ns == kLeaseNamespace && !MUTANT(kKeepKeysOfLeases)) {
      if (const std::optional<KeyName> attached = attached_to(lease_id(key).value_or(LeaseId{}))) {
        ns = attached->ns;
        key = attached->key;
      }
    }
    remove(ns, key, at, log);
  }
}

std::optional<NextExpiry> Keys::next_expiry() const {
  if (expiring_.empty()) return std::nullopt;
  return NextExpiry{expiring_.begin()->mark, expiring_.size() + attached_.size()};
}

// The caller must have touched the row.
Keys::Namespace::iterator Keys::take_out(const std::string& ns, Namespace& keys, Namespace::iterator slot) {
  const Record& record = slot->second.record;
  if (record.expires_lease_ms != 0) expiring_.erase(record.expires_lease_ms, ns, slot->first);
  if (record.lease) attached_.erase(record.lease, ns, slot->first);
  if (ns == kLockNamespace) ++released_;
  hash_ -= slot->second.hash;
  bytes_ -= record_cost(slot->first, record);
  --count_;
  lookups_.forget(slot->first);
  return keys.erase(slot);
}

bool Keys::for_each(std::string_view ns, const KeyRange& range, size_t looked_max,
                    const KeyVisitor& visit) const {
  const auto keys = namespaces_.find(ns);
  if (keys == namespaces_.end()) return true;
  size_t looked = 0;
  for (auto at = keys->second.lower_bound(range.first);
       at != keys->second.end() && range.is_before_end(at->first); ++at) {
    ++looked_;
    if (++looked > looked_max) return false;
    if (!is_expired(at->second.record) && !visit(at->first, at->second.record)) return true;
  }
  return true;
}

ListPage Keys::list(const ListQuery& query) const {
  ListPage page;
  const auto keys = namespaces_.find(query.ns);
  if (keys == namespaces_.end()) return page;
  auto at = query.after_key >= query.prefix && !query.after_key.empty()
                ? keys->second.upper_bound(query.after_key)
                : keys->second.lower_bound(query.prefix);
  size_t bytes = 0;
  size_t skipped = 0;
  for (; at != keys->second.end() && at->first.starts_with(query.prefix); ++at) {
    const Record& record = at->second.record;
    if (is_expired(record)) {
      if (++skipped < limits::kListSkippedMax) continue;
      page.more = true;
      page.stopped_at = at->first;
      return page;
    }
    const size_t item_bytes = at->first.size() + (query.keys_only ? 0 : record.value.size());
    const bool full = page.items.size() >= query.limit || bytes + item_bytes > limits::kListBytesMax;
    if (full && !page.items.empty()) {
      page.more = true;
      return page;
    }
    bytes += item_bytes;
    page.items.push_back({at->first, record});
    if (query.keys_only) page.items.back().record.value = Blob();
  }
  return page;
}

}  // namespace patronus
