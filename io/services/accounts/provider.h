// Shared by the single sign-on operations: the cluster's OpenID Connect settings, and this node's cache of
// the identity provider's metadata and keys.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/state_view.h"
#include "io/node/operations/call.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/protocols/oidc/provider.h"
#include "io/protocols/oidc/settings.h"
#include "io/services/accounts/service.h"

namespace patronus::api {

// These paths are appended to public_url.
inline constexpr std::string_view kCallbackPath = "/api/v1/auth/sso/callback";
inline constexpr std::string_view kLogoutPath = "/api/v1/auth/sso/logout";

struct ProviderSetup {
  oidc::Settings settings;
  std::string wrapped_secret;
  Index revision;
};
[[nodiscard]] std::optional<ProviderSetup> provider_setup(const StateView& store);
// `change` is for the audit log.
[[nodiscard]] BatchOp provider_batch(const ProviderSetup& setup, std::string change);

// Encrypts the client secret with the cluster secret. An empty secret stays empty.
[[nodiscard]] std::string wrap_client_secret(std::string_view secret, auth::Crypto& crypto);
// nullopt if this node can't decrypt it.
[[nodiscard]] std::optional<std::string> client_secret(const ProviderSetup& setup, auth::Crypto& crypto);

struct KnownProvider {
  Index revision;  // of the settings
  Instant read_at;
  oidc::Provider provider;
};

// The context for all requests to the provider that one client request causes.
struct ProviderCall {
  ProviderSetup setup;
  std::string redirect_uri;
  Instant deadline;
  std::shared_ptr<const KnownProvider> known = {};

  [[nodiscard]] const oidc::Provider& provider() const { return known->provider; }
};
// An error if single sign-on is not set up.
Checked<ProviderCall> begin_provider_call(const AccountService& node, Now now);
// Sends a request to the provider, using the proxy and CA from the settings.
[[nodiscard]] Step ask_provider(const ProviderCall& call, WebRequest request, Now now,
                                std::function<Step(const WebAnswer&, Now)> then);
// Fetches the provider's metadata and keys, unless they are cached and `must_read` is false. On success,
// calls `then` with ProviderCall::known set; otherwise calls `failed` with the reason.
[[nodiscard]] Step know_provider(AccountService& node, ProviderCall call, bool must_read, Now now,
                                 std::function<Step(const ProviderCall&, Now)> then,
                                 std::function<Step(const std::string&)> failed);
// Can be passed as `failed`. The status is 409, because load balancers treat 502 and 503 as a failure of this
// node.
[[nodiscard]] Problem provider_failed(const std::string& reason);

}  // namespace patronus::api
