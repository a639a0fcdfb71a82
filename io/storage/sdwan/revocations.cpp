// The agents, probe keys and invitations of a restored state that a later state has revoked.
#include <algorithm>

#include "core/state/sdwan/tables.h"
#include "io/storage/sdwan/storage.h"

namespace patronus::sdwan {

// A deleted site may have had any of the next generations, so it gets a random one far above those.
constexpr uint64_t kUnusedGenerationsFrom = 100'000'000;
constexpr uint64_t kUnusedGenerations = 800'000'000;

std::vector<Revocation> revocations(const StateView& restored, const StateView& later,
                                    const std::function<uint64_t()>& random) {
  const SiteAgents& agents = restored.tables().agents();
  const SiteAgents& later_agents = later.tables().agents();
  const auto has_other_agent = [&](const std::string& site) {
    const SiteAgent* first = agents.agents.find(site);
    const SiteAgent* last = later_agents.agents.find(site);
    return (first != nullptr ? first->revision : Index{}) != (last != nullptr ? last->revision : Index{});
  };
  std::vector<Revocation> all;
  for (auto [id, site] : restored.tables().sites()) {
    const Site* kept = later.tables().site(id);
    if (has_other_agent(id) && agents.active(id) != nullptr)
      all.push_back({row_key(RowKind::kSiteAgent, id), std::nullopt,
                     "the agent for site " + site.fields.name + " was revoked or replaced"});
    if (kept != nullptr && kept->fields.key_generation == site.fields.key_generation) continue;
    site.fields.key_generation =
        kept != nullptr ? kept->fields.key_generation
                        : static_cast<uint32_t>(kUnusedGenerationsFrom + random() % kUnusedGenerations);
    all.push_back({row_key(RowKind::kSite, id), serialized(site),
                   "the probe key for site " + site.fields.name +
                       (kept != nullptr ? " was replaced" : " was revoked when the site was deleted")});
  }
  for (const auto& [id, invitation] : agents.invitations.rows()) {
    if (later_agents.invitations.contains(id) && std::ranges::none_of(invitation.sites, has_other_agent))
      continue;
    const bool is_valid = invitation.expires_wall_ms > later.base().stamp.wall_ms;
    all.push_back({row_key(RowKind::kSiteInvitation, id), std::nullopt,
                   is_valid ? "site invitation " + id + " was used or revoked" : ""});
  }
  return all;
}

}  // namespace patronus::sdwan
