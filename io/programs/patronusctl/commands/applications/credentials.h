// What `app add` and `app rotate` print: all that an application needs to connect, ready to paste.
#pragma once

#include <optional>
#include <string>

#include "io/contract/applications/applications.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/commands/accounts/token_certificate.h"

namespace patronus::ctl {

// With `files`, it first makes a client certificate for the token there. The token is printed also if that
// fails. Returns an exit code.
[[nodiscard]] int print_credentials(Cluster& cluster, const contract::ApplicationSettings& application,
                                    const contract::ApplicationToken& token,
                                    const std::optional<ClientFiles>& files);

}  // namespace patronus::ctl
