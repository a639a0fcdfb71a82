// Finds the streams that watch a key, without a look at the others: by namespace, then by prefix.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace patronus {

using SubscriptionId = uint64_t;

class WatchIndex {
 public:
  // Adding a watch twice has no effect.
  void add(SubscriptionId id, const std::string& ns, const std::string& prefix) {
    namespaces_[ns][prefix.size()][prefix].insert(id);
  }
  void remove(SubscriptionId id, std::string_view ns, std::string_view prefix);
  // Adds the streams with a watch on this key. Returns the number of steps.
  size_t find(std::string_view ns, std::string_view key, std::set<SubscriptionId>& out) const;
  void find_all(std::string_view ns, std::set<SubscriptionId>& out) const;
  [[nodiscard]] bool has(std::string_view ns) const { return namespaces_.contains(ns); }
  [[nodiscard]] bool empty() const { return namespaces_.empty(); }

 private:
  using Prefixes = std::map<std::string, std::set<SubscriptionId>, std::less<>>;
  // By the length of the prefix: a key is looked up once for each length that some watch has.
  using Lengths = std::map<size_t, Prefixes>;
  std::map<std::string, Lengths, std::less<>> namespaces_;
};

}  // namespace patronus
