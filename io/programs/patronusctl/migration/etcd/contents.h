// What the copy and its check compare of the keys on both sides.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "io/programs/patronusctl/migration/etcd/side.h"

namespace patronus::ctl::etcd_move {

struct MoveOptions {
  std::string prefix;
  bool replaces = false;
  bool mirrors = false;
  // Called before --mirror deletes keys, with a phrase such as "delete 3 of the 5 keys". Returns whether the
  // user agrees.
  std::function<bool(const std::string& step)> confirm;
};

// A summary of a key's value, lease and expiry that is small enough to keep in memory for every key.
struct Content {
  explicit Content(const MovedKey& key);

  // Whether this key is a correct copy of `source`. etcd has no TTLs on keys, so the copy of a key with a TTL
  // must have a lease.
  [[nodiscard]] bool is_copy_of(const Content& source) const;
  [[nodiscard]] bool expires() const { return expiry != std::chrono::steady_clock::time_point::max(); }

  std::array<unsigned char, 32> digest{};  // SHA-256 of the value
  uint64_t lease;
  std::chrono::steady_clock::time_point expiry = std::chrono::steady_clock::time_point::max();
  size_t quota_bytes;  // the key's quota usage in the cluster
  bool has_value;      // false for a Redis collection
};
using Contents = std::map<std::string, Content, std::less<>>;

[[nodiscard]] Contents read_contents(Side& side, const std::string& prefix);

// Whether the key looks like a candidate for a lock or an election. etcd clients end the names of such keys
// with their lease id.
[[nodiscard]] bool is_candidate(const MovedKey& key);
// Whether the key shows that a Kubernetes API server uses this store.
[[nodiscard]] inline bool is_of_kubernetes(std::string_view key) {
  return key.starts_with("/registry/namespaces/");
}

// The error message for --mirror if the source has no keys.
[[nodiscard]] std::string empty_source_text(const Side& source, const MoveOptions& options,
                                            size_t destination_keys);

}  // namespace patronus::ctl::etcd_move
