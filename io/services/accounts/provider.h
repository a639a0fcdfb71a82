// What the operations for single sign-on share: the cluster's settings for it, and what this node has read
// from the provider.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/state/state_view.h"
#include "io/node/operations/call.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/protocols/oidc/provider.h"
#include "io/protocols/oidc/settings.h"
#include "io/services/accounts/service.h"

namespace patronus::api {

// After public_url.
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

// No secret stays empty.
[[nodiscard]] std::string wrap_client_secret(std::string_view secret, auth::Crypto& crypto);
// nullopt if this node can't decrypt it.
[[nodiscard]] std::optional<std::string> client_secret(const ProviderSetup& setup, auth::Crypto& crypto);

struct KnownProvider {
  Index revision;  // of the settings
  Instant read_at;
  oidc::Provider provider;
};

// The requests to the provider for one request of a client.
struct ProviderCall {
  ProviderSetup setup;
  std::string redirect_uri;
  Instant deadline;
  std::shared_ptr<const KnownProvider> known = {};

  [[nodiscard]] const oidc::Provider& provider() const { return known->provider; }
};
// An error if single sign-on is not set up.
Checked<ProviderCall> begin_provider_call(const AccountService& node, Now now);
// Through the proxy and with the authority of the settings.
[[nodiscard]] Step ask_provider(const ProviderCall& call, WebRequest request, Now now,
                                std::function<Step(const WebAnswer&, Now)> then);
// Reads the metadata and keys, unless this node has done so recently and `must_read` is false. `then` gets
// the call with `known`. Otherwise `failed` gets the reason.
[[nodiscard]] Step know_provider(AccountService& node, ProviderCall call, bool must_read, Now now,
                                 std::function<Step(const ProviderCall&, Now)> then,
                                 std::function<Step(const std::string&)> failed);
// For `failed`. It is no 502 or 503, which load balancers take for a fault of this node.
[[nodiscard]] Problem provider_failed(const std::string& reason);

}  // namespace patronus::api
