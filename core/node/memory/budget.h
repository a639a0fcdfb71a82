// A node's one budget of memory: what each pool takes, and what those that can wait or give way may take.
// It is local policy, and never changes what apply() computes. README.md has the order of giving way.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace patronus {

enum class MemoryPool : uint8_t {
  // These take what they need. Quotas and admission bound them.
  kData,
  kHistory,
  kRestore,
  kStagedWrites,
  kLog,  // entries and writes that are not applied yet
  kScripts,
  kVerification,
  kOther,  // what the process has besides all pools
  // Whoever fills these is slowed down.
  kCheckpoint,  // changed rows and applied entries that no checkpoint contains yet
  kClients,
  // Caches, which get what is left.
  kLogCache,
  kDeletions,
  kTracking,
};
inline constexpr size_t kMemoryPools = static_cast<size_t>(MemoryPool::kTracking) + 1;
inline constexpr std::array kAllMemoryPools = [] {
  std::array<MemoryPool, kMemoryPools> all{};
  for (size_t i = 0; i < all.size(); ++i) all[i] = static_cast<MemoryPool>(i);
  return all;
}();
[[nodiscard]] std::string_view memory_pool_name(MemoryPool pool);

class MemoryBudget {
 public:
  // For a node that knows no limit.
  static constexpr size_t kUnlimited = SIZE_MAX / 4;

  explicit MemoryBudget(size_t limit = kUnlimited) : limit_(limit) {}

  [[nodiscard]] size_t limit() const { return limit_; }
  void set_limit(size_t limit) { limit_ = limit; }
  [[nodiscard]] size_t of(MemoryPool pool) const { return pools_[static_cast<size_t>(pool)]; }
  void set(MemoryPool pool, size_t bytes) { pools_[static_cast<size_t>(pool)] = bytes; }
  // Of all pools.
  [[nodiscard]] size_t used() const { return sum(MemoryPool::kData, MemoryPool::kTracking); }

  // What a restore or a verification may take. The node goes on serving with the rest.
  [[nodiscard]] size_t unclaimed() const;
  // The limit below which this node's data and history leave too little for its work.
  [[nodiscard]] size_t needed() const;
  // False if a node with that limit would be too small for this node's data and history.
  [[nodiscard]] bool fits_into(size_t limit) const;
  // True if the node is close to its limit because of memory that no pool explains.
  [[nodiscard]] bool is_overdrawn() const;

  [[nodiscard]] size_t backlog_max() const;
  [[nodiscard]] size_t clients_max() const;
  [[nodiscard]] size_t cached_log_max() const;
  // For each of the other caches.
  [[nodiscard]] size_t cache_max() const { return left_for_caches() / 4; }
  // Whether another large request may begin while those of `staged` bytes are under way.
  [[nodiscard]] bool has_room_to_stage(size_t staged, size_t more) const;
  [[nodiscard]] size_t script_jobs_max() const;
  // True if processes for scripts should end as soon as they are idle.
  [[nodiscard]] bool has_large_scripts() const { return of(MemoryPool::kScripts) > left() / 4; }

 private:
  [[nodiscard]] size_t sum(MemoryPool first, MemoryPool last) const;
  [[nodiscard]] size_t headroom() const;
  // What the pools that can't give way leave, and the same without the reserve for a script.
  [[nodiscard]] size_t left() const;
  [[nodiscard]] size_t spare() const;
  [[nodiscard]] size_t left_for_caches() const;

  size_t limit_;
  std::array<size_t, kMemoryPools> pools_{};
};

}  // namespace patronus
