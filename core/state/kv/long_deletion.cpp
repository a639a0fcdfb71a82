#include "core/state/kv/long_deletion.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/state/history/keys_at.h"
#include "core/state/kv/limits.h"
#include "core/state/kv/transaction.h"

namespace patronus {

size_t deleted_per_step() {
  return std::min<size_t>(long_step_work() / limits::kDeletedKeyWork + 1,
                          CEILING(kDeletedAtOnce, limits::kDeletePrefixKeysMax));
}

void LongDeletion::add(size_t step, const KeyRange& range, bool returns_old) {
  deletions_.push_back({step, std::string(range.first), std::string(range.end), returns_old});
}

bool LongDeletion::fits_response(const Keys& keys) const {
  size_t bytes = 0;
  for (const Deletion& deletion : deletions_) {
    if (!deletion.returns_old) continue;
    KeysAt(keys, ns_, {deletion.first, deletion.end}).scan([&](const KeyView& entry, bool) {
      bytes += limits::kDeletedResultKeyBytes + entry.key.size() + entry.value.size();
      return bytes <= limits::kDeletedResultBytesMax;
    });
  }
  return bytes <= limits::kDeletedResultBytesMax;
}

std::optional<WriteResult> LongDeletion::delete_some(Transaction& keys) {
  for (size_t left = deleted_per_step(); next_ < deletions_.size(); ++next_) {
    Deletion& deletion = deletions_[next_];
    std::vector<Item> found;
    std::optional<std::string> rest;
    KeysAt(keys.keys(), ns_, {deletion.first, deletion.end})
        .scan(KeysAt::Order::kAscending, [&](const Item& item, const KeyView& entry, bool exists) {
          if (left == 0) {
            rest = entry.key;
            return false;
          }
          --left;
          if (exists) found.push_back(item);
          return true;
        });
    for (const Item& item : found) keys.remove(ns_, item.key());
    PATRONUS_INVARIANT(deletion.step < result_.steps.size(), "each deletion has a result");
    StepResult& done = result_.steps[deletion.step];
    done.deleted += found.size();
    if (deletion.returns_old) returned_.insert(returned_.end(), found.begin(), found.end());
    if (rest) {
      deletion.first = std::move(*rest);
      return std::nullopt;
    }
    if (!returned_.empty())
      done.deleted_items = std::make_shared<std::vector<Item>>(std::exchange(returned_, {}));
  }
  return std::move(result_);
}

std::optional<WriteResult> LongDeletion::step(Transaction& keys) {
  std::optional<WriteResult> result = delete_some(keys);
  keys.commit();
  return result;
}

}  // namespace patronus
