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
  // Asked before --mirror deletes keys. It gets the step, as may_go_on() does.
  std::function<bool(const std::string& step)> confirm;
};

struct Content {
  explicit Content(const MovedKey& key);

  // A key that expires by itself has a lease of its own in etcd.
  [[nodiscard]] bool is_copy_of(const Content& source) const;
  [[nodiscard]] bool expires() const { return expiry != std::chrono::steady_clock::time_point::max(); }

  std::array<unsigned char, 32> digest{};  // SHA-256 of the value
  uint64_t lease;
  std::chrono::steady_clock::time_point expiry = std::chrono::steady_clock::time_point::max();
  size_t quota_bytes;  // that it counts in the cluster
  bool has_value;      // false for a Redis collection
};
using Contents = std::map<std::string, Content, std::less<>>;

[[nodiscard]] Contents read_contents(Side& side, const std::string& prefix);

// Whether it may hold a lock or lead an election, or wait for that: clients name such keys after their lease.
[[nodiscard]] bool is_candidate(const MovedKey& key);
// Whether a Kubernetes API server has written it.
[[nodiscard]] inline bool is_of_kubernetes(std::string_view key) {
  return key.starts_with("/registry/namespaces/");
}

// For --mirror with a source that has no keys.
[[nodiscard]] std::string empty_source_text(const Side& source, const MoveOptions& options,
                                            size_t destination_keys);

}  // namespace patronus::ctl::etcd_move
