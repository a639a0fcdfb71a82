#include "io/node/operations/no_password.h"

#include <algorithm>
#include <string>
#include <variant>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "core/state/accounts/api_token.h"
#include "io/base/text.h"
#include "io/base/values/address.h"
#include "io/contract/applications/access_points.h"
#include "io/node/operations/settings_keys.h"

namespace patronus::api {
namespace {

using contract::kNoPasswordToken;

// No public key has this hash.
std::string unreachable_key() { return std::string(limits::kKeyNameBytes, '0'); }

// Checks the Host header: with DNS rebinding, a web page reaches this machine under the page's own host name.
bool names_loopback(const std::string* host) {
  if (host == nullptr) return false;
  std::optional<Address> address = parse_address(*host);
  if (!address) address = parse_address(*host + ":80");
  return address && address->is_loopback();
}

// A page can send this type to another origin only after a preflight request, which no node permits.
bool is_json(const std::string* type) {
  return type != nullptr &&
         ascii_lower(trimmed(std::string_view(*type).substr(0, type->find(';')))) == "application/json";
}

bool is_of_browser(const http::Header& header) {
  return header.name == "origin" || header.name.starts_with("sec-fetch-");
}

}  // namespace

Remote without_password(Remote remote) {
  remote.token = kNoPasswordToken;
  remote.key = unreachable_key();
  return remote;
}

bool needs_no_password(const Remote& remote) {
  return remote.token == kNoPasswordToken && remote.key == unreachable_key();
}

std::optional<BatchOp> missing_no_password_token(const StateView& state, int64_t wall_ms) {
  if (state.api_token(kNoPasswordToken) != nullptr) return std::nullopt;
  ApiToken token;
  token.name = kNoPasswordToken;
  token.role = UserRole::kOperator;
  token.created_wall_ms = wall_ms;
  token.redis_namespace = kSharedRedisName;
  token.etcd_namespace = kSharedEtcdNamespace;
  token.keys = {unreachable_key()};
  return settings_batch(kApiTokenNamespace, token.name, encode(token), std::nullopt);
}

Identification identify_without_password(Gateway& gateway, Now now) {
  Identification who = gateway.identify(shown::Certificate{kNoPasswordToken, unreachable_key()}, now, true);
  return std::holds_alternative<Caller>(who) ? who : CannotVouch{};
}

std::optional<Who> identify_without_password(Gateway& gateway, const http::Request& request,
                                             const Remote& remote, Now now, bool stale_will_do) {
  if (!needs_no_password(remote) || request.header("authorization") != nullptr) return std::nullopt;
  if (std::ranges::any_of(request.headers, is_of_browser) || !names_loopback(request.header("host")) ||
      !is_json(request.header("content-type"))) {
    return Problem::forbidden("like_a_web_page", "this request could have come from a web page");
  }
  return identify_rpc(gateway, "", remote, now, stale_will_do);
}

}  // namespace patronus::api
