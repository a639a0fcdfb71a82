// The highest use of each quota that this node has seen since it started, for INFO. As in Redis, the use is
// sampled, so a short peak between two samples is missed.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/time.h"
#include "core/state/rights/registry.h"
#include "core/state/state_view.h"

namespace patronus::redis {

class MemoryPeaks {
 public:
  // Call it in each turn. It samples the cluster's quota, and all other quotas at intervals.
  void sample_all(const StateView& store, Instant now);
  // Samples the quota in which this namespace counts.
  void sample(const StateView& store, std::string_view ns);

  // These sample the current use, and return the peak in bytes.
  size_t of_cluster(const StateView& store);
  size_t of_budget(const StateView& store, const Budget& budget);

 private:
  // An application and a namespace may have the same name. The flag is Budget::is_shared().
  using BudgetName = std::pair<std::string, bool>;

  size_t cluster_ = 0;
  std::map<BudgetName, size_t> budgets_;
  Index sampled_revision_;
  Instant next_sample_;
};

}  // namespace patronus::redis
