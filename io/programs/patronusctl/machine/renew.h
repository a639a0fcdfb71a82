// patronusctl node renew: gets a new certificate for this machine's node from its cluster. A timer calls it.
#pragma once

#include <string>

#include "core/base/time.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/http_client.h"
#include "io/protocols/tls/openssl.h"

namespace patronus::ctl {

// The hash of the certificate's public key, as libcurl takes it.
[[nodiscard]] std::string key_pin_of(const X509* certificate);
// The settings of a node that has TLS. Throws Stop.
[[nodiscard]] Config read_node(const std::string& path);
// If HTTPS uses another certificate than the one for nodes, that must be signed by one of the system's
// authorities.
[[nodiscard]] HttpClient client_of_own_node(const Config& config, Duration timeout);

struct RenewOptions {
  std::string config_file;
  bool always = false;  // renew even if the certificate is valid for long
};
// Prints what it did and returns the exit code. Any node of the cluster can sign. Without an endpoint it asks
// the node on this machine.
[[nodiscard]] int renew_node(const Connection& connection, const RenewOptions& options);

}  // namespace patronus::ctl
