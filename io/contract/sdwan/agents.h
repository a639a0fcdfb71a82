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

struct SiteInvitationWanted {
  std::vector<std::string> sites = {};
  std::string tag = {};
  bool all = false;
  bool replace = false;
  std::optional<uint64_t> expires_in_seconds = {};
  std::vector<std::string> addresses = {};
  std::string authorities = {};

  Object table() {
    return {{"sites", sites, optional(list_of(text(1, limits::kTableNameBytesMax), limits::kSitesMax)),
             "Site names or IDs. Specify exactly one of sites, tag and all."},
            {"tag", tag, optional(text(1, limits::kSiteTagBytesMax)), "Invite all sites with this tag."},
            {"all", all, kOptional},
            {"replace", replace, kOptional,
             "Include sites that already have an agent; joining replaces the existing agent. Otherwise, such "
             "sites are skipped with tag or all, and rejected if listed in sites."},
            {"expires_in_seconds", expires_in_seconds,
             optional(integer(limits::kSiteInvitationSecondsMin, limits::kSiteInvitationSecondsMax,
                              limits::kSiteInvitationSeconds))},
            {"addresses", addresses, optional(list_of(text(1, 300), 16)),
             "The addresses that sites use to reach the cluster, such as https://patronus.example.org."},
            {"authorities", authorities, optional(text(16'384)),
             "Up to four PEM-encoded certificates used to verify the addresses. Defaults to the site host's "
             "trust store."}};
  }
};

struct SiteInvitationView {
  std::string id = {};
  uint64_t site_count = 0;
  uint64_t open_count = 0;
  std::vector<std::string> open_sites = {};
  Time expires_at = {};

  Object table() {
    return {"SiteInvitation",
            {{"id", id},
             {"site_count", site_count},
             {"open_count", open_count, "Number of invited sites that can still be claimed."},
             {"open_sites", open_sites, "Names of the first few unclaimed sites."},
             {"expires_at", expires_at}}};
  }
};

struct NewSiteInvitation : SiteInvitationView {
  std::string secret = {};
  uint64_t left_out = 0;
  std::string invitation = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return joined_tables(
        SiteInvitationView::table(),
        {{"secret", secret,
          "Base64url-encoded. patronusctl site invite adds the addresses and trust information."},
         {"left_out", left_out, "Number of sites skipped because they already have an agent."},
         {"invitation", invitation, kOptional,
          "The invitation to pass to patronusctl site join. Returned only if the request includes "
          "addresses."}});
  }
};

enum class AgentState : uint8_t { kNone, kOnline, kSilent, kRevoked };
inline constexpr Schema kAgentState = one_of("none online silent revoked");

struct SiteAgentView {
  std::string site = {};
  std::string site_name = {};
  AgentState state = AgentState::kNone;
  Time since = {};
  Time heard_at = {};
  std::optional<AgentStatusView> status = {};

  Object table() {
    return {"SiteAgent",
            {{"site", site},
             {"site_name", site_name},
             {"state", state, kAgentState},
             {"since", since, kOrNull, "When the agent joined or was revoked."},
             {"heard_at", heard_at, kOrNull, "Updated about twice a minute."},
             {"status", status, "The status that the agent last reported."}}};
  }
};

constexpr Route<List<SiteInvitationView>> kListSiteInvitations{"/api/v1/site-invitations"};
constexpr Route<NewSiteInvitation, SiteInvitationWanted> kInviteSites{kListSiteInvitations.path,
                                                                      Method::kPost};
constexpr Route<> kWithdrawSiteInvitation{"/api/v1/site-invitations/{id}", Method::kDelete};
// An item for each site, also without an agent. It takes ?state=, ?limit= and ?cursor=.
constexpr Route<Page<SiteAgentView>> kListSiteAgents{"/api/v1/site-agents"};
constexpr Route<SiteAgentView> kGetSiteAgent{"/api/v1/sites/{id}/agent"};
constexpr Route<> kRevokeSiteAgent{kGetSiteAgent.path, Method::kDelete};

}  // namespace patronus::contract
