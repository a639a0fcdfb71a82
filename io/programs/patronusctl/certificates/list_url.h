// Selects the address of the revocation list in new certificates. The list must be served there. So it is the
// operator's choice, or else an address that nodes serve themselves.
#pragma once

#include <string>

#include "io/programs/patronusctl/certificates/authority.h"

namespace patronus::ctl {

// In place of a URL: the certificate contains no address.
inline constexpr const char* kNoListUrl = "none";

// Throws Stop if this isn't a valid value of --crl-url.
void check_list_url(const std::string& url);

// The URL for a certificate; empty for none. In this order: from the options; from the authority's directory,
// where tls init stored it; or /pki/ca.crl under the first name that clients use, at port 8443 for a node and
// 443 for a load balancer.
[[nodiscard]] std::string list_url_of(const IssueOptions& options);

}  // namespace patronus::ctl
