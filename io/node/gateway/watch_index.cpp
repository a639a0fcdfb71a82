#include "io/node/gateway/watch_index.h"

namespace patronus {

void WatchIndex::remove(SubscriptionId id, std::string_view ns, std::string_view prefix) {
  const auto of_namespace = namespaces_.find(ns);
  if (of_namespace == namespaces_.end()) return;
  const auto of_length = of_namespace->second.find(prefix.size());
  if (of_length == of_namespace->second.end()) return;
  const auto at = of_length->second.find(prefix);
  if (at == of_length->second.end()) return;
  at->second.erase(id);
  if (at->second.empty()) of_length->second.erase(at);
  if (of_length->second.empty()) of_namespace->second.erase(of_length);
  if (of_namespace->second.empty()) namespaces_.erase(of_namespace);
}

size_t WatchIndex::find(std::string_view ns, std::string_view key, std::set<SubscriptionId>& out) const {
  size_t steps = 1;
  const auto of_namespace = namespaces_.find(ns);
  if (of_namespace == namespaces_.end()) return steps;
  for (const auto& [length, prefixes] : of_namespace->second) {
    if (length > key.size()) break;
    ++steps;
    const auto at = prefixes.find(key.substr(0, length));
    if (at == prefixes.end()) continue;
    out.insert(at->second.begin(), at->second.end());
    steps += at->second.size();
  }
  return steps;
}

void WatchIndex::find_all(std::string_view ns, std::set<SubscriptionId>& out) const {
  const auto of_namespace = namespaces_.find(ns);
  if (of_namespace == namespaces_.end()) return;
  for (const auto& [length, prefixes] : of_namespace->second) {
    for (const auto& [prefix, conns] : prefixes) out.insert(conns.begin(), conns.end());
  }
}

}  // namespace patronus
