// Updates a machine's ca.crt and ca.crl for a step of a CA replacement.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/contract/cluster/authority_change.h"

namespace patronus::uv {

// Empty if the file can't be read.
[[nodiscard]] std::string pem_in(const std::string& path);
// Replaces the content atomically and durably, and keeps the file's owner and mode.
Result<> rewrite_file(const std::string& path, std::string_view content);

// Adds the new CA, and from AuthorityStep::kDrop on removes the retired CA. `lists_path` is the file of
// revocation lists, which is skipped if it doesn't exist. The files are written in an order in which each
// list's CA is always trusted.
Result<> follow_authority_change(const std::string& authorities_path, const std::string& lists_path,
                                 const contract::AuthorityChange& change);
// The same for a client, whose ca.crl is beside its ca.crt. Does nothing if it trusts the cluster by another
// CA.
Result<> follow_as_client(const std::string& authorities_path, const contract::AuthorityChange& change);

}  // namespace patronus::uv
