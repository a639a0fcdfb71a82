// Sets of keys that a restore has replaced, or has prepared and then abandoned. A checkpoint that began
// earlier still reads their rows. Afterwards they are freed in steps, since freeing millions of keys at once
// would block the event loop for seconds.
#pragma once

#include <deque>
#include <utility>
#include <vector>

#include "core/base/work.h"
#include "core/state/kv/keys.h"

namespace patronus {

class RetiredKeys {
 public:
  void add(Keys&& keys) { all_.push_back(std::move(keys)); }
  // As Store::take_rows(), for a checkpoint.
  [[nodiscard]] bool take_rows(RowBudget& budget, std::vector<Row>& out);
  [[nodiscard]] bool can_free() const;
  void free_some(WorkMeter& meter);

 private:
  // Returns about how many allocations it has freed; 0 if nothing is left.
  size_t free_part(Keys& keys);

  std::deque<Keys> all_;
  Tree::Nodes nodes_;  // tree nodes of the first set's collections, still to be freed
};

}  // namespace patronus
