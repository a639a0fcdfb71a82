// The agents of sites and their invitations, as operators see them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/contract/route.h"
#include "io/contract/sdwan/limits.h"
#include "io/contract/sdwan/site_agent.h"

namespace patronus::limits {

inline constexpr int64_t kSiteInvitationSecondsMin = 60;
inline constexpr int64_t kSiteInvitationSeconds = int64_t{7} * 24 * 3'600;
inline constexpr int64_t kSiteInvitationSecondsMax = int64_t{90} * 24 * 3'600;

}  // namespace patronus::limits

namespace patronus::contract {

struct SiteInvitationRequest {
  BODY();
  std::vector<std::string> FIELD(sites,
                                 optional(list_of(text(1, limits::kTableNameBytesMax), limits::kSitesMax)),
                                 "Site names or IDs. Specify exactly one of sites, tag and all.");
  std::string FIELD(tag, optional(text(1, limits::kSiteTagBytesMax)), "Invite all sites with this tag.");
  bool FIELD(all, kOptional);
  bool FIELD(replace, kOptional,
             "Include sites that already have an agent; joining replaces the existing agent. Otherwise, such "
             "sites are skipped with tag or all, and rejected if listed in sites.");
  std::optional<uint64_t> FIELD(expires_in_seconds, optional(integer(limits::kSiteInvitationSecondsMin,
                                                                     limits::kSiteInvitationSecondsMax,
                                                                     limits::kSiteInvitationSeconds)));
  std::vector<std::string> FIELD(
      addresses, optional(list_of(text(1, 300), 16)),
      "The addresses that sites use to reach the cluster, such as https://patronus.example.org.");
  std::string FIELD(
      authorities, optional(text(16'384)),
      "Up to four PEM-encoded certificates used to verify the addresses. Defaults to the site host's "
      "trust store.");
};

struct SiteInvitationView {
  BODY("SiteInvitation");
  std::string FIELD(id);
  uint64_t FIELD(site_count);
  uint64_t FIELD(open_count, "Number of invited sites that can still be claimed.");
  std::vector<std::string> FIELD(open_sites, "Names of the first few unclaimed sites.");
  Time FIELD(expires_at);
};

struct NewSiteInvitation : SiteInvitationView {
  BODY("", includes<SiteInvitationView>());
  std::string FIELD(secret,
                    "Base64url-encoded. patronusctl site invite adds the addresses and trust information.");
  uint64_t FIELD(left_out, "Number of sites skipped because they already have an agent.");
  std::string FIELD(invitation, kOptional,
                    "The invitation to pass to patronusctl site join. Returned only if the request includes "
                    "addresses.");
};

enum class AgentState : uint8_t { kNone, kOnline, kSilent, kRevoked };
inline constexpr Schema kAgentState = one_of("none online silent revoked");

struct SiteAgentView {
  BODY("SiteAgent");
  std::string FIELD(site);
  std::string FIELD(site_name);
  AgentState FIELD_OR(state, AgentState::kNone, kAgentState);
  Time FIELD(since, kOrNull, "When the agent joined or was revoked.");
  Time FIELD(heard_at, kOrNull, "Updated about twice a minute.");
  std::optional<AgentStatusView> FIELD(status, "The status that the agent last reported.");
};

constexpr Route<List<SiteInvitationView>> kListSiteInvitations{"/api/v1/site-invitations"};
constexpr Route<NewSiteInvitation, SiteInvitationRequest> kInviteSites{kListSiteInvitations.path,
                                                                       Method::kPost};
constexpr Route<> kWithdrawSiteInvitation{"/api/v1/site-invitations/{id}", Method::kDelete};
// An item for each site, also without an agent. It takes ?state=, ?limit= and ?cursor=.
constexpr Route<Page<SiteAgentView>> kListSiteAgents{"/api/v1/site-agents"};
constexpr Route<SiteAgentView> kGetSiteAgent{"/api/v1/sites/{id}/agent"};
constexpr Route<> kRevokeSiteAgent{kGetSiteAgent.path, Method::kDelete};

}  // namespace patronus::contract
