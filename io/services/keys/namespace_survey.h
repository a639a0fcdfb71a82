// What metrics and findings say about namespaces and applications. Clients can create any number of
// namespaces, so each list here is limited, and so is the work for it.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/state/state_view.h"
#include "io/node/metrics/metrics.h"

namespace patronus::api {

// All namespaces that have settings, and the limits::kMeasuredNamespaces largest others.
[[nodiscard]] std::vector<NamespaceFigures> measured_namespaces(const StateView& store);

// The namespaces that don't evict and have nearly used up their own quota.
[[nodiscard]] std::vector<NamespaceFigures> namespaces_near_quota(const StateView& store);

// The total size of the namespaces that share an application's quota, or of all its namespaces if it has no
// quota.
struct ApplicationSize {
  std::string name;
  uint64_t bytes = 0;
  std::optional<uint64_t> quota_bytes = {};  // nullopt: only the cluster's quota applies
  bool evicts = false;
};
// The sizes of all stored applications, sorted by name.
[[nodiscard]] std::vector<ApplicationSize> application_sizes(const StateView& store);
// The applications that don't evict and have nearly used up their quota.
[[nodiscard]] std::vector<ApplicationSize> applications_near_quota(const StateView& store);

// The non-empty Redis and etcd namespaces that a non-administrator (a user, or a token without a namespace
// limit) can read by role alone.
[[nodiscard]] std::vector<std::string> exposed_namespaces(const StateView& store);

// Returns a message for each application whose name equals the namespace of another application's Redis
// database. The token `more` is treated as if it existed.
[[nodiscard]] std::set<std::string> overlapping_names(const StateView& store, const ApiToken& more = {});

// The names of tokens with the role member that name no hosts.
[[nodiscard]] std::vector<std::string> tokens_without_hosts(const StateView& store);

}  // namespace patronus::api
