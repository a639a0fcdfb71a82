// The text with which a site's machine joins: one word that needs no quotes in a shell. It has the secret,
// the cluster's addresses, and the authorities that verify them. A join token has only a fingerprint, but
// that needs a cluster that serves its own root certificate.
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
  std::string authorities = {};        // in PEM; empty: those of the machine's system

  friend bool operator==(const SiteInvitationText&, const SiteInvitationText&) = default;
};

// Takes only the certificates from `authorities`, never a key.
[[nodiscard]] std::string format_site_invitation(const SiteInvitationText& invitation);
// Ignores white space and quotes. Otherwise returns what is wrong, to follow "the invitation"; the message
// never contains the secret.
Result<SiteInvitationText> parse_site_invitation(std::string_view text);

}  // namespace patronus::auth
