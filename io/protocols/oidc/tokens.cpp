#include "io/protocols/oidc/tokens.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/limits.h"
#include "core/state/accounts/limits.h"
#include "io/base/json/base64.h"
#include "io/base/text.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/oidc/limits.h"

namespace patronus::oidc {
namespace {

Claims part_of(std::string_view text) { return object_in(json::base64url_decode(text).value_or("")); }

// The algorithm must be that of the key, and no key comes from the token itself (RFC 8725 section 3).
CheckedToken signed_claims(std::string_view token, const Provider& provider) {
  const size_t first = token.find('.');
  const size_t last = token.rfind('.');
  const Claims header = part_of(token.substr(0, first));
  if (std::ranges::count(token, '.') != 2 || header.is<picojson::null>() || header.contains("crit"))
    return TokenFault{"is not a signed JWT; if the provider encrypts it, disable encryption"};
  const std::string name = text_claim(header, "alg");
  const Algorithm* algorithm = algorithm_named(name);
  if (algorithm == nullptr)
    return TokenFault{"uses the unsupported algorithm " + cited(name) +
                      "; configure the provider to use a public-key algorithm such as RS256"};
  std::string signature = json::base64url_decode(token.substr(last + 1)).value_or("");
  if (name.starts_with("ES")) signature = auth::der_signature(signature);
  const std::string id = text_claim(header, "kid");
  const bool is_signed = std::ranges::any_of(provider.keys, [&](const Key& key) {
    return (key.algorithm.empty() || key.algorithm == name) && (id.empty() || key.id == id) &&
           auth::kind_of_key(key.der) == algorithm->key &&
           auth::is_signed_by(key.der, token.substr(0, last), signature, algorithm->signing);
  });
  if (!is_signed) return TokenFault{"is not signed with any of the provider's published keys", true};
  return part_of(token.substr(first + 1, last - first - 1));
}

std::optional<double> seconds_claim(const Claims& claims, const std::string& name) {
  // picojson changes an integer when it is read as a double.
  const Claims value = claim(claims, name);
  return value.is<double>() ? std::optional(value.get<double>()) : std::nullopt;
}

// The checks that ID tokens and logout tokens share. `default_ttl` is the lifetime in seconds of a token
// without an exp claim; if it is nullopt, the claim is required.
std::optional<std::string> common_fault(const Claims& claims, const Recipient& to,
                                        std::optional<int64_t> default_ttl) {
  const std::string issuer = text_claim(claims, "iss");
  const bool is_googles = to.provider.issuer == kGoogle && issuer == "accounts.google.com";
  if (issuer != to.provider.issuer && !is_googles) return "has the unexpected issuer " + cited(issuer);
  const Texts audience = texts_in(claim(claims, "aud"));
  const std::string party = text_claim(claims, "azp");
  if (!has_text(audience, to.client_id) || (party != to.client_id && (!party.empty() || audience.size() > 1)))
    return "has an audience that does not match client " + std::string(to.client_id);
  const std::optional<double> issued = seconds_claim(claims, "iat");
  std::optional<double> end = seconds_claim(claims, "exp");
  if (issued && default_ttl && !end) end = *issued + static_cast<double>(*default_ttl);
  if (!issued || !end) return "is missing the iat or exp claim";
  const double now = static_cast<double>(to.wall_ms) / 1000;
  if (*end + limits::kProviderClockSeconds <= now)
    return "has expired; check for clock skew between the provider and the nodes";
  if (std::max(*issued, seconds_claim(claims, "nbf").value_or(0)) > now + limits::kProviderClockSeconds)
    return "is not valid yet; check for clock skew between the provider and the nodes";
  if (text_claim(claims, "sub").size() > limits::kSubjectBytesMax)
    return "has a sub claim longer than 255 bytes";
  return std::nullopt;
}

}  // namespace

CheckedToken check_id_token(std::string_view token, const Recipient& to, std::string_view nonce) {
  Claims claims = TRY(signed_claims(token, to.provider));
  if (auto fault = common_fault(claims, to, std::nullopt)) return TokenFault{std::move(*fault)};
  if (text_claim(claims, "nonce") != nonce) return TokenFault{"has a nonce that does not match this login"};
  if (text_claim(claims, "sub").empty()) return TokenFault{"is missing the sub claim"};
  return claims;
}

// Some providers omit the issuer and the audience in a signed userinfo response.
CheckedToken check_userinfo(std::string_view body, const Recipient& to) {
  if (!trimmed(body).starts_with("ey")) return object_in(body);
  Claims claims = TRY(signed_claims(trimmed(body), to.provider));
  const std::string issuer = text_claim(claims, "iss");
  const Texts audience = texts_in(claim(claims, "aud"));
  if ((!issuer.empty() && issuer != to.provider.issuer) ||
      (!audience.empty() && !has_text(audience, to.client_id)))
    return TokenFault{"has the wrong issuer or audience"};
  return claims;
}

// Keycloak before version 23.0.4 and others send no exp, and Dex no typ.
CheckedToken check_logout_token(std::string_view token, const Recipient& to) {
  Claims claims = TRY(signed_claims(token, to.provider));
  if (auto fault = common_fault(claims, to, limits::kLogoutTokenSeconds))
    return TokenFault{std::move(*fault)};
  const Claims& event = claim(claim(claims, "events"), "http://schemas.openid.net/event/backchannel-logout");
  if (!event.is<picojson::object>() || claims.contains("nonce"))
    return TokenFault{"is not a valid logout event"};
  if (text_claim(claims, "sub").empty() && text_claim(claims, "sid").empty())
    return TokenFault{"has neither a sub nor a sid claim"};
  return claims;
}

int64_t logout_ms_left(const Claims& claims, int64_t wall_ms) {
  const double issued = seconds_claim(claims, "iat").value_or(0);
  const double end = seconds_claim(claims, "exp").value_or(issued + limits::kLogoutTokenSeconds);
  const double left = end + 2 * limits::kProviderClockSeconds - static_cast<double>(wall_ms) / 1000;
  return static_cast<int64_t>(std::clamp<double>(left, 1, limits::kKeyTtlSecondsMax)) * 1000;
}

}  // namespace patronus::oidc
