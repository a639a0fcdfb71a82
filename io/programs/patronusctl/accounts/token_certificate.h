// patronusctl token certificate: a client certificate that stands for a token.
#pragma once

#include <string>

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// `token` is a name or id. Without `out`, the files are named like the token. Returns an exit code.
[[nodiscard]] int make_token_certificate(Cluster& cluster, const std::string& token, const std::string& out);

}  // namespace patronus::ctl
