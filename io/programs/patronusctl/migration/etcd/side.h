// One side of a move: an etcd, or a namespace of the cluster. Either can be the source or the destination.
// Every call throws Stop if it fails. Leases have the ids that etcd's clients use.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace patronus::ctl::etcd_move {

struct MovedKey {
  std::string key;
  std::string value = {};
  uint64_t create_revision = 0;
  uint64_t mod_revision = 0;
  uint64_t lease = 0;
  int64_t ttl_seconds = 0;  // of a key of the cluster that expires without a lease
  std::string error = {};   // why etcd's API can't represent the key; empty if it can
};

struct MovedLease {
  uint64_t id = 0;
  int64_t ttl_seconds = 0;
};

// Why a write has changed nothing.
struct WriteRefusal {
  bool has_lease_ended = false;
  std::string reason = {};  // set unless a lease has ended
};

class Side {
 public:
  enum class Read : uint8_t {
    kSnapshot,  // with values, all at one revision
    kContents,  // with values, at any revisions
    kNames,     // values may be missing
  };
  using Visit = std::function<void(MovedKey&&)>;

  Side() = default;
  Side(const Side&) = delete;
  Side& operator=(const Side&) = delete;
  virtual ~Side() = default;

  // For messages: "etcd" or "the cluster".
  [[nodiscard]] virtual std::string name() const = 0;
  // Visits the keys that begin with the prefix, in ascending order.
  virtual void for_each_key(const std::string& prefix, Read read, const Visit& visit) = 0;
  // The revision of the last read with Read::kSnapshot. It is valid once that read has visited its first key.
  [[nodiscard]] virtual uint64_t snapshot_revision() const = 0;
  // The ids of all leases, including leases without keys; nullopt if they can't be listed.
  [[nodiscard]] virtual std::optional<std::vector<uint64_t>> leases() = 0;
  // The TTL in seconds with which the lease was granted; nullopt if the lease has ended.
  [[nodiscard]] virtual std::optional<int64_t> lease_seconds(uint64_t lease) = 0;

  // Why this side certainly can't store the key; nullopt if it may.
  [[nodiscard]] virtual std::optional<std::string> check_key(const MovedKey& key) const = 0;
  // Raises this side's revision above `source_revision`, if it can. Call it once, before the first change.
  virtual void prepare(uint64_t source_revision) = 0;
  // Creates the leases, and renews any that already exist. Afterwards, every lease has its full TTL.
  virtual void add_leases(std::span<const MovedLease> leases) = 0;
  // True if this id belonged to a different lease before add_leases(). Keys that were read before that call
  // belong to the old lease.
  [[nodiscard]] virtual bool has_displaced(uint64_t /*lease*/) const { return false; }
  // These take at most limits::kBatchOpsMax keys.
  [[nodiscard]] virtual std::optional<WriteRefusal> write(std::span<const MovedKey> keys) = 0;
  virtual void remove(std::span<const std::string> keys) = 0;
};

}  // namespace patronus::ctl::etcd_move
