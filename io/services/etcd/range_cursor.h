// Finds the keys of a RangeResponse in their order, in bounded steps and with bounded memory.
//
// In the order of keys, up or down, it only remembers where it is. For any other order it passes over the
// whole range, keeps the first limits::kEtcdSortedAtOnce keys in a heap, and repeats that for the next ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/work.h"
#include "core/state/kv/item.h"
#include "io/services/etcd/range.h"
#include "io/services/etcd/read_view.h"
#include "io/services/etcd/responses.h"

namespace patronus::etcd {

// Returns false for a pause after this key.
using ItemVisitor = std::function<bool(const Item& item, const KeyView& key)>;

class RangeCursor {
 public:
  // Both must outlive it.
  RangeCursor(const ReadView& view, const RangeRequest& request) : view_(&view), request_(&request) {}

  // Visits the next keys.
  [[nodiscard]] Progress advance(const ItemVisitor& visit);

  // Once it is done: how many keys the range has, and whether the limit has left any out.
  [[nodiscard]] uint64_t count() const { return count_; }
  [[nodiscard]] bool has_more() const { return has_more_; }

 private:
  struct Ranked {
    uint64_t rank = 0;      // the number that is sorted by, or the first bytes of the value
    uint64_t position = 0;  // in the order of keys, which decides between equal ones
    Item item;
  };
  // One pass for an order other than that of keys.
  struct SortPass {
    std::vector<Ranked> best;  // a heap with the last one on top, which is then sorted from its end
    uint64_t candidates = 0;
    std::optional<size_t> unsorted;  // once the range is scanned
    size_t visited = 0;
  };

  [[nodiscard]] bool is_full() const { return request_->limit != 0 && listed_ == request_->limit; }
  // Counts the next keys of the range, and gives `take` those that the request selects.
  [[nodiscard]] Progress scan(const ItemVisitor& take);
  [[nodiscard]] Progress advance_sorted(const ItemVisitor& visit);
  void offer(const Item& item, const KeyView& key);
  [[nodiscard]] bool is_before(const Ranked& a, const Ranked& b) const;

  const ReadView* view_;
  const RangeRequest* request_;
  std::optional<std::pair<std::string, std::string>> rest_;  // of the range, after a pause
  uint64_t count_ = 0;
  uint64_t listed_ = 0;
  bool has_more_ = false;
  SortPass pass_;
  std::optional<Ranked> last_;  // of the previous pass
};

}  // namespace patronus::etcd
