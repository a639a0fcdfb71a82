// The invitation with which a site's machine joins: one string that needs no quotes in a shell. It contains a
// secret, the cluster's addresses, and the CA certificates that verify them. A fingerprint, as in a node's
// join token, would only work if the cluster served its own root certificate.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace patronus::auth {

inline constexpr size_t kSiteInvitationSecretBytes = 16;
inline constexpr size_t kSiteInvitationEndpointsMax = 16;
inline constexpr size_t kSiteInvitationAuthoritiesMax = 4;

struct SiteInvitationText {
  std::string secret;
  std::vector<std::string> endpoints;  // URLs, such as https://node-1:8443
  std::string authorities = {};        // CA certificates in PEM; empty: the system's CAs

  friend bool operator==(const SiteInvitationText&, const SiteInvitationText&) = default;
};

// Takes only the certificates from `authorities`, never a key.
[[nodiscard]] std::string format_site_invitation(const SiteInvitationText& invitation);
// Ignores white space and quotes. The caller puts "the invitation" in front of an error message, which never
// contains the secret.
Result<SiteInvitationText> parse_site_invitation(std::string_view text);

}  // namespace patronus::auth
