#include "core/state/history/keys_at.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

bool is_later(const Item* a, const Item* b) { return a->key() > b->key(); }

}  // namespace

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
    if (!change->before || !range.contains(change->before.key())) continue;
    const KeyView old = change->before.view();
    if (old.version == 0) return std::nullopt;
    // Only the first change of a key after the revision has replaced something that old.
    if (old.mod_revision <= revision && !MUTANT(kReadPresentForPast))
      past.replaced_.push_back(&change->before);
  }
  std::ranges::make_heap(past.replaced_, is_later);
  return past;
}

void KeysAt::scan(const std::function<bool(const KeyView& one, bool exists)>& visit) const {
  std::vector<const Item*> replaced = replaced_;
  auto at = space_.items.lower_bound(range_.first);
  for (bool goes_on = true; goes_on;) {
    keys_.meter().add(limits::kLookedKeyWork);
    const bool has_present = at != space_.items.end() && range_.is_before_end(at->key());
    if (!replaced.empty() && (!has_present || replaced.front()->key() <= at->key())) {
      const KeyView old = replaced.front()->view();
      if (has_present && at->key() == old.key) ++at;
      std::ranges::pop_heap(replaced, is_later);
      replaced.pop_back();
      goes_on = visit(old, true);
    } else if (has_present) {
      const KeyView one = at->view();
      ++at;
      goes_on = visit(one, revision_ ? one.mod_revision <= revision_ && !space_.is_cleared(one)
                                     : keys_.is_visible(space_, one));
    } else {
      return;
    }
  }
}

bool KeysAt::for_each(size_t looked_max, const Keys::KeyVisitor& visit) const {
  size_t looked = 0;
  scan([&](const KeyView& one, bool exists) { return ++looked <= looked_max && (!exists || visit(one)); });
  return looked <= looked_max;
}

ListPage KeysAt::list(const ListQuery& query) const {
  ListPage page;
  size_t bytes = 0;
  size_t skipped = 0;
  scan([&](KeyView one, bool exists) {
    if (!exists) {
      page.more = ++skipped == limits::kListSkippedMax;
      if (page.more) page.stopped_at = one.key;
      return !page.more;
    }
    if (query.keys_only) one.share_value_of({});
    bytes += one.key.size() + one.value.size();
    page.more = !page.items.empty() && (page.items.size() >= query.limit || bytes > limits::kListBytesMax);
    if (!page.more) page.items.push_back({std::string(one.key), one.record()});
    return !page.more;
  });
  return page;
}

}  // namespace patronus
