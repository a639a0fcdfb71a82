// Claims a site with an invitation. The functions throw Stop.
#pragma once

#include <string>

#include "core/base/time.h"
#include "io/programs/sdwan/site/directory.h"
#include "io/protocols/sdwan/site_invitation.h"

namespace patronus::ctl::agent {

// `typed` is the invitation, the name of a file with it, or "-" for standard input.
[[nodiscard]] auth::SiteInvitationText read_invitation(const std::string& typed);
// For Enrolment::invitation.
[[nodiscard]] std::string hash_of(const auth::SiteInvitationText& invitation);

// Stores the cluster's authorities and the site's lines, and returns the enrolment, which the caller stores.
// Without a `site`, the cluster chooses by the machine's addresses.
[[nodiscard]] Enrolment claim_site(const Directory& directory, const auth::SiteInvitationText& invitation,
                                   const std::string& site, const routing::RoutingOptions& routing,
                                   Duration timeout);

}  // namespace patronus::ctl::agent
