// Signs certificates for joining nodes and load balancers with OpenSSL, and reads the authority for that from
// its file.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/contract/settings/config.h"
#include "io/protocols/auth/node_issuer.h"
#include "io/protocols/tls/openssl.h"
#include "io/protocols/tls/served.h"
#include "io/services/cluster/records/join_settings.h"

namespace patronus::uv {

// Validity of these certificates in days. Browsers refuse longer ones.
inline constexpr int64_t kNodeCertificateDays = 397;

class TlsNodeIssuer final : public auth::NodeIssuer {
 public:
  Result<Issued> issue(const Asked& asked) override;
  Result<std::vector<std::string>> check(const Renewal& renewal) override;
  Result<auth::NodeAuthority> check_authority(const AuthorityFiles& files) override;
  [[nodiscard]] std::string key_name(const std::string& request) override {
    return tls::requested_key_name(request);
  }
  Result<tls::Served> check_served(const std::string& chain, const std::string& key, int64_t now_s) override {
    return tls::check_served(chain, key, now_s);
  }
  [[nodiscard]] std::optional<tls::AccountKey> make_account_key() override { return tls::make_account_key(); }
};

// Like TlsNodeIssuer::issue(), for this key instead of that of `asked.request`.
Result<auth::NodeIssuer::Issued> issue_for_key(const auth::NodeIssuer::Asked& asked, EVP_PKEY* key);

// True if PATRONUS_NODE_CA names a missing file. That is no error once the cluster has the authority. It is
// worth a log line, since before that nobody can join with a token.
[[nodiscard]] bool lacks_node_authority(const Config& config);

// Reads what this node contributes to joining with a token: PATRONUS_NODE_CA, checked against
// PATRONUS_PEER_CA. An error is one line with the variable, the path and a remedy.
[[nodiscard]] api::JoinSettings load_join_settings(const Config& config, std::vector<std::string>& errors);

}  // namespace patronus::uv
