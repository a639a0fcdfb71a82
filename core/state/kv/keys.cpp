#include "core/state/kv/keys.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/accounts/api_token.h"
#include "core/state/kv/access_keys.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/limits.h"
#include "core/state/quota.h"

namespace patronus {
namespace {

template <typename Number>
void adjust(Number& sum, Number part, bool adds) {
  sum = adds ? sum + part : sum - part;
}

}  // namespace

const Space& Keys::space(std::string_view ns) const {
  static const Space kEmpty;
  const auto at = spaces_.find(ns);
  return at == spaces_.end() ? kEmpty : at->second;
}

std::optional<KeyView> Keys::find_in(const Space& space, std::string_view key) const {
  const Item* item = find_item(space, key);
  return item != nullptr ? std::optional(item->view()) : std::nullopt;
}

std::optional<KeyView> Keys::find(std::string_view ns, std::string_view key) const {
  return find_in(space(ns), key);
}

std::optional<KeyView> Keys::get(std::string_view ns, std::string_view key) const {
  const Space& keys = space(ns);
  const std::optional<KeyView> one = find_in(keys, key);
  return one && is_visible(keys, *one) ? one : std::nullopt;
}

bool Keys::is_visible(const Space& space, const KeyView& one) const {
  if (space.is_cleared(one) && !MUTANT(kClearOnlyInSteps)) return false;
  if (MUTANT(kKeepExpired)) return true;
  const int64_t early_ms = MUTANT(kExpireEarly) ? 1'000 : 0;
  const int64_t now_ms = space.hold ? space.hold->lease_ms : lease_ms_;
  // A script has run before its long write began, and its keys expire by that earlier time.
  const bool is_holders = space.hold && one.mod_revision == space.hold->revision;
  if (one.expires_lease_ms != 0 && one.expires_lease_ms - early_ms <= now_ms && !is_holders)
    return &space == &this->space(kLeaseNamespace) && StoredLease::of(one.value).ends_by_entry;
  if (one.lease && space.hold) {
    // Only a lease that lives is changed, also by its end.
    const KeyView lease = find(kLeaseNamespace, to_hex(one.lease.value)).value_or(KeyView{});
    return lease.expires_lease_ms > now_ms || lease.mod_revision > space.hold->revision ||
           StoredLease::of(lease.value).ends_by_entry;
  }
  return !one.lease || Leases(*this).lives(one.lease) || MUTANT(kKeepKeysOfLeases);
}

std::string_view Keys::held_database_of(std::string_view first) const {
  for (auto at = holds_.lower_bound(first); at != holds_.end() && at->first.starts_with(first); ++at) {
    for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
      if (at->first == redis_database(first, database)) return at->first;
    }
  }
  return {};
}

void Keys::set_hold(const std::string& ns, std::optional<Hold> hold) {
  hold ? void(holds_.emplace(ns, *hold)) : void(holds_.erase(ns));
  const auto space = spaces_.find(ns);
  if (space == spaces_.end()) return;
  space->second.hold = hold;
  settle(space);
}

bool Keys::for_each(std::string_view ns, const KeyRange& range, size_t looked_max,
                    const KeyVisitor& visit) const {
  const Space& keys = space(ns);
  size_t looked = 0;
  for (auto at = keys.items.lower_bound(range.first);
       at != keys.items.end() && range.is_before_end(at->key()); ++at) {
    ++looked_;
    meter_.add(limits::kLookedKeyWork);
    if (++looked > looked_max) return false;
    if (const KeyView one = at->view(); is_visible(keys, one) && !visit(one)) return true;
  }
  return true;
}

size_t Keys::system_count() const {
  size_t keys = 0;
  for (auto at = spaces_.lower_bound("_"); at != spaces_.end() && is_system_namespace(at->first); ++at)
    keys += at->second.count();
  return keys;
}

size_t Keys::memory_bytes() const {
  const size_t unused = count_ * kUnusedKeyBytes + expiring_count_ * (kExpiryOverheadBytes * 3 / 4) +
                        elements_.count() * (kElementOverheadBytes / 2);
  return bytes_ - std::min(unused, bytes_ * 3 / 4) + namespace_bytes(protocol::kNewest);
}

size_t Keys::namespace_bytes(protocol::Version version) const {
  return version >= protocol::kCountedMemory ? namespace_count_ * limits::kNamespaceBytes : 0;
}

size_t Keys::held_bytes(std::string_view first) const {
  const auto at = held_bytes_.find(first);
  return at == held_bytes_.end() ? 0 : at->second;
}

std::optional<size_t> Keys::held_bytes_max(std::string_view first) const {
  return registry_.budget_of(first).quota.transform(
      [](size_t quota) { return std::max(quota, limits::kHeldBytesMin); });
}

size_t Keys::system_bytes() const {
  size_t bytes = 0;
  for (auto at = spaces_.lower_bound("_"); at != spaces_.end() && is_system_namespace(at->first); ++at)
    bytes += at->second.bytes;
  return bytes;
}

size_t Keys::used_bytes(const Budget& budget) const {
  size_t bytes = 0;
  for_each_space(budget, [&](std::string_view, const Space& keys) { bytes += keys.used_bytes(); });
  return bytes;
}

size_t Keys::excess(const Budget& budget) const {
  return budget.quota ? growth(*budget.quota + budget.tolerated, used_bytes(budget)) : 0;
}

uint64_t Keys::evicted(std::string_view ns) const {
  const auto at = evicted_.find(ns);
  return at == evicted_.end() ? 0 : at->second;
}

std::optional<NextExpiry> Keys::next_expiry() const {
  if (due_.empty() && !elements_.has_garbage()) return std::nullopt;
  return NextExpiry{
      elements_.has_garbage() ? 1 : due_.begin()->first,
      std::max<size_t>(expiring_count_ + attachments_.size() + cleared_count_ + elements_.count(), 1)};
}

Keys::Spaces::iterator Keys::make_space(std::string_view ns) {
  const auto at = spaces_.lower_bound(ns);
  if (at != spaces_.end() && at->first == ns) return at;
  const auto made = spaces_.emplace_hint(at, ns, Space{});
  made->second.keeps_ages = evicts_oldest(ns);
  if (const auto held = holds_.find(ns); held != holds_.end()) made->second.hold = held->second;
  return made;
}

Keys::Slot Keys::slot_of(std::string_view ns, std::string_view key) {
  const auto space = make_space(ns);
  const auto [at, exists] = space->second.items.search(key);
  Slot slot{space, at, exists ? *at : Item(), exists ? at->view() : KeyView{}};
  if (exists) slot.content.known_hash = slot.content.value_hash();
  return slot;
}

Item Keys::exchange(std::string_view ns, std::string_view key, const Item& after, Index at) {
  Slot slot = slot_of(ns, key);
  exchange(slot, key, after, after ? after.view() : KeyView{}, at);
  return std::move(slot.item);
}

void Keys::exchange(const Slot& slot, std::string_view key, const Item& after, const KeyView& made,
                    Index at) {
  if (std::exchange(mark_, changes_.mark()) != changes_.mark()) touched_from_ = at;
  const auto& [space, position, before, old] = slot;
  const std::string_view ns = space->first;
  auto& items = space->second.items;
  auto& expiring = space->second.expiring;
  auto& by_age = space->second.by_age;
  // The mark knows nothing of copies to the database.
  const bool is_touched = old.mod_revision >= touched_from_ && !decides_access(ns);
  if (!is_touched && (after || !MUTANT(kForgetErasedRow))) touch(ns, key);
  if (changed_ && (before || after)) changed_->push_back({std::string(ns), after ? after : before});
  PATRONUS_INVARIANT(!after || made.key == key, "an item is stored under its own key");
  PATRONUS_INVARIANT(position == items.end() || (before ? key == position->key() : key < position->key()),
                     "a slot is at the lower bound of its key");
  if (before && after) {
    items.replace(position, after);
  } else if (before) {
    items.erase(position);
  } else if (after) {
    items.insert(position, after);
  }
  if (before) {
    if (old.expires_lease_ms != 0) expiring.erase({old.expires_lease_ms, old.key});
    if (!by_age.empty()) by_age.erase({old.mod_revision, old.key});
    count_in(space, before, old, false);
  }
  if (after) {
    if (made.expires_lease_ms != 0) expiring.insert(after);
    if (space->second.keeps_ages && !made.lease) by_age.insert(after);
    // A rollback brings back keys with earlier revisions.
    if (auto& until = space->second.short_ttls_until;
        made.mod_revision <= until.first && !space->second.has_short_ttl(after, lease_ms_))
      until = {made.mod_revision, ""};
    count_in(space, after, made, true);
    if (made.blob == nullptr || made.value.data() != old.value.data())
      meter_.add(work_of_bytes(made.value.size()));
  } else if (ns == kLockNamespace) {
    ++released_;
  } else if (ns == kSettingsNamespace) {
    if (!registry_.has_settings(key)) evicted_.erase(std::string(key));
  } else if (ns == kApplicationNamespace && before) {
    for (const std::string& owned : namespaces_of_application(key, old.value)) evicted_.erase(owned);
  }
  PATRONUS_INVARIANT(expiring.size() <= items.size(), "the expiry index has only stored keys");
  PATRONUS_INVARIANT(space->second.leased_count <= items.size() && items.size() <= count_,
                     "the counters agree with the stored keys");
  follow_collection(old, made);
  meter_.add(limits::kChangedKeyWork);
  settle(space);
}

uint64_t Keys::hash_in(std::string_view ns, const KeyView& one) {
  if (one.mod_revision != restored_.revision || is_system_namespace(ns)) return hash_of(ns, one, scratch_);
  return hash_of(ns, restored_.relative(one), scratch_);
}

void Keys::count_in(Spaces::iterator space, const Item& item, const KeyView& one, bool adds) {
  auto& [ns, keys] = *space;
  const size_t cost = cost_of(one);
  adjust(hash_, hash_in(ns, one), adds);
  adjust(bytes_, cost, adds);
  adjust(keys.bytes, cost, adds);
  PATRONUS_INVARIANT(adds || count_ > 0, "a removed key was counted");
  adjust<size_t>(count_, 1, adds);
  if (one.expires_lease_ms != 0) adjust<size_t>(expiring_count_, 1, adds);
  if (keys.is_cleared(one)) {
    adjust(keys.cleared_bytes, cost, adds);
    adjust<size_t>(keys.cleared_count, 1, adds);
    adjust<size_t>(cleared_count_, 1, adds);
  }
  if (const int64_t end_ms = first_field_end(one); end_ms != 0) {
    PATRONUS_INVARIANT(adds || keys.by_field_end.find({end_ms, one.key}) != nullptr,
                       "a hash with expiring fields is in their index");
    if (adds) keys.by_field_end.insert(item);
    if (!adds) keys.by_field_end.erase({end_ms, one.key});
  }
  if (one.lease) adjust<size_t>(keys.leased_count, 1, adds);
  if (one.lease && adds) attachments_.insert({ns, item});
  PATRONUS_INVARIANT(adds || !one.lease || attachments_.find({one.lease, ns, one.key}) != nullptr,
                     "a key with a lease is attached to it");
  if (one.lease && !adds) attachments_.erase({one.lease, ns, one.key});
  if (is_long_key(one.key)) {
    name_row(ns, one.key, row_key_);
    if (adds) long_keys_.items_.emplace(row_key_, item);
    if (!adds) long_keys_.items_.erase(row_key_);
  }
  if (is_system_namespace(ns)) return follow_system_key(ns, one, adds);
  if (keys.bytes == (adds ? cost : 0)) adjust<size_t>(namespace_count_, 1, adds);
}

void Keys::follow_collection(const KeyView& old, const KeyView& made) {
  const uint64_t old_id = old.is_collection() ? CollectionHead::id_of(old.head) : 0;
  const uint64_t made_id = made.is_collection() ? CollectionHead::id_of(made.head) : 0;
  if (old_id == made_id && old.type == made.type) return;
  if (old.is_collection()) elements_.refer(old_id, old.type, false);
  if (made.is_collection()) elements_.refer(made_id, made.type, true);
}

void Keys::follow_system_key(std::string_view ns, const KeyView& one, bool adds) {
  if (ns == kKeyEventsNamespace) adjust<size_t>(event_settings_count_, 1, adds);
  if ((ns == kHeldNamespace || ns == kIndexNamespace) && !one.content_type.empty()) {
    const auto own = held_bytes_.try_emplace(std::string(one.content_type)).first;
    adjust(own->second, cost_of(one), adds);
    if (own->second == 0) held_bytes_.erase(own);
    return;
  }
  if (is_lease_namespace(ns)) {
    const std::string owner = Leases::owner_of(ns, one);
    if (owner.empty()) return;
    const auto space = make_space(owner);
    adjust(space->second.lease_bytes, cost_of(one), adds);
    return settle(space);
  }
  registry_.note(ns, one.key, adds ? std::optional(one.value) : std::nullopt);
  if (ns == kApplicationNamespace) follow_settings(namespaces_of_application(one.key, one.value));
  if (ns == kSettingsNamespace) {
    // The namespace may join or leave the budget of its application.
    const std::string_view name = registry_.owner_of(one.key);
    const Application* owner = registry_.application(name);
    follow_settings(owner != nullptr ? owner->namespaces(name) : std::vector{std::string(one.key)});
  }
  if (ns != kConfigNamespace) return;
  // The default quota of a namespace that evicts is a share of the cluster's.
  registry_.for_each_settings([&](const std::string& name, const NamespaceSettings&) {
    meter_.add(limits::kRedisFindWork);
    settle(name);
  });
}

void Keys::follow_settings(const std::vector<std::string>& namespaces) {
  for (const std::string& ns : namespaces) {
    if (space(ns).keeps_ages != evicts_oldest(ns) && spaces_.contains(ns)) unordered_.emplace(ns, "");
    // Another quota may call for evictions.
    settle(ns);
  }
}

void Keys::set_clearing(std::string_view ns, const Clearing& clearing, const std::vector<KeyView>& later) {
  const auto space = make_space(ns);
  Space& keys = space->second;
  if (!keys.clearing || keys.clearing->revision != clearing.revision) {
    if (changed_) changed_->push_back({std::string(ns), {}});
    cleared_count_ += keys.count();
    keys.cleared_count = keys.items.size();
    keys.cleared_bytes = keys.bytes;
    cleared_count_ -= later.size();
    keys.cleared_count -= later.size();
    for (const KeyView& one : later) keys.cleared_bytes -= cost_of(one);
  }
  store_clearing(space, keys.cleared_count == 0 ? std::nullopt : std::optional(clearing));
  settle(space);
}

void Keys::settle(std::string_view ns) {
  if (const auto space = spaces_.find(ns); space != spaces_.end() && !is_system_namespace(ns)) settle(space);
}

void Keys::settle(Spaces::iterator space) {
  auto& [ns, keys] = *space;
  const bool may_evict =
      !keys.expiring.empty() || keys.keeps_ages || is_unordered() || !registry_.applications().empty();
  const Budget budget = may_evict ? registry_.budget_of(ns) : Budget{ns};
  if (budget.eviction == Eviction::kNone) {
    update_due(ns, keys, false);
  } else {
    // What one namespace takes decides whether the others must evict.
    const bool is_full = excess(budget) > 0;
    visit_spaces(spaces_, budget, [&](std::string_view name, Space& one) { update_due(name, one, is_full); });
  }
  if (keys.items.empty() && keys.lease_bytes == 0 && !keys.clearing) spaces_.erase(space);
}

void Keys::update_due(std::string_view ns, Space& keys, bool is_full) {
  int64_t due = keys.expiring.empty() ? 0 : keys.expiring.begin()->expires_lease_ms();
  const Eviction eviction = is_full ? registry_.settings(ns).eviction : Eviction::kNone;
  const bool must_evict = eviction == Eviction::kOldest ? keys.items.size() > keys.leased_count
                                                        : eviction == Eviction::kExpiring && due != 0;
  if (!keys.by_field_end.empty()) {
    const int64_t field_ms = first_field_end(keys.by_field_end.begin()->view());
    due = due == 0 ? field_ms : std::min(due, field_ms);
  }
  if (keys.clearing || must_evict) due = 1;
  if (keys.hold) due = 0;
  if (due == keys.due_lease_ms) return;
  PATRONUS_INVARIANT(keys.due_lease_ms == 0 || due_.contains({keys.due_lease_ms, std::string(ns)}),
                     "a namespace with a due time is scheduled");
  due_.erase({keys.due_lease_ms, std::string(ns)});
  if (due != 0) due_.emplace(due, ns);
  keys.due_lease_ms = due;
}

}  // namespace patronus
