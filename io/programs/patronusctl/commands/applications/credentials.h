// What `app add` and `app rotate` print: all that an application needs to connect, ready to paste.
#pragma once

#include <optional>

#include "io/contract/applications/applications.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/commands/accounts/token_certificate.h"

namespace patronus::ctl {

// If `files` is set, first writes a client certificate for the token to these files. The token is printed
// even if that fails. Returns an exit code.
[[nodiscard]] int print_credentials(Cluster& cluster, const contract::ApplicationSettings& application,
                                    const contract::ApplicationToken& token,
                                    const std::optional<ClientFiles>& files);

}  // namespace patronus::ctl
