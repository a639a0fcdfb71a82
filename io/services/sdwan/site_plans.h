// Computes the plans of the agents that poll this node (io/contract/sdwan/plan_copy.h). A plan lists a site's
// pairs: its policies, each with the site at the other end. The pairs are hashed into parts, and an agent
// receives only the parts whose digests differ from its own. A pair's digest is recomputed only when a log
// entry affects its two sites.
#pragma once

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

// The digests of the plan that an agent already has.
struct KnownPlan {
  std::string site_digest = {};
  std::map<uint32_t, uint64_t> parts = {};
};

[[nodiscard]] contract::PlannedSite planned_site(const Tables& tables, const Site& site,
                                                 auth::Crypto& crypto);

class SitePlans {
 public:
  // Marks the plans that the log entries since the last call have affected.
  void follow(const StateView& state);
  // Returns the ids of the sites whose plans may have changed since the last call, or nullopt if any plan may
  // have changed.
  [[nodiscard]] std::optional<std::set<std::string>> take_news();
  // Returns what differs from the agent's copy. The site must have an agent.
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
  std::optional<std::set<std::string>> changed_sites_ = std::set<std::string>();
};

}  // namespace patronus::api
