// The plans of the agents that ask this node (io/contract/sdwan/plan_copy.h). It keeps a digest of each pair,
// and computes again only those whose link an entry has touched.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/state/state_view.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::contract {
struct PlanChanges;
struct PlannedSite;
}  // namespace patronus::contract

namespace patronus::api {

// What an agent says that it has.
struct KnownPlan {
  std::string site_digest = {};
  std::map<uint32_t, uint64_t> parts = {};
};

[[nodiscard]] contract::PlannedSite planned_site(const Tables& tables, const Site& site,
                                                 auth::Crypto& crypto);

class SitePlans {
 public:
  // Notes what the entries since the last call have changed.
  void follow(const StateView& state);
  // The sites whose plans may have changed since the last call; nullopt: any.
  [[nodiscard]] std::optional<std::set<std::string>> take_news();
  // The site must have an agent.
  [[nodiscard]] contract::PlanChanges changes(const StateView& state, auth::Crypto& crypto, const Site& site,
                                              const KnownPlan& known);

 private:
  using PeerAndPolicy = std::pair<std::string, std::string>;
  struct Part {
    uint64_t sum = 0;  // of the digests
    std::set<PeerAndPolicy> pairs = {};
  };
  struct Plan {
    Index claim = {};
    std::map<PeerAndPolicy, uint64_t> digests = {};
    std::map<uint32_t, Part> parts = {};  // none is empty
    std::set<std::string> touched_peers = {};

    void add(const StateView& state, const Site& site, const std::vector<PolicyPair>& pairs);
    void remove(const std::string& peer);
    [[nodiscard]] std::vector<uint32_t> differing_parts(const KnownPlan& known) const;
  };

  const Plan& current_plan(const StateView& state, const Site& site);

  std::map<std::string, Plan, std::less<>> plans_;  // by the site's id
  Index seen_;
  std::optional<std::set<std::string>> news_ = std::set<std::string>();
};

}  // namespace patronus::api
