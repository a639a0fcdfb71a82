#include "io/services/redis/memory_peaks.h"

#include <algorithm>

#include "io/services/redis/limits.h"

namespace patronus::redis {

void MemoryPeaks::sample_all(const StateView& store, Instant now) {
  if (store.applied() == sampled_revision_) return;
  of_cluster(store);
  if (now < next_sample_) return;
  sampled_revision_ = store.applied();
  next_sample_ = now + limits::kRedisPeakInterval;
  std::map<BudgetName, size_t> existing;
  store.registry().for_each_settings([&](std::string_view ns, const NamespaceSettings&) {
    store.meter().add(limits::kRedisFindWork);
    const Budget budget = store.registry().budget_of(ns);
    if (!budget.quota) return;
    const auto [at, is_new] = existing.try_emplace(BudgetName(budget.name, budget.is_shared()));
    if (is_new) at->second = of_budget(store, budget);
  });
  budgets_ = std::move(existing);
}

void MemoryPeaks::sample(const StateView& store, std::string_view ns) {
  if (const Budget budget = store.registry().budget_of(ns); budget.quota) of_budget(store, budget);
}

size_t MemoryPeaks::of_cluster(const StateView& store) {
  return cluster_ = std::max(cluster_, store.bytes());
}

size_t MemoryPeaks::of_budget(const StateView& store, const Budget& budget) {
  size_t& peak = budgets_[BudgetName(budget.name, budget.is_shared())];
  return peak = std::max(peak, store.kv().used_bytes(budget));
}

}  // namespace patronus::redis
