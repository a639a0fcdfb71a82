#include "io/services/accounts/provider.h"

#include <utility>

#include "core/base/archive.h"
#include "core/base/result.h"
#include "io/node/operations/settings_keys.h"
#include "io/protocols/oidc/limits.h"
#include "io/services/accounts/provider_secret.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

struct Discovery {
  ProviderCall call;
  std::function<Step(const ProviderCall&, Now)> then;
  std::function<Step(const std::string&)> failed;
};

Step keys_read(AccountService& node, Discovery work, oidc::Provider provider, const WebAnswer& answer,
               Now now) {
  if (answer.status != 200) return work.failed(provider.jwks_uri + " " + oidc::failure_of(answer));
  provider.keys = oidc::read_keys(answer.body);
  if (provider.keys.empty())
    return work.failed(provider.jwks_uri + " contains no ECDSA, Ed25519 or RSA (2,048 bits or more) key");
  node.provider = work.call.known = std::make_shared<const KnownProvider>(
      KnownProvider{work.call.setup.revision, now.mono, std::move(provider)});
  return work.then(work.call, now);
}

Step metadata_read(AccountService& node, const Discovery& work, const WebAnswer& answer, Now now) {
  const oidc::Settings& settings = work.call.setup.settings;
  if (answer.status != 200)
    return work.failed(oidc::metadata_request(settings).url + " " + oidc::failure_of(answer));
  const Result<oidc::Provider> read = oidc::read_metadata(settings, answer.body);
  if (!read.ok()) return work.failed(read.message());
  const auto& provider = *read;
  return ask_provider(work.call, {provider.jwks_uri}, now,
                      [&node, work, provider](const WebAnswer& keys, Now then) {
                        return keys_read(node, work, provider, keys, then);
                      });
}

}  // namespace

std::optional<ProviderSetup> provider_setup(const StateView& store) {
  const std::optional<KeyView> stored = store.get(kConfigNamespace, kProviderKey);
  const std::optional<ProviderRecord> record =
      stored ? deserialized<ProviderRecord>(stored->value) : std::nullopt;
  if (!record) return std::nullopt;
  return ProviderSetup{oidc::stored_settings(record->settings), record->wrapped_secret, stored->mod_revision};
}

BatchOp provider_batch(const ProviderSetup& setup, std::string change) {
  ProviderRecord record{setup.settings.issuer, std::move(change), setup.wrapped_secret, ""};
  json::Writer out(record.settings);
  oidc::write_settings(out.begin_object(), setup.settings);
  out.finish();
  return settings_batch(kConfigNamespace, std::string(kProviderKey), serialized(record), setup.revision);
}

std::string wrap_client_secret(std::string_view secret, auth::Crypto& crypto) {
  return secret.empty() ? std::string() : crypto.wrap(secret, kClientSecretPlace);
}

std::optional<std::string> client_secret(const ProviderSetup& setup, auth::Crypto& crypto) {
  return setup.wrapped_secret.empty() ? std::string()
                                      : crypto.unwrap(setup.wrapped_secret, kClientSecretPlace);
}

Checked<ProviderCall> begin_provider_call(const AccountService& node, Now now) {
  std::optional<ProviderSetup> setup = provider_setup(node.state);
  if (!setup)
    return Problem::conflict("no_provider",
                             "no identity provider is configured; see patronusctl sso set --help");
  const std::string& site = node.logins.settings().public_url;
  if (site.empty()) {
    return Problem::conflict("no_public_url",
                             "the identity provider requires a redirect URL; set the dashboard URL with "
                             "patronusctl sso set --public-url https://HOST");
  }
  return ProviderCall{std::move(*setup), site + std::string(kCallbackPath),
                      now.mono + limits::kProviderTimeout};
}

Step ask_provider(const ProviderCall& call, WebRequest request, Now now,
                  std::function<Step(const WebAnswer&, Now)> then) {
  request.authorities = call.setup.settings.ca;
  request.proxy = call.setup.settings.proxy;
  request.patience = call.deadline - now.mono;
  return Fetch{std::move(request), std::move(then)};
}

Step know_provider(AccountService& node, ProviderCall call, bool must_read, Now now,
                   std::function<Step(const ProviderCall&, Now)> then,
                   std::function<Step(const std::string&)> failed) {
  call.known = node.provider;
  if (!must_read && call.known && call.known->revision == call.setup.revision &&
      now.mono - call.known->read_at < limits::kProviderKnownFor)
    return then(call, now);
  const Discovery work{std::move(call), std::move(then), std::move(failed)};
  return ask_provider(
      work.call, oidc::metadata_request(work.call.setup.settings), now,
      [&node, work](const WebAnswer& answer, Now later) { return metadata_read(node, work, answer, later); });
}

Problem provider_failed(const std::string& reason) {
  return Problem::conflict("provider_failed", "identity provider error: " + reason).with_retry();
}

}  // namespace patronus::api
