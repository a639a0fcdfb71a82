#include "core/state/kv/transaction.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {

Room Transaction::room() const {
  return Room::of(terms_.others_bytes + bytes_before_, keys_.registry().quota(), terms_.version);
}

std::optional<Room> Transaction::room_of(std::string_view ns) const {
  const Budget budget = keys_.registry().budget_of(ns);
  if (!budget.quota || MUTANT(kIgnoreNamespaceQuota)) return std::nullopt;
  return Room::of(keys_.used_bytes(budget), *budget.quota, terms_.version);
}

KeyView Transaction::put(std::string_view ns, KeyView content) {
  Keys::Slot slot = keys_.slot_of(ns, content.key);
  if (slot.item && !keys_.is_visible(slot.space->second, slot.content)) {
    remove(ns, content.key);
    slot = keys_.slot_of(ns, content.key);
  }
  const KeyView& old = slot.content;
  content.create_revision = slot.item ? old.create_revision : terms_.at;
  content.mod_revision = terms_.at;
  content.version = old.version + 1;
  if (has_same_large_value(old, content)) content.share_value_of(old);
  // Another long key has the same row name. That key is in this namespace, so slot_of() has not created an
  // empty namespace.
  if (keys_.is_row_taken(ns, content.key)) {
    has_clash_ = true;
    return content;
  }
  Step step{std::string(ns), slot.item, Item(content), old.known_hash};
  const KeyView made = step.after.view();
  keys_.exchange(slot, made.key, step.after, made, terms_.at);
  steps_.push_back(std::move(step));
  return made;
}

bool Transaction::erase(std::string_view ns, std::string_view key) {
  if (!keys_.get(ns, key)) return false;
  remove(ns, key);
  return true;
}

void Transaction::remove(std::string_view ns, std::string_view key) {
  const Keys::Slot slot = keys_.slot_of(ns, key);
  PATRONUS_ASSERT(slot.item, "only a key that is stored is removed");
  const KeyView& old = slot.content;
  // Copy first: `ns` and `key` may point into the data that is removed.
  Step step{std::string(ns), slot.item, {}, old.known_hash, !slot.space->second.is_cleared(old)};
  if (old.expires_lease_ms != 0 && old.expires_lease_ms <= keys_.lease_ms()) step.event = kExpiredEvent;
  keys_.exchange(slot, old.key, {}, {}, terms_.at);
  steps_.push_back(std::move(step));
}

void Transaction::put_elements(uint64_t id, Collection after) {
  replaced_.emplace_back(id, keys_.elements_.exchange(id, std::move(after), keys_.meter()));
}

void Transaction::reap(size_t count_max) {
  PATRONUS_ASSERT(steps_.empty() && replaced_.empty(), "no key that is brought back names the garbage");
  keys_.elements_.reap(count_max, keys_.meter());
  reaped_for_ = keys_.elements().changed();
}

size_t Transaction::growth_of(const Budget& budget) const {
  size_t freed = 0;
  size_t added = 0;
  for (const Step& step : steps_) {
    if (!budget.covers(step.ns) || !step.is_news) continue;
    freed += step.before ? cost_of(step.before.view()) : 0;
    added += step.after ? cost_of(step.after.view()) : 0;
  }
  return growth(freed, added);
}

bool Transaction::only_adds_ttls() const {
  return std::ranges::all_of(steps_, [](const Step& step) {
    if (!step.after) return true;
    return step.before && step.before.expires_lease_ms() == 0 && step.after.expires_lease_ms() != 0 &&
           cost_of(step.after.view()) <= cost_of(step.before.view()) + kExpiryOverheadBytes;
  });
}

std::optional<WriteResult> Transaction::make_room(std::string_view ns, Share share) {
  const Budget budget = keys_.registry().budget_of(ns);
  const std::optional<size_t>& quota = budget.quota;
  const auto cluster_lacks = [&] {
    return growth(room().left_for(share), growth(bytes_before_, keys_bytes()));
  };
  // A namespace may be above its quota after the quota was lowered. Then it only must not grow.
  const auto namespace_lacks = [&]() -> size_t {
    if (!quota || MUTANT(kIgnoreNamespaceQuota)) return 0;
    const Share own = share == Share::kEdits        ? Share::kOrdinary
                      : share == Share::kDeliveries ? Share::kLeased
                                                    : share;
    const size_t used = keys_.used_bytes(MUTANT(kQuotaForEachDatabase) ? Budget{ns} : budget);
    const size_t excess = growth(Room::of(0, *quota, terms_.version).left_for(own), used);
    return excess == 0 ? 0 : std::min(excess, growth_of(budget));
  };
  if (budget.eviction != Eviction::kNone)
    evict(budget, std::max(cluster_lacks(), namespace_lacks()), limits::kEvictedPerWriteMax);
  if (has_clash_) return refused(Outcome::kRefused);
  if (namespace_lacks() == 0 && cluster_lacks() == 0) return std::nullopt;
  // Allow setting TTLs when the quota is full: they free space later, and their overhead is paid once per
  // key.
  if (terms_.version >= protocol::kCountedMemory && !is_system_namespace(ns) && only_adds_ttls()) {
    share = Share::kLeased;
  } else if (namespace_lacks() > 0) {
    return namespace_is_full(ns, *quota);
  }
  return cluster_lacks() > 0 ? std::optional(refused(Outcome::kQuotaExceeded)) : std::nullopt;
}

std::optional<WriteResult> Transaction::commit(std::span<const std::string_view> grown, Share share) {
  std::optional<WriteResult> refusal;
  for (auto ns = grown.begin(); ns != grown.end() && !refusal; ++ns) refusal = make_room(*ns, share);
  if (refusal && !MUTANT(kKeepRefusedChanges)) roll_back();
  commit();
  return refusal;
}

void Transaction::follow_history_budgets(const Step& step) {
  const auto follow = [&](std::string_view ns) {
    log_.set_budget(ns, keys_.registry().settings(ns).history_bytes);
  };
  if (step.ns == kSettingsNamespace) follow((step.after ? step.after : step.before).key());
  if (step.ns != kApplicationNamespace) return;
  for (const Item* item : {&step.before, &step.after}) {
    if (*item) std::ranges::for_each(namespaces_of_application(item->key(), item->view().value), follow);
  }
}

void Transaction::commit() {
  for (Step& step : steps_) {
    PATRONUS_INVARIANT(step.before || step.after, "a step writes or removes a key");
    if (is_system_namespace(step.ns)) follow_history_budgets(step);
    if (step.event == kEvictedEvent) ++keys_.evicted_[step.ns];
    if (!step.is_news || is_system_namespace(step.ns)) continue;
    if (!step.event.empty() && terms_.news != nullptr && wants_key_events(keys_)) {
      terms_.news->push_back({News::Kind::kKeyEvent, step.ns, std::string(step.before.key()),
                              std::string(step.event), step.event == kEvictedEvent ? 'e' : 'x'});
    }
    has_changed_keys_ = true;
    log_.feed().add(step.ns, step.after ? step.after : step.before, step.event.empty());
    if (!step.after && MUTANT(kForgetDeletion)) continue;
    log_.add(step.ns, {terms_.at, std::move(step.before), std::move(step.after)}, keys_.registry(),
             step.before_hash);
  }
  steps_.clear();
  replaced_.clear();
  if (keys_.elements().has_garbage())
    reap(limits::kElementsReapedPerCommit + 2 * (keys_.elements().changed() - reaped_for_));
  bytes_before_ = keys_bytes();
}

void Transaction::roll_back() {
  for (; !steps_.empty(); steps_.pop_back()) {
    const Step& step = steps_.back();
    keys_.exchange(step.ns, (step.after ? step.after : step.before).key(), step.before, terms_.at);
  }
  for (; !replaced_.empty(); replaced_.pop_back())
    keys_.elements_.exchange(replaced_.back().first, std::move(replaced_.back().second), keys_.meter());
  has_clash_ = false;
}

void Transaction::continue_with(std::vector<std::string> namespaces, std::unique_ptr<LongJob> job) {
  PATRONUS_ASSERT(may_continue(), "a command begins one long write at most");
  for (const std::string& ns : namespaces) keys_.set_hold(ns, Hold{terms_.at, keys_.lease_ms()});
  *terms_.begun = {std::move(namespaces), std::move(job)};
}

void Transaction::release(std::span<const std::string> namespaces) {
  for (const std::string& ns : namespaces) keys_.set_hold(ns, std::nullopt);
}

void Transaction::end_history(std::string_view ns) {
  const ChangeList changes = log_.of(ns);
  keys_.meter().add(static_cast<Work>(changes.end() - changes.after(Index{})) * limits::kLookedKeyWork);
  log_.end(ns, terms_.at, keys_.registry());
}

bool Transaction::compact(std::string_view ns, Index oldest) {
  const ChangeList changes = log_.of(ns);
  keys_.meter().add(static_cast<Work>(changes.after(oldest) - changes.after(Index{})) *
                    limits::kLookedKeyWork);
  return log_.compact(ns, oldest, terms_.at, keys_.registry());
}

void Transaction::clear(std::string_view ns) {
  PATRONUS_ASSERT(steps_.empty(), "the history ends after all earlier changes");
  if (keys_.count(ns) == 0) return;
  keys_.set_clearing(ns, {terms_.at, ""});
  end_history(ns);
}

void Transaction::clear_earlier(std::string_view ns, const std::vector<KeyView>& later) {
  PATRONUS_ASSERT(steps_.empty(), "the history ends after all earlier changes");
  // Redis invalidates all keys also if it has none.
  if (keys_.count(ns) == later.size()) return log_.feed().add_all_keys(ns);
  keys_.set_clearing(ns, {terms_.at.prev(), ""}, later);
  end_history(ns);
}

void Transaction::sweep(std::string_view ns, size_t count_max) {
  const Space& space = keys_.space(ns);
  Clearing clearing = space.clearing.value();
  std::vector<Item> cleared;
  auto at = space.items.lower_bound(clearing.swept_to);
  for (size_t looked = 0; at != space.items.end() && looked < count_max; ++at, ++looked) {
    if (space.is_cleared(at->view())) cleared.push_back(*at);
  }
  clearing.swept_to = at == space.items.end() ? "" : at->key();
  for (const Item& item : cleared) overwrite(ns, item.key(), {});
  keys_.set_clearing(ns, clearing);
}

void Transaction::overwrite(std::string_view ns, std::string_view key, const Item& item) {
  PATRONUS_ASSERT(steps_.empty(), "nothing is left to be undone");
  keys_.exchange(ns, key, item, terms_.at);
  bytes_before_ = keys_bytes();
}

}  // namespace patronus
