// The targets to probe, from the cluster's tables: every endpoint of every site, and the paths of enabled
// policies. If the tables change, remaining targets keep their results.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/tables/tables.h"
#include "io/protocols/auth/crypto.h"
#include "io/services/sdwan/probes/target.h"

namespace patronus::sdwan {

class Targets {
 public:
  explicit Targets(auth::Crypto& crypto) : crypto_(crypto) {}

  // Does nothing if the tables have not changed.
  void follow(const Tables& tables);

  // The next follow() derives the keys of all sites again.
  void forget_keys() {
    keys_.clear();
    version_.reset();
  }

  size_t size() const { return order_.size(); }
  size_t endpoints() const { return endpoints_.size(); }
  // In the order of probing.
  const std::shared_ptr<Target>& at(size_t position) const { return order_[position]; }
  const Target* find(const EndpointKey& endpoint) const;
  const Target* find(const PathKey& path) const;
  // Null if there is no such site.
  const SiteKey* key_of(std::string_view site) const;
  // How many samples are kept for each target.
  size_t samples_kept() const;

 private:
  std::shared_ptr<const SiteKey> renewed_key(const Site& site);
  void follow_endpoints(const Tables& tables);
  void follow_paths(const Tables& tables);

  auth::Crypto& crypto_;
  std::map<std::string, std::shared_ptr<const SiteKey>, std::less<>> keys_;
  std::map<EndpointKey, std::shared_ptr<Target>> endpoints_;
  std::map<PathKey, std::shared_ptr<Target>> paths_;
  std::vector<std::shared_ptr<Target>> order_;
  std::optional<uint64_t> version_;  // of the tables, when they were last read
};

}  // namespace patronus::sdwan
