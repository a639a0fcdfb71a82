// Divides a node's memory limit among pools. A pool is one use of memory, such as the data or client buffers.
// Essential pools take what they need; the others are throttled or shrunk to fit the rest. All sizes are in
// bytes. This is local policy, and never changes what apply() computes. README.md has the order in which
// pools shrink.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace patronus {

enum class MemoryPool : uint8_t {
  // Essential pools take what they need. Quotas and admission control bound them.
  kData,
  kHistory,
  kRestore,
  kStagedWrites,
  kLog,  // entries and writes that are not applied yet
  kScripts,
  kVerification,
  kOther,  // the measured memory of the process that no other pool explains
  // Throttled pools: writers and clients are slowed down when these are full.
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
  // The sum of all pools.
  [[nodiscard]] size_t used() const { return sum(MemoryPool::kData, MemoryPool::kTracking); }

  // The memory that a restore or a backup verification may use while the node keeps serving.
  [[nodiscard]] size_t unclaimed() const;
  // The smallest memory limit with which this node can hold its data and history and still work.
  [[nodiscard]] size_t needed() const;
  // False if a node with that limit would be too small for this node's data and history.
  [[nodiscard]] bool fits_into(size_t limit) const;
  // True if the node is close to its limit because of memory that no pool explains.
  [[nodiscard]] bool is_overdrawn() const;

  // The limits of kCheckpoint, kClients and kLogCache.
  [[nodiscard]] size_t backlog_max() const;
  [[nodiscard]] size_t clients_max() const;
  [[nodiscard]] size_t cached_log_max() const;
  // The limit for each of the other caches (kDeletions and kTracking).
  [[nodiscard]] size_t cache_max() const { return left_for_caches() / 4; }
  // True if a large request of `more` bytes may begin while requests of `staged` bytes are in flight.
  [[nodiscard]] bool has_room_to_stage(size_t staged, size_t more) const;
  [[nodiscard]] size_t script_jobs_max() const;
  // True if scripts use so much memory that idle script processes should be stopped.
  [[nodiscard]] bool has_large_scripts() const { return of(MemoryPool::kScripts) > left() / 4; }

 private:
  [[nodiscard]] size_t sum(MemoryPool first, MemoryPool last) const;
  // The part of the limit that is kept free for the allocator and for temporary copies.
  [[nodiscard]] size_t headroom() const;
  // The limit minus the headroom and the essential pools.
  [[nodiscard]] size_t left() const;
  // left() minus the unused part of the reserve for scripts (limits::kScriptReserveBytes).
  [[nodiscard]] size_t spare() const;
  [[nodiscard]] size_t left_for_caches() const;

  size_t limit_;
  std::array<size_t, kMemoryPools> pools_{};
};

}  // namespace patronus
