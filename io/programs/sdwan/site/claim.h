// Claims a site, that is, registers this machine as the site's agent by using an invitation. The functions
// throw Stop.
#pragma once

#include <string>

#include "core/base/time.h"
#include "io/programs/sdwan/site/directory.h"
#include "io/protocols/sdwan/site_invitation.h"

namespace patronus::ctl::agent {

// `typed` is the invitation, the name of a file with it, or "-" for standard input.
[[nodiscard]] auth::SiteInvitationText read_invitation(const std::string& typed);
// Returns the hash of the invitation's secret, for Enrolment::invitation.
[[nodiscard]] std::string hash_of(const auth::SiteInvitationText& invitation);

// Sends the claim, and stores the cluster's CA certificates and the site's uplinks. Returns the enrolment,
// which the caller must store. If `site` is empty, the cluster chooses the site by the machine's addresses.
[[nodiscard]] Enrolment claim_site(const Directory& directory, const auth::SiteInvitationText& invitation,
                                   const std::string& site, const routing::RoutingOptions& routing,
                                   Duration timeout);

}  // namespace patronus::ctl::agent
