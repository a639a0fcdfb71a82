// Finds the keys of a RangeResponse in their order, in bounded steps and with bounded memory.
//
// When sorting by key, in either direction, it only remembers its position. For any other order, it scans the
// whole range, keeps the first limits::kEtcdSortedAtOnce keys in a heap, and repeats that for the following
// keys.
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

// Returns false to pause after this key.
using ItemVisitor = std::function<bool(const Item& item, const KeyView& key)>;

class RangeCursor {
 public:
  // `view` and `request` must outlive the cursor.
  RangeCursor(const ReadView& view, const RangeRequest& request) : view_(&view), request_(&request) {}

  // Visits the next keys.
  [[nodiscard]] Progress advance(const ItemVisitor& visit);

  // Valid once advance() has finished: the number of keys in the range, and whether the limit omitted any.
  [[nodiscard]] uint64_t count() const { return count_; }
  [[nodiscard]] bool has_more() const { return has_more_; }

 private:
  struct Ranked {
    uint64_t rank = 0;      // the number that is sorted by, or the first bytes of the value
    uint64_t position = 0;  // position in key order, which breaks ties
    Item item;
  };
  // One pass for an order other than that of keys.
  struct SortPass {
    std::vector<Ranked> best;  // a heap with the last one on top, which is then sorted from its end
    uint64_t candidates = 0;
    std::optional<size_t> unsorted;  // items still in the heap; nullopt until the range is scanned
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
  // The part of the range that remains after a pause.
  std::optional<std::pair<std::string, std::string>> rest_;
  uint64_t count_ = 0;
  uint64_t listed_ = 0;
  bool has_more_ = false;
  SortPass pass_;
  std::optional<Ranked> last_;  // the last key of the previous pass
};

}  // namespace patronus::etcd
