// Makes patronusctl refuse nodes with revoked certificates.
#pragma once

#include <memory>
#include <string>

#include "core/base/result.h"
#include "io/protocols/tls/revocation.h"

namespace patronus::ctl {

using RevokedNodes = std::shared_ptr<const tls::RevocationLists>;

// Reads the revocation lists from `file`. If that is empty, reads the ca.crl beside `ca`, where patronusctl
// tls init puts it; null if there is none. The error is one line.
Result<RevokedNodes> read_revoked_nodes(const std::string& file, const std::string& ca);

// Makes a TLS context refuse certificates in these lists. The lists must outlive the context. Expired lists
// count too, as on nodes; OpenSSL's own check would then refuse every node.
void refuse_revoked_nodes(SSL_CTX* context, const tls::RevocationLists& lists);

}  // namespace patronus::ctl
