// An OpenID Connect provider that answers the requests of an ApiNode, and that a test can make wrong.
#pragma once

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/base/json/base64.h"
#include "io/base/percent.h"
#include "io/protocols/auth/public_keys.h"
#include "sim/model/json.h"
#include "tests/io/services/api_node.h"

namespace patronus::test {

using sim::model::Json;

// The text after `name=`, decoded.
inline std::string parameter_in(const std::string& text, const std::string& name) {
  const size_t begin = text.find(name + "=") + name.size() + 1;
  return percent_decoded(text.substr(begin, text.find_first_of("&;", begin) - begin)).value();
}

class ProviderKey {
 public:
  ProviderKey(std::string id, bool is_rsa, size_t bits = 2'048)
      : id_(std::move(id)),
        is_rsa_(is_rsa),
        key_(is_rsa ? EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", bits)
                    : EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"),
             EVP_PKEY_free) {}

  [[nodiscard]] Json jwk() const {
    using sim::model::object;
    if (is_rsa_) return object({{"kty", "RSA"}, {"kid", id_}, {"n", number("n", 0)}, {"e", number("e", 0)}});
    return object(
        {{"kty", "EC"}, {"kid", id_}, {"crv", "P-256"}, {"x", number("qx", 32)}, {"y", number("qy", 32)}});
  }
  // `algorithm` is only what the header says.
  [[nodiscard]] std::string sign(const Json& claims, const std::string& algorithm = "") const {
    const std::string own = is_rsa_ ? "RS256" : "ES256";
    const Json header = sim::model::object({{"alg", algorithm.empty() ? own : algorithm}, {"kid", id_}});
    const std::string said =
        json::base64url_encode(header.serialize()) + "." + json::base64url_encode(claims.serialize());
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    std::vector<unsigned char> bytes(512);
    size_t size = bytes.size();
    EXPECT_EQ(EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()), 1);
    EXPECT_EQ(EVP_DigestSign(context.get(), bytes.data(), &size,
                             reinterpret_cast<const unsigned char*>(said.data()), said.size()),
              1);
    bytes.resize(size);
    if (is_rsa_) return said + "." + json::base64url_encode(std::string(bytes.begin(), bytes.end()));
    const unsigned char* der = bytes.data();
    const std::unique_ptr<ECDSA_SIG, decltype(&ECDSA_SIG_free)> both(
        d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size)), ECDSA_SIG_free);
    return said + "." +
           json::base64url_encode(bytes_of(ECDSA_SIG_get0_r(both.get()), 32) +
                                  bytes_of(ECDSA_SIG_get0_s(both.get()), 32));
  }

 private:
  static std::string bytes_of(const BIGNUM* number, int size) {
    std::vector<unsigned char> bytes(static_cast<size_t>(size == 0 ? BN_num_bytes(number) : size));
    BN_bn2binpad(number, bytes.data(), static_cast<int>(bytes.size()));
    return {bytes.begin(), bytes.end()};
  }
  [[nodiscard]] std::string number(const char* name, int size) const {
    BIGNUM* found = nullptr;
    EXPECT_EQ(EVP_PKEY_get_bn_param(key_.get(), name, &found), 1);
    const std::unique_ptr<BIGNUM, decltype(&BN_free)> owned(found, BN_free);
    return json::base64url_encode(bytes_of(found, size));
  }

  std::string id_;
  bool is_rsa_;
  std::shared_ptr<EVP_PKEY> key_;
};

// Unlike real ones, it redeems a code any number of times.
class FakeProvider {
 public:
  static constexpr const char* kIssuer = "https://idp.example.org";
  static constexpr const char* kSettings =
      R"({"issuer":"https://idp.example.org","client_id":"patronus","client_secret":"top secret+","admin_groups":["it"],)"
      R"("viewer_groups":["staff"]})";

  explicit FakeProvider(ApiNode& api) : api_(api) {
    api.web = [this](const WebRequest& request) { return answer(request); };
  }

  // What a browser has after it was at the provider.
  struct Return {
    std::string body;
    std::string cookie;  // a header
  };
  Return visit() {
    const ApiAnswer begun = api_.ask("POST /api/v1/auth/sso/begin");
    EXPECT_EQ(begun.status, 200) << begun.body;
    const std::string location = begun.text("location");
    nonce_ = parameter_in(location, "nonce");
    challenge_ = parameter_in(location, "code_challenge");
    const std::string cookie = begun.header("Set-Cookie");
    return {sim::model::object({{"state", parameter_in(location, "state")}, {"code", "c/1"}}).serialize(),
            "Cookie: " + cookie.substr(0, cookie.find(';')) + "\r\n"};
  }
  ApiAnswer log_in() {
    const Return back = visit();
    return api_.ask("POST /api/v1/auth/sso/login", back.body, back.cookie);
  }
  // With `more` instead of the usual claims.
  [[nodiscard]] Json claims_with(const Json& more) const {
    const int64_t now = api_.node.now().wall.unix_ms / 1000;
    Json all = sim::model::object({{"iss", kIssuer}, {"aud", "patronus"}, {"iat", now}, {"exp", now + 300}});
    for (const auto& [name, value] : more.get<picojson::object>()) all.get<picojson::object>()[name] = value;
    std::erase_if(all.get<picojson::object>(),
                  [](const auto& claim) { return claim.second.template is<picojson::null>(); });
    return all;
  }
  [[nodiscard]] std::string logout_form(const std::string& whose) const {
    const Json events = parsed_json(R"({"http://schemas.openid.net/event/backchannel-logout":{}})");
    return "logout_token=" +
           signer.sign(claims_with(sim::model::with(parsed_json(whose), {{"events", events}})));
  }

  Json metadata = parsed_json(
      R"({"issuer":"https://idp.example.org","authorization_endpoint":"https://idp.example.org/auth",
    "token_endpoint":"https://idp.example.org/token","jwks_uri":"https://idp.example.org/keys",
    "userinfo_endpoint":"https://idp.example.org/me"})");
  Json person = parsed_json(
      R"({"sub":"1","email":"Ann@example.org","email_verified":true,"name":"Ann","groups":["staff"]})");
  Json userinfo = parsed_json(R"({"sub":"1"})");
  std::optional<WebAnswer> userinfo_answer;  // instead
  ProviderKey signer{"first", false};
  std::vector<ProviderKey> published{signer};
  std::string algorithm;  // in the header; empty: the right one
  bool is_down = false;
  std::vector<WebRequest> requests;

 private:
  WebAnswer answer(const WebRequest& request) {
    requests.push_back(request);
    if (is_down) return {.error = "Could not connect"};
    if (request.url.ends_with("/openid-configuration")) return {0, 200, metadata.serialize()};
    if (request.url.ends_with("/me"))
      return userinfo_answer.value_or(WebAnswer{0, 200, userinfo.serialize()});
    if (request.url.ends_with("/token")) return redeem(request);
    if (!request.url.ends_with("/keys"))
      return {0, 303, "", parameter_in(request.url, "redirect_uri") + "?error=login_required"};
    sim::model::List keys;
    for (const ProviderKey& key : published) keys.push_back(key.jwk());
    return {0, 200, sim::model::object({{"keys", keys}}).serialize()};
  }

  [[nodiscard]] WebAnswer redeem(const WebRequest& request) const {
    if (request.headers.back() != "Authorization: Basic " + json::base64_encode("patronus:top%20secret%2B"))
      return {0, 401, R"({"error":"invalid_client"})"};
    if (json::base64url_encode(auth::sha256(parameter_in(request.form, "code_verifier"))) != challenge_ ||
        parameter_in(request.form, "&code") != "c/1")
      return {0, 400, R"({"error":"invalid_grant"})"};
    const Json claims = person.contains("nonce") ? person : sim::model::with(person, {{"nonce", nonce_}});
    return {
        0, 200,
        sim::model::object({{"access_token", "a"}, {"id_token", signer.sign(claims_with(claims), algorithm)}})
            .serialize()};
  }

  ApiNode& api_;
  std::string nonce_;
  std::string challenge_;
};

}  // namespace patronus::test
