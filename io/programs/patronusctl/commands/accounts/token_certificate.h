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

// OUT.crt and OUT.key; without `out` they are named after `name`. Throws Stop if one exists.
[[nodiscard]] ClientFiles unused_files(const std::string& out, std::string name);
// Writes a certificate, and lets it stand for the token, which ends at `expires_ms` unless that is 0. After a
// failure it throws Stop, and leaves no file.
void certify(Cluster& cluster, const std::string& id, int64_t expires_ms, const ClientFiles& files);

// `token` is a name or id. Without `out`, the files are named like the token. Returns an exit code.
[[nodiscard]] int make_token_certificate(Cluster& cluster, const std::string& token, const std::string& out);

}  // namespace patronus::ctl
