#include "core/state/restore/next_keys.h"

#include <optional>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/mutant.h"
#include "core/state/kv/collections/field_ends.h"
#include "core/state/kv/collections/stream_rows.h"
#include "core/state/kv/leases/leases.h"

namespace patronus {
namespace {

// A restore restarts the TTLs of keys and fields, so a key with any TTL never counts as unchanged.
bool has_same_content(const KeyView& old, const Elements& old_elements, const KeyView& next,
                      const Elements& elements) {
  if (old.type != next.type || old.content_type != next.content_type || old.lease != next.lease ||
      old.expires_lease_ms != 0 || next.expires_lease_ms != 0 || first_field_end(next) != 0)
    return false;
  if (!next.is_collection()) return old.value == next.value;
  CollectionHead head = CollectionHead::of(old.head);
  const uint64_t old_id = std::exchange(head.id, CollectionHead::of(next.head).id);
  return head.encoded() == next.head && old_elements.content_of(old_id) == elements.content_of(head.id);
}

}  // namespace

NextKeys::NextKeys(Keys& present, const Restoration& restoration)
    : next_collection_(restoration.first_collection),
      moment_(std::make_shared<Moment>(Moment{Moment::kUnknown})),
      began_lease_ms_(restoration.began_lease_ms) {
  keys_.restored_ = *moment_;
  keys_.is_copied_ = false;
  present.changed_.emplace();
  for (const auto& [from, to] : restoration.begun.selection) {
    destinations_.emplace(from, to);
    replaced_.insert(to);
  }
  const Keys::Spaces& spaces = present.spaces();
  const auto first = replaced_.empty() ? spaces.lower_bound("_") : spaces.begin();
  if (first != spaces.end()) next_space_ = first->first;
}

bool NextKeys::is_carried(std::string_view ns) const {
  return is_system_namespace(ns) || (!replaced_.empty() && !replaced_.contains(ns));
}

size_t NextKeys::count_replaced(const Keys& keys) const {
  if (replaced_.empty()) return keys.count() - keys.system_count();
  size_t count = 0;
  for (const std::string& ns : replaced_) count += keys.count(ns);
  return count;
}

void NextKeys::follow(Keys& present) {
  for (const auto& [ns, item] : std::exchange(*present.changed_, {})) {
    if (MUTANT(kRestoreMissesWrites)) continue;
    item ? follow_key(ns, item.key(), present) : unseen_[ns].clear();
  }
}

void NextKeys::step(const Staging& staging, const Keys& present) {
  if (next_piece_ < staging.last()->next_piece)
    add_piece(staging.pieces().at(next_piece_++).view(), staging.last()->begun.snapshot, present);
  for (size_t left = limits::kRestoreStepRows; left > 0 && has_unseen(); --left) {
    if (unseen_.empty()) {
      find_next_space(present);
    } else {
      left -= scan_unseen(present, left - 1);
    }
  }
  if (keys_.is_unordered()) keys_.order_some(present.meter());
}

void NextKeys::add_piece(std::string_view piece, Index snapshot, const Keys& present) {
  present.meter().add(work_of_bytes(piece.size()));
  StagedReader in(piece);
  for (std::optional<StagedRow> row = in.next(); row && !is_faulty_; row = in.next()) {
    if (row->is_key()) {
      add_key(*row, present);
    } else if (row->ns == kSettingsNamespace) {
      settings_.emplace(row->key, deserialized<NamespaceSettings>(row->value).value());
    } else if (closes_namespaces(row->ns)) {
      for (std::string& ns : namespaces_closed_by(row->ns, row->key, row->value))
        owned_.push_back(std::move(ns));
    } else if (row->ns == kStagedElements) {
      add_element(*row, present);
    } else {
      present.meter().add(limits::kChangedRowWork);
      is_faulty_ = !replaced_.empty() || tables_.load_row(row->key, row->value, snapshot).has_value();
    }
  }
}

// Without a selection, a collection keeps its staged id, since no present one remains.
void NextKeys::add_key(const StagedRow& row, const Keys& present) {
  const auto destination = destinations_.find(row.ns);
  is_faulty_ = !destinations_.empty() && destination == destinations_.end();
  if (is_faulty_) return;
  const std::string_view ns = destinations_.empty() ? row.ns : destination->second;
  KeyView view{
      row.key, {}, row.content_type, row.ttl_ms == 0 ? 0 : moment_->lease_ms + row.ttl_ms, row.lease};
  view.type = row.type;
  view.set_stored(row.value);
  if (!view.is_collection()) return void(put(ns, view, present));
  CollectionHead head = CollectionHead::of(view.head);
  const uint64_t staged_id = head.id;
  if (next_collection_) head.id = (*next_collection_)++;
  head.delay_fields(began_lease_ms_);
  const std::string encoded_head = head.encoded();
  view.head = encoded_head;
  const Item item = put(ns, view, present);
  // Later collections need higher ids.
  is_faulty_ = head.id > limits::kCounterMax / 2 ||
               !unfilled_.emplace(staged_id, Keys::Changed{std::string(ns), item}).second;
  if (!may_have_no_elements(view.type)) ++empty_collections_;
}

void NextKeys::add_element(const StagedRow& row, const Keys& present) {
  present.meter().add(limits::kChangedElementWork);
  const ElementName name = ElementName::of(row.key);
  if (name.collection != filling_) {
    close_collection(present);
    filling_ = name.collection;
    const auto owner = unfilled_.find(filling_);
    is_faulty_ = owner == unfilled_.end();
    if (is_faulty_) return;
    filled_id_ = CollectionHead::of(owner->second.item.view().head).id;
  }
  const std::string key = row_key(RowKind::kElement, filled_id_).append(name.name);
  is_faulty_ = keys_.elements_.load_row(key, row.value, {}).has_value();
}

void NextKeys::close_collection(const Keys& present) {
  const auto filled = unfilled_.extract(filling_);
  if (filled.empty()) return;
  const auto& [ns, item] = filled.mapped();
  PATRONUS_INVARIANT(may_have_no_elements(item.view().type) || empty_collections_ > 0,
                     "each collection that awaits elements is counted");
  if (!may_have_no_elements(item.view().type)) --empty_collections_;
  follow_key(ns, item.key(), present);
}

// Namespaces that appear later need no visit, since follow() gets all their keys.
void NextKeys::find_next_space(const Keys& present) {
  present.meter().add(limits::kRedisFindWork);
  const auto at = present.spaces().lower_bound(*next_space_);
  next_space_.reset();
  if (at == present.spaces().end() || (replaced_.empty() && !is_system_namespace(at->first))) return;
  if (is_carried(at->first)) unseen_[at->first] = "";
  next_space_ = at->first + '\0';
}

size_t NextKeys::scan_unseen(const Keys& present, size_t count_max) {
  auto& [ns, next] = *unseen_.begin();
  const auto& items = present.space(ns).items;
  auto at = items.lower_bound(next);
  size_t scanned = 0;
  for (; at != items.end() && scanned < count_max; ++at, ++scanned) follow_key(ns, at->key(), present);
  if (at == items.end()) {
    unseen_.erase(unseen_.begin());
  } else {
    next = at->key();
  }
  return scanned;
}

void NextKeys::follow_key(std::string_view ns, std::string_view key, const Keys& present) {
  present.meter().add(limits::kRedisFindWork);
  if (is_carried(ns)) {
    carry(ns, key, present);
  } else if (const Item* staged = keys_.space(ns).items.find(key)) {
    put(ns, staged->view(), present);
  }
}

// Copies a present key into the next keys. Keys of a namespace that is being cleared are not copied, nor are
// elements that belong to no key.
void NextKeys::carry(std::string_view ns, std::string_view key, const Keys& present) {
  present.meter().add(limits::kChangedKeyWork);
  const Space& space = present.space(ns);
  const Item* stored = space.items.find(key);
  const Item after = stored == nullptr || space.is_cleared(stored->view()) ? Item() : *stored;
  for (const Item& item : {keys_.exchange(ns, key, after, Index{}), after}) {
    if (item && item.view().is_collection())
      keys_.elements_.share(CollectionHead::of(item.view().head).id, present.elements());
  }
}

Item NextKeys::put(std::string_view ns, KeyView view, const Keys& present) {
  std::string encoded_head;
  if (view.is_collection()) {
    CollectionHead head = CollectionHead::of(view.head);
    const Collection& elements = keys_.elements().of(head.id);
    head.size = length_of(view.type, elements);
    head.bytes = elements.cost();
    // The elements come after the key.
    if (head.first_time_ms != 0 && !elements.empty()) head.note_field_times(elements);
    view.head = encoded_head = head.encoded();
  }
  const Space& space = present.space(ns);
  const Item* stored = space.items.find(view.key);
  if (stored != nullptr && space.is_cleared(stored->view())) stored = nullptr;
  const KeyView old =
      stored != nullptr ? stored->view() : KeyView{.key = {}, .create_revision = moment_->revision};
  const bool is_same = stored != nullptr && has_same_content(old, present.elements(), view, keys_.elements());
  view.create_revision = old.create_revision;
  view.mod_revision = is_same ? old.mod_revision : moment_->revision;
  view.version = is_same ? old.version : old.version + 1;
  Item item = !is_same ? Item(view, moment_) : old.head == view.head ? *stored : Item(view);
  exchange(ns, item.key(), item, present);
  return item;
}

void NextKeys::exchange(std::string_view ns, std::string_view key, const Item& after, const Keys& present) {
  present.meter().add(limits::kChangedKeyWork);
  const Item before = keys_.exchange(ns, key, after, Index{});
  const KeyView old = before ? before.view() : KeyView{};
  const KeyView made = after ? after.view() : KeyView{};
  const auto at_moment = [&](Index revision) -> uint64_t { return revision == moment_->revision ? 1 : 0; };
  written_ += at_moment(made.mod_revision) - at_moment(old.mod_revision);
  created_ += at_moment(made.create_revision) - at_moment(old.create_revision);
}

// Removes staged keys whose lease has ended. They are few, since keys whose lease ended before the restore
// began are not staged.
void NextKeys::remove_orphans(const Keys& present) {
  std::vector<Attachment> orphans;
  const Keys::Attachments& all = keys_.attachments();
  for (auto at = all.begin(); at != all.end();) {
    present.meter().add(limits::kRedisFindWork);
    const LeaseId lease = at->item.view().lease;
    if (Leases(present).lives(lease)) {
      at = all.lower_bound({lease, kStagedTables, {}});  // after all namespaces
    } else if (is_carried(at->ns)) {
      const std::string later = at->ns + '\0';
      at = all.lower_bound({lease, later, {}});  // later entries remove these, and tell their watches
    } else {
      orphans.push_back(*at);
      ++at;
    }
  }
  for (const auto& [ns, item] : orphans) exchange(ns, item.key(), {}, present);
}

bool NextKeys::complete(const Staging& staging, Keys& present, Index at) {
  // Set the restore's revision and time first, since this entry may already have written present keys.
  keys_.restored_ = *moment_ = {at, present.lease_ms()};
  follow(present);
  while (is_behind(staging)) step(staging, present);
  close_collection(present);
  if (!MUTANT(kRestoreWithoutLease)) remove_orphans(present);
  // Applications and closures are not restored, but their keys stay private without them.
  for (const std::string& ns : owned_) {
    const auto copy = destinations_.find(ns);
    const bool has_keys = destinations_.empty()
                              ? keys_.count(ns) > 0
                              : copy != destinations_.end() && keys_.count(copy->second) > 0;
    if (has_keys) settings_.emplace(ns, NamespaceSettings{.is_private = true});
  }
  present.meter().add(owned_.size() * limits::kRedisFindWork);
  return !is_faulty_ && empty_collections_ == 0 && !keys_.fault();
}

Keys NextKeys::replace(Keys& present, RestoreCounts& counts) && {
  const size_t restored = count_replaced(keys_);
  counts.put += written_;
  counts.unchanged += restored - written_;
  counts.deleted += count_replaced(present) - (restored - created_);
  std::swap(keys_, present);
  // Swap back the members that belong to this node and not to the set of keys.
  std::swap(keys_.meter_, present.meter_);
  std::swap(keys_.registry_, present.registry_);
  std::swap(keys_.access_feed_, present.access_feed_);
  std::swap(keys_.evicted_, present.evicted_);
  present.lease_ms_ = keys_.lease_ms_;
  present.released_ = keys_.released_;
  present.looked_ = keys_.looked_;
  present.elements_.changed_ = keys_.elements_.changed_;
  present.is_copied_ = true;
  for (const auto& [due, ns] : Keys::Due(present.due())) {
    present.meter().add(limits::kRedisFindWork);
    present.settle(ns);
  }
  return std::move(keys_);
}

Keys NextKeys::abandon(Keys& present) && {
  present.changed_.reset();
  return std::move(keys_);
}

}  // namespace patronus
