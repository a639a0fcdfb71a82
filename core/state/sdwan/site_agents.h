// An agent is the program that runs at a site and applies its routes. It joins by claiming the site with an
// invitation. A pair is a policy with one of its source sites, and has two ends: source and destination.
// These rows are part of Tables, which applies the operations (tables_agents.cpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/row_table.h"
#include "core/state/rows.h"
#include "core/state/sdwan/path_selection.h"
#include "core/state/sdwan/site_agent_ops.h"

namespace patronus {

struct SiteInvitation {
  std::string secret_hash;
  std::vector<std::string> sites;  // ids, ascending; some may have been deleted
  Index revision;
  int64_t expires_wall_ms = 0;
  std::string inviter = {};  // a user's id

  [[nodiscard]] bool names(std::string_view site) const;
  void serialize(auto& ar) {
    ar(secret_hash, limits::kAgentSecretHashBytesMax);
    ar(sites, limits::kSitesMax, 4, limits::kTableIdBytesMax);
    ar(revision);
    ar(expires_wall_ms);
    if (!ar.continues(!inviter.empty())) return;
    ar(inviter, limits::kAccountIdBytesMax);
    ar.check(!inviter.empty());
  }
  friend bool operator==(const SiteInvitation&, const SiteInvitation&) = default;
};

// The row outlives a revocation, since only invitations after `revision` may claim the site.
struct SiteAgent {
  std::string credential_hash;
  bool is_revoked = false;
  Index revision;  // of the claim or revocation, like `since_wall_ms`
  int64_t since_wall_ms = 0;
  int64_t heard_lease_ms = 0;
  int64_t heard_wall_ms = 0;
  AgentStatus status = {};
  AgentReach reach = {};
  // The revision at which the agent got its tunnel key. If two sites have the same key, the earlier one owns
  // it.
  Index key_revision = {};

  [[nodiscard]] bool is_silent(int64_t now_lease_ms) const {
    return !is_revoked && now_lease_ms - heard_lease_ms >= limits::kAgentSilenceMs;
  }
  void serialize(auto& ar) {
    ar(credential_hash, limits::kAgentSecretHashBytesMax);
    ar(is_revoked);
    ar(revision);
    ar.time(since_wall_ms);
    ar.time(heard_lease_ms);
    ar.time(heard_wall_ms);
    ar(status);
    if (!ar.continues(reach != AgentReach{})) return;
    ar(reach);
    ar(key_revision);
    ar.check(reach != AgentReach{});
  }
  friend bool operator==(const SiteAgent&, const SiteAgent&) = default;
};

// An agent's last report on a route. It is valid only while the site still has the agent that claimed it at
// revision `claim`.
struct RouteRecord {
  Index claim;
  AppliedRoute applied = {};
  int64_t since_wall_ms = 0;

  void serialize(auto& ar) {
    ar(claim);
    ar(applied);
    ar.time(since_wall_ms);
  }
  friend bool operator==(const RouteRecord&, const RouteRecord&) = default;
};
struct PairRoutes {
  RouteRecord source = {};
  RouteRecord destination = {};

  void serialize(auto& ar) {
    ar(source);
    ar(destination);
  }
  friend bool operator==(const PairRoutes&, const PairRoutes&) = default;
};

enum class PairEnd : uint8_t { kSource, kDestination };

struct SiteAgents {
  RowTable<RowKind::kSiteAgent, std::map<std::string, SiteAgent, std::less<>>> agents;  // by the site's id
  RowTable<RowKind::kSiteInvitation, std::map<std::string, SiteInvitation, std::less<>>> invitations;
  // By the ids of the policy and of the source site.
  RowTable<RowKind::kPairRoutes, std::map<std::pair<std::string, std::string>, PairRoutes>> routes;

  // Returns the site's agent; null if it has none, or the agent is revoked.
  [[nodiscard]] const SiteAgent* active(std::string_view site) const;
  [[nodiscard]] size_t bytes() const { return agents.bytes() + invitations.bytes() + routes.bytes(); }
};

// True if the site's agent measures its uplinks instead of the nodes. That is so if an uplink has no fixed
// address, or the agent creates tunnels.
[[nodiscard]] bool measures_itself(const Tables& tables, const Entity<SiteContent>& site);
// The site whose agent measures the paths from one site to the other; null if the nodes do.
[[nodiscard]] const Entity<SiteContent>* measurer_of(const Tables& tables, const Entity<SiteContent>& source,
                                                     const Entity<SiteContent>& destination);

struct PairSide {
  PolicyPair pair;
  PairEnd end = PairEnd::kSource;
};
// The policy's pair that connects these two sites, with the end of `site`; nullopt if there is none.
[[nodiscard]] std::optional<PairSide> pair_between(const Tables& tables, std::string_view policy_id,
                                                   std::string_view site, std::string_view peer);

// Whether the agent at one end of a pair routes over the selected path.
struct EndRouting {
  enum class Verdict : uint8_t {
    kNoAgent,
    kSilent,
    kNotRouting,  // routing is off or a dry run, there is nothing to route, or the policy is disabled
    kApplied,
    kDiffers,  // also while the agent has reported nothing on a selected path
  };
  Verdict verdict = Verdict::kNoAgent;
  const SiteAgent* agent = nullptr;
  const RouteRecord* record = nullptr;  // null if the agent has reported nothing, or its routing is off
};
[[nodiscard]] EndRouting routing_at(const Tables& tables, const PolicyPair& pair, PairEnd end,
                                    int64_t now_lease_ms);
// What the present agent at this end has reported; null if nothing.
[[nodiscard]] const RouteRecord* route_record(const Tables& tables, const PolicyPair& pair, PairEnd end);
// True if the invitation names the site, and nobody has claimed or revoked the site since it was created.
[[nodiscard]] bool may_claim(const Tables& tables, const SiteInvitation& invitation, std::string_view site);

}  // namespace patronus
