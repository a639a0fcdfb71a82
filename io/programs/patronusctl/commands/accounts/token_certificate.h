// patronusctl token certificate: a client certificate that stands for a token.
#pragma once

#include <cstdint>
#include <string>

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

struct ClientFiles {
  std::string certificate;
  std::string key;
};

// Returns the paths OUT.crt and OUT.key, or paths derived from `name` if `out` is empty. Throws Stop if
// either file exists.
[[nodiscard]] ClientFiles unused_files(const std::string& out, std::string name);
// Writes a new key and certificate, and registers the key for the token `id`. The certificate expires at
// `expires_ms` (Unix time), or never if that is 0. After a failure it removes both files, and throws Stop.
void certify(Cluster& cluster, const std::string& id, int64_t expires_ms, const ClientFiles& files);

// `token` is a name or id. Without `out`, the files are named like the token. Returns an exit code.
[[nodiscard]] int make_token_certificate(Cluster& cluster, const std::string& token, const std::string& out);

}  // namespace patronus::ctl
