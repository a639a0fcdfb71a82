#include "core/state/history/keys_at.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {

ListRange::ListRange(const ListQuery& query)
    : first(std::max(query.prefix, query.after_key.empty() ? "" : query.after_key + '\0')),
      end(end_of_prefix(query.prefix)) {}

std::optional<KeysAt> KeysAt::of(const Keys& keys, const ChangeLog& log, std::string_view ns,
                                 const KeyRange& range, Index revision) {
  KeysAt past(keys, ns, range);
  if (!revision) return past;
  const ChangeList changes = log.of(ns);
  if (revision < changes.oldest()) return std::nullopt;
  past.revision_ = revision;
  for (auto change = changes.after(revision); change != changes.end(); ++change) {
    keys.meter().add(limits::kLookedKeyWork);
    if (!range.contains(change->key())) continue;
    past.gained_ += (change->after ? 1 : 0) - (change->before ? 1 : 0);
    if (!change->before) continue;
    const KeyView old = change->before.view();
    if (old.version == 0) return std::nullopt;
    // Only the first change of a key after the revision has replaced something that old.
    if (old.mod_revision <= revision && !MUTANT(kReadPresentForPast))
      past.replaced_.push_back(&change->before);
  }
  return past;
}

KeysAt::Position KeysAt::end() const {
  if (range_.is_one_key()) return space_.items.lower_bound(std::string(range_.first) + '\0');
  return range_.end == kNoEnd ? space_.items.end()
                              : space_.items.lower_bound(std::max(range_.first, range_.end));
}

void KeysAt::merge(Order order, const auto& visit) const {
  const bool descends = order == Order::kDescending;
  const auto is_later = [descends](const Item* a, const Item* b) {
    return descends ? a->key() < b->key() : a->key() > b->key();
  };
  std::vector<const Item*> replaced = replaced_;
  std::ranges::make_heap(replaced, is_later);
  Position at = descends ? end() : space_.items.lower_bound(range_.first);
  const auto take_present = [&]() -> const Item* {
    if (at == (descends ? space_.items.begin() : space_.items.end())) return nullptr;
    const Item& item = descends ? *--at : *at;
    if (!descends) ++at;
    return (descends ? item.key() >= range_.first : range_.is_before_end(item.key())) ? &item : nullptr;
  };
  const Item* present = take_present();
  for (bool goes_on = true; goes_on;) {
    keys_.meter().add(limits::kLookedKeyWork);
    if (!replaced.empty() && (present == nullptr || !is_later(replaced.front(), present))) {
      const Item& old = *replaced.front();
      if (present != nullptr && present->key() == old.key()) present = take_present();
      std::ranges::pop_heap(replaced, is_later);
      replaced.pop_back();
      goes_on = visit(old, old.view(), true);
    } else if (present != nullptr) {
      const KeyView view = present->view();
      goes_on = visit(*present, view,
                      revision_ ? view.mod_revision <= revision_ && !space_.is_cleared(view)
                                : keys_.is_visible(space_, view));
      present = take_present();
    } else {
      return;
    }
  }
}

void KeysAt::scan(const std::function<bool(const KeyView& view, bool exists)>& visit) const {
  merge(Order::kAscending,
        [&](const Item&, const KeyView& view, bool exists) { return visit(view, exists); });
}

void KeysAt::scan(Order order, const ItemVisitor& visit) const { merge(order, visit); }

std::optional<size_t> KeysAt::count_stored() const {
  if (space_.clearing) return std::nullopt;
  const auto& items = space_.items;
  const size_t present = items.count_before(end()) - items.count_before(items.lower_bound(range_.first));
  return static_cast<size_t>(static_cast<int64_t>(present) - gained_);
}

bool KeysAt::for_each(size_t looked_max, const Keys::KeyVisitor& visit) const {
  size_t looked = 0;
  scan([&](const KeyView& view, bool exists) { return ++looked <= looked_max && (!exists || visit(view)); });
  return looked <= looked_max;
}

ListPage KeysAt::list(const ListQuery& query) const {
  ListPage page;
  size_t bytes = 0;
  size_t skipped = 0;
  scan([&](KeyView view, bool exists) {
    if (!exists) {
      page.more = ++skipped == limits::kListSkippedMax;
      if (page.more) page.stopped_at = view.key;
      return !page.more;
    }
    if (query.keys_only) view.share_value_of({});
    bytes += view.key.size() + view.value.size();
    page.more = !page.items.empty() && (page.items.size() >= query.limit || bytes > limits::kListBytesMax);
    if (!page.more) page.items.push_back({std::string(view.key), view.record()});
    return !page.more;
  });
  return page;
}

}  // namespace patronus
