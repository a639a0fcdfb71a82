#include "io/services/cluster/records/acme_options.h"

#include <algorithm>
#include <utility>

#include "core/base/archive.h"
#include "core/base/text.h"
#include "core/base/types.h"
#include "core/state/system_data.h"
#include "io/base/json/base64.h"
#include "io/base/unicode.h"
#include "io/base/values/address.h"
#include "io/contract/cluster/balancer_limits.h"
#include "io/node/operations/rewrap.h"
#include "io/protocols/auth/limits.h"
#include "io/services/stored_records.h"

namespace patronus::api {
namespace {

constexpr std::string_view kAcmeSecretsPlace = "balancer-acme-secrets";
static_assert(limits::kAcmeSecretsBytesMax <= limits::kWrappedPlainBytesMax);

struct AcmeSecrets {
  std::vector<std::string> dns_settings;
  std::string eab_key;

  bool operator==(const AcmeSecrets&) const = default;
  void serialize(auto& ar) {
    ar(dns_settings, limits::kAcmeDnsSettingsMax, 1, limits::kAcmeSecretsBytesMax);
    ar(eab_key, limits::kAcmeUrlBytesMax);
  }
};

struct StoredAcmeOptions {
  std::string dns_provider;
  std::vector<std::string> dns_resolvers;
  std::string eab_kid;
  std::string wrapped_secrets;

  bool operator==(const StoredAcmeOptions&) const = default;
  void serialize(auto& ar) {
    ar(dns_provider, limits::kJoinNameBytesMax);
    ar(dns_resolvers, limits::kAcmeDnsResolversMax, 1, limits::kJoinNameBytesMax + 8);
    ar(eab_kid, limits::kJoinNameBytesMax);
    ar(wrapped_secrets, limits::kJoinRecordBytesMax);
  }
};

StoredAcmeOptions stored_acme_options(const StateView& state) {
  return stored_record<StoredAcmeOptions>(state, kJoinNamespace, kAcmeOptionsKey)
      .value_or(StoredAcmeOptions{});
}

std::optional<AcmeSecrets> secrets_of(const StoredAcmeOptions& options, auth::Crypto& crypto) {
  if (options.wrapped_secrets.empty()) return AcmeSecrets{};
  const std::optional<std::string> plain = crypto.unwrap(options.wrapped_secrets, kAcmeSecretsPlace);
  return plain ? deserialized<AcmeSecrets>(*plain) : std::nullopt;
}

// Agents check the names against those that lego lists for the provider.
bool is_dns_setting(const std::string& text) {
  const size_t sign = text.find('=');
  return sign != std::string::npos && sign > 0 && is_alphanumeric(text.substr(0, sign), "_") &&
         !text.contains('\0');
}

void check_dns_options(json::Fields& in, contract::AcmeRequest& request) {
  if (request.dns_provider) request.dns_provider = ascii_lower(without_stray_spaces(*request.dns_provider));
  const std::string provider = request.dns_provider.value_or("");
  if (!is_alphanumeric(provider, "-") || provider.starts_with('-'))
    in.error("dns_provider", "must be a DNS provider code such as route53; see lego dnshelp");
  if (provider == "exec" || provider == "manual")
    in.error("dns_provider", "can't be exec or manual; use httpreq to call your own service");
  if (provider.empty() && (!request.dns_settings.empty() || !request.dns_resolvers.empty()))
    in.error("dns_provider", "is required with dns_settings and dns_resolvers");
  if (!std::ranges::all_of(request.dns_settings, is_dns_setting))
    in.error("dns_settings", "must have the form NAME=VALUE");
  for (std::string& resolver : request.dns_resolvers) {
    resolver = std::string(without_stray_spaces(resolver));
    std::optional<Address> address = parse_address(resolver);
    if (!address) address = parse_address(Address{resolver, 53}.text());
    if (!address || !is_alphanumeric(address->host, ".:-"))
      return in.error("dns_resolvers", "must be name servers, such as 1.1.1.1 or 1.1.1.1:53");
    resolver = address->text();
  }
}

// Some CAs show the key with padding, or in the standard alphabet.
void check_binding(json::Fields& in, contract::AcmeRequest& request) {
  request.eab_kid = std::string(without_stray_spaces(request.eab_kid));
  std::string& key = request.eab_key = std::string(without_stray_spaces(request.eab_key));
  while (key.ends_with('=')) key.pop_back();
  std::ranges::replace(key, '+', '-');
  std::ranges::replace(key, '/', '_');
  if (!json::base64url_decode(key)) in.error("eab_key", "is not a valid base64url-encoded key");
  if (request.eab_kid.empty() != key.empty())
    in.error(key.empty() ? "eab_key" : "eab_kid",
             "is required: external account binding needs both a key id and a key");
}

}  // namespace

std::string acme_dns_provider(const StateView& state) { return stored_acme_options(state).dns_provider; }

void check_acme_options(json::Fields& in, contract::AcmeRequest& request) {
  check_dns_options(in, request);
  check_binding(in, request);
}

Checked<std::optional<std::string>> changed_acme_options(const StateView& state,
                                                         const contract::AcmeRequest& request,
                                                         bool is_other_authority, auth::Crypto& crypto) {
  const StoredAcmeOptions before = stored_acme_options(state);
  const std::optional<AcmeSecrets> known = secrets_of(before, crypto);
  if (!known) {
    return Problem::unavailable(
        "key_locked",
        "this node can't decrypt the ACME settings; its secret does not match the cluster secret");
  }
  StoredAcmeOptions options = before;
  AcmeSecrets secrets = *known;
  if (request.dns_provider) {
    options.dns_provider = *request.dns_provider;
    options.dns_resolvers = request.dns_resolvers;
    secrets.dns_settings = request.dns_settings;
  }
  if (is_other_authority || !request.eab_kid.empty()) {
    options.eab_kid = request.eab_kid;
    secrets.eab_key = request.eab_key;
  }
  if (options == before && secrets == *known) return std::optional<std::string>();
  const std::string plain = serialized(secrets);
  if (plain.size() > limits::kAcmeSecretsBytesMax)
    return Problem::invalid("invalid_fields",
                            "the combined size of dns_settings and eab_key must be less than 4 KiB");
  options.wrapped_secrets = crypto.wrap(plain, kAcmeSecretsPlace);
  return std::optional(serialized(options));
}

void erase_acme_options(const StateView& state, JoinChange& change) {
  change.depend_on(kAcmeOptionsKey);
  if (state.get(kJoinNamespace, kAcmeOptionsKey)) change.erase(kAcmeOptionsKey);
}

bool add_acme_options(const StateView& state, auth::Crypto& crypto, contract::AcmeTask& task) {
  StoredAcmeOptions options = stored_acme_options(state);
  std::optional<AcmeSecrets> secrets = secrets_of(options, crypto);
  if (!secrets) return false;
  task.dns_provider = std::move(options.dns_provider);
  task.dns_resolvers = std::move(options.dns_resolvers);
  task.dns_settings = std::move(secrets->dns_settings);
  task.eab_kid = std::move(options.eab_kid);
  task.eab_key = std::move(secrets->eab_key);
  return true;
}

std::optional<BatchOp> rewrapped_acme_options(const StateView& state, auth::ClusterSecrets& secrets) {
  StoredAcmeOptions options = stored_acme_options(state);
  if (options.wrapped_secrets.empty() || !rewrap(options.wrapped_secrets, kAcmeSecretsPlace, secrets))
    return std::nullopt;
  return replacement_of(state, kJoinNamespace, kAcmeOptionsKey, serialized(options));
}

}  // namespace patronus::api
