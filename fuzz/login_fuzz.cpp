// Random bytes for all that logins read from browsers and from a provider: challenges, codes, the data of
// passkeys, settings, metadata, keys, tokens and claims. The first byte chooses among them, and a line end
// divides the rest.

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <algorithm>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "io/base/json/base64.h"
#include "io/protocols/auth/challenge.h"
#include "io/protocols/auth/one_time_codes.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/auth/webauthn.h"
#include "io/protocols/oidc/admission.h"
#include "io/protocols/oidc/tokens.h"
#include "sim/world/sim_crypto.h"

namespace {

using namespace patronus;
using json::base64url_encode;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

// Signs what the fuzzer has made, so that the checks behind the signature are reached.
class Signer {
 public:
  [[nodiscard]] oidc::Key key() const {
    std::string der(static_cast<size_t>(i2d_PUBKEY(key_.get(), nullptr)), '\0');
    auto* end = reinterpret_cast<unsigned char*>(der.data());
    i2d_PUBKEY(key_.get(), &end);
    return {"", "RS256", der};
  }
  [[nodiscard]] std::string token(std::string_view header, std::string_view claims) const {
    const std::string said = base64url_encode(header) + "." + base64url_encode(claims);
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    std::string signature(256, '\0');
    size_t size = signature.size();
    require(EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) == 1 &&
            EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                           reinterpret_cast<const unsigned char*>(said.data()), said.size()) == 1);
    return said + "." + base64url_encode(signature);
  }

 private:
  std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key_{
      EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", size_t{2'048}), EVP_PKEY_free};
};

// The members in `more` are added to those of `usual`, or replace them.
oidc::Claims over(std::string_view usual, std::string_view more) {
  oidc::Claims all = oidc::object_in(more);
  if (all.is<picojson::null>()) return oidc::object_in(usual);
  all.get<picojson::object>().merge(oidc::object_in(usual).get<picojson::object>());
  return all;
}

void try_passkey(std::string_view client, std::string_view data) {
  const auth::RelyingParty site{"https://a", "a"};
  for (const auto kind : {auth::Ceremony::Kind::kCreation, auth::Ceremony::Kind::kLogin}) {
    const std::string usual = kind == auth::Ceremony::Kind::kLogin
                                  ? R"({"type":"webauthn.get","origin":"https://a"})"
                                  : R"({"type":"webauthn.create","origin":"https://a"})";
    require(!auth::read_ceremony(kind, {"https://a", "another site"}, client, data).ok());
    const auto read = auth::read_ceremony(kind, site, over(usual, client).serialize(),
                                          auth::sha256("a") + std::string(data));
    if (read.ok()) require(read->passkey_id.size() <= limits::kPasskeyIdBytesMax && (data.front() & 1) == 1);
  }
  require(auth::kind_of_key(data) || !auth::is_signed_by(data, client, client));
  (void)auth::der_signature(data);
}

void try_provider(std::string_view first, std::string_view second) {
  oidc::Settings settings;
  const oidc::Claims fields =
      over(R"({"issuer":"https://i","client_id":"c","admin_groups":["g"],"domains":["d"]})", second);
  json::Fields in(fields);
  oidc::read_settings(in, settings);
  const auto read = oidc::read_metadata(
      settings,
      over(R"({"issuer":"https://i","authorization_endpoint":"https://i/a","token_endpoint":"https://i/t",)"
           R"("jwks_uri":"https://i/k","userinfo_endpoint":"https://i/u"})",
           first)
          .serialize());
  const auto* provider = read.if_ok();
  if (provider == nullptr) return;
  require(oidc::authorization_url(settings, *provider, {"s", "c", "r"}).find_first_of(" \r\n#") ==
          std::string::npos);
  oidc::Claims claims = over(R"({"sub":"1","email":"a@d"})", first);
  if (oidc::needs_userinfo(settings, *provider, claims))
    (void)oidc::add_userinfo(claims, over(R"({"sub":"1"})", second));
  const auto admitted = oidc::admit(settings, *provider, claims);
  if (admitted.ok()) {
    require(admitted->email.size() <= limits::kEmailBytesMax &&
            admitted->name.size() <= limits::kUserNameBytesMax);
    require((admitted->email + admitted->name).find_first_of("\r\n") == std::string::npos);
  }
}

void try_tokens(std::string_view first, std::string_view second) {
  static const Signer kSigner;
  static const oidc::Provider kProvider{"https://i", "", "", "", "", {}, {kSigner.key()}};
  const oidc::Recipient to{kProvider, "c", 1'000'000};
  require(!oidc::check_id_token(first, to, "n").ok());
  const oidc::Claims claims = over(R"({"iss":"https://i","aud":"c","sub":"1","iat":1000,"exp":1300})", first);
  const std::string token = kSigner.token(over(R"({"alg":"RS256"})", second).serialize(), claims.serialize());
  const bool is_id = oidc::check_id_token(token, to, "n").ok();
  const bool is_logout = oidc::check_logout_token(token, to).ok();
  require(!(is_id && is_logout) && (!(is_id || is_logout) || oidc::text_claim(claims, "iss") == "https://i"));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::string_view first = text.substr(0, text.find('\n'));
  const std::string_view second = text.substr(std::min(first.size() + 1, text.size()));
  sim::SimCrypto crypto("a cluster secret", 1);
  switch (data[0] % 5) {
    case 0:
      require(!auth::read_challenge(text, "p", 0, crypto) &&
              !auth::read_challenge(base64url_encode(text), "p", 0, crypto));
      require(auth::normal_code(auth::normal_code(text)) == auth::normal_code(text));
      require(!auth::totp_step("secret", text, 0) || auth::normal_code(text).size() == 6);
      (void)oidc::failure_of({0, 400, std::string(first), std::string(second)});
      break;
    case 1:
      try_passkey(first, second);
      break;
    case 2:
      try_provider(first, second);
      break;
    case 3:
      try_tokens(first, second);
      break;
    default:
      for (const oidc::Key& key : oidc::read_keys(text)) require(auth::kind_of_key(key.der).has_value());
      for (const std::string& key :
           {auth::rsa_key(first, second), auth::curve_key("P-256", first, second), auth::ed25519_key(first)})
        require(key.empty() || auth::kind_of_key(key));
  }
  return 0;
}
