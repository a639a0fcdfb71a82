// patronusctl tls revoke and tls crl: the authority's revocation list. There is no other record of revoked
// certificates: the current list is read, and a new one is signed and replaces it.
#pragma once

#include <cstdint>
#include <string>

#include "io/programs/patronusctl/base/output.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {

struct ListOptions {
  std::string directory;
  // The certificate to revoke: a node's id, a host name, a file or a serial. Empty for none.
  std::string certificate;
  int64_t days = 0;  // until the next update; 0: as long as the authority is valid
};

// The empty first list of a new authority, in PEM format. It has number 1 and is valid as long as the
// authority.
[[nodiscard]] std::string first_list(const tls::KeyAndCertificate& authority, const tls::Validity& validity);

// These functions print the result and return the exit code, or throw Stop.
[[nodiscard]] int revoke_certificate(const ListOptions& options, Printer printer);
[[nodiscard]] int renew_list(const ListOptions& options, Printer printer);

}  // namespace patronus::ctl
