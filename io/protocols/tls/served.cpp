#include "io/protocols/tls/served.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "core/base/text.h"
#include "io/base/json/base64.h"
#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/protocols/tls/asn1.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::tls {
namespace {

constexpr size_t kServedIssuerBytesMax = 128;
constexpr size_t kServedNamesMax = 100;  // as at Let's Encrypt
constexpr size_t kServedNameBytesMax = 253;
constexpr size_t kServedCertificatesMax = 8;
constexpr int kServedSecurityBitsMin = 112;       // RSA with 2,048 bits; Debian's OpenSSL refuses less
constexpr int64_t kServedClockSkewSeconds = 300;  // the clock of a CA that has just signed may be ahead

// The SHA-256 of what an i2d function has allocated, in hexadecimal; empty if that function has failed.
std::string hash_and_free(unsigned char* der, int size) {
  if (size <= 0) return "";
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(der, static_cast<size_t>(size), digest.data());
  OPENSSL_free(der);
  return hex_encoded({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

ServedInfo served_info_of(const X509* certificate) {
  CertificateInfo all = describe(certificate);
  ServedInfo info{"", printable(all.issuer.substr(0, kServedIssuerBytesMax)), std::move(all.names),
                  all.not_before, all.not_after};
  std::erase_if(info.names, [](const std::string& name) { return name.size() > kServedNameBytesMax; });
  if (info.names.size() > kServedNamesMax) info.names.resize(kServedNamesMax);
  unsigned char* der = nullptr;
  const int size = i2d_X509(certificate, &der);
  info.fingerprint = hash_and_free(der, size);
  return info;
}

bool has_signed(const Certificate& issuer, const Certificate& certificate) {
  return X509_check_issued(issuer.get(), certificate.get()) == X509_V_OK &&
         X509_verify(certificate.get(), X509_get0_pubkey(issuer.get())) == 1;
}

// Sorts the chain: first the key's certificate, then each certificate's issuer. Fails if the certificates
// form no chain.
Result<> order_chain(std::vector<Certificate>& chain, EVP_PKEY* key) {
  const auto own = std::ranges::find_if(chain, [&](const Certificate& certificate) {
    return X509_check_private_key(certificate.get(), key) == 1;
  });
  if (own == chain.end())
    return Error::invalid("the private key does not match any certificate in the chain");
  std::rotate(chain.begin(), own, own + 1);
  for (auto next = chain.begin() + 1; next != chain.end(); ++next) {
    const auto issuer = std::find_if(next, chain.end(), [&](const Certificate& certificate) {
      return has_signed(certificate, *(next - 1));
    });
    if (issuer == chain.end()) {
      return Error::invalid("the chain contains an unrelated certificate (" +
                            printable(describe(next->get()).subject) + "): expected the issuer " +
                            printable(describe((next - 1)->get()).issuer));
    }
    std::rotate(next, issuer, issuer + 1);
  }
  return {};
}

// A file that was put together by hand may have a certificate twice.
void drop_repeated(std::vector<Certificate>& chain) {
  for (size_t i = chain.size(); i-- > 1;) {
    const auto at = chain.begin() + static_cast<ptrdiff_t>(i);
    if (std::any_of(chain.begin(), at,
                    [&](const auto& earlier) { return X509_cmp(earlier.get(), at->get()) == 0; }))
      chain.erase(at);
  }
}

Result<> check_server_certificate(X509* certificate, int64_t now_s) {
  if (not_after(certificate) <= now_s)
    return Error::invalid("the certificate expired on " + rfc3339_seconds(not_after(certificate)));
  if (not_before(certificate) > now_s + kServedClockSkewSeconds)
    return Error::invalid("the certificate is not valid before " + rfc3339_seconds(not_before(certificate)));
  if (X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) != 1)
    return Error::invalid("the certificate is not valid for TLS server authentication");
  if (served_info_of(certificate).names.empty())
    return Error::invalid("the certificate has no subject alternative name, so clients will reject it");
  return {};
}

// HAProxy doesn't start with a key or signature that OpenSSL's security level 2 refuses.
bool is_too_weak(const Certificate& certificate) {
  int signature_bits = 0;
  const bool is_root = X509_self_signed(certificate.get(), 0) == 1;
  const EVP_PKEY* key = X509_get0_pubkey(certificate.get());
  X509_get_signature_info(certificate.get(), nullptr, nullptr, &signature_bits, nullptr);
  return key == nullptr || EVP_PKEY_get_security_bits(key) < kServedSecurityBitsMin ||
         (!is_root && signature_bits < kServedSecurityBitsMin);
}

Result<Served> check_served_texts(const std::string& chain_pem, const std::string& key_text, int64_t now_s) {
  auto chain = TRY(parse_certificates(chain_pem).prefixed("the chain "));
  const auto parsed_key = TRY(parse_private_key(key_text).prefixed("the key file "));

  if (chain.size() > kServedCertificatesMax)
    return Error::invalid("the chain has more than " + std::to_string(kServedCertificatesMax) +
                          " certificates");
  drop_repeated(chain);
  EVP_PKEY* key = parsed_key.get();
  TRY(order_chain(chain, key));
  TRY(check_server_certificate(chain.front().get(), now_s));
  if (std::ranges::any_of(chain, is_too_weak))
    return Error::invalid(
        "the chain contains an RSA key shorter than 2,048 bits or a SHA-1 signature, which HAProxy rejects");
  Served served{"", key_pem(key), served_info_of(chain.front().get())};
  for (const Certificate& certificate : chain) served.chain += to_pem(certificate.get());
  return served;
}

// A coordinate of a P-256 key as in a JWK (RFC 7518 section 6.2.1.2).
std::optional<std::string> jwk_coordinate(const EVP_PKEY* key, const char* name) {
  BIGNUM* raw = nullptr;
  if (EVP_PKEY_get_bn_param(key, name, &raw) != 1) return std::nullopt;
  const BigNumber number(raw);
  std::array<unsigned char, 32> bytes{};
  if (BN_bn2binpad(number.get(), bytes.data(), bytes.size()) < 0) return std::nullopt;
  return json::base64url_encode({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

}  // namespace

std::optional<ServedInfo> served_info(std::string_view pem) {
  const auto parsed = parse_certificates(pem);
  const auto* all = parsed.if_ok();
  return all == nullptr ? std::nullopt : std::optional(served_info_of(all->front().get()));
}

Result<Served> check_served(std::string_view chain, std::string_view key, int64_t now_s) {
  auto result = check_served_texts(plain_text(chain), plain_text(key), now_s);
  ERR_clear_error();
  return result;
}

std::string requested_key_name(std::string_view request) {
  const auto parsed = parse_signing_request(request);
  const auto* key = parsed.if_ok();
  if (key == nullptr) return "";
  // An EC key has several encodings, which must have the same name.
  if (EVP_PKEY_get_base_id(key->get()) == EVP_PKEY_EC &&
      EVP_PKEY_set_utf8_string_param(key->get(), OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT,
                                     OSSL_PKEY_EC_POINT_CONVERSION_FORMAT_UNCOMPRESSED) != 1)
    return "";
  unsigned char* der = nullptr;
  const int size = i2d_PublicKey(key->get(), &der);
  return hash_and_free(der, size);
}

Result<std::string> account_jwk(std::string_view key) {
  const PrivateKey parsed = TRY(parse_private_key(key));
  const std::optional<std::string> x = jwk_coordinate(parsed.get(), OSSL_PKEY_PARAM_EC_PUB_X);
  const std::optional<std::string> y = jwk_coordinate(parsed.get(), OSSL_PKEY_PARAM_EC_PUB_Y);
  if (!x || !y) return Error::invalid("is not an EC P-256 key");
  return R"({"crv":"P-256","kty":"EC","x":")" + *x + R"(","y":")" + *y + R"("})";
}

Result<std::string> account_signature(std::string_view key, std::string_view bytes) {
  constexpr int kNumberBytes = 32;
  const PrivateKey parsed = TRY(parse_private_key(key));
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  std::array<unsigned char, 128> der{};
  size_t size = der.size();
  if (!context || EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, parsed.get()) != 1 ||
      EVP_DigestSign(context.get(), der.data(), &size, reinterpret_cast<const unsigned char*>(bytes.data()),
                     bytes.size()) != 1)
    return Error::failed("can't sign: " + take_openssl_error());
  const unsigned char* from = der.data();
  const std::unique_ptr<ECDSA_SIG, void (*)(ECDSA_SIG*)> numbers(
      d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(size)), ECDSA_SIG_free);
  std::string signature(size_t{2} * kNumberBytes, '\0');
  auto* to = reinterpret_cast<unsigned char*>(signature.data());
  if (!numbers || BN_bn2binpad(ECDSA_SIG_get0_r(numbers.get()), to, kNumberBytes) < 0 ||
      BN_bn2binpad(ECDSA_SIG_get0_s(numbers.get()), to + kNumberBytes, kNumberBytes) < 0)
    return Error::invalid("is not an EC P-256 key");
  return signature;
}

std::optional<AccountKey> make_account_key() {
  const PrivateKey key = make_key();
  if (!key) return std::nullopt;
  const Result<std::string> made = account_jwk(key_pem(key.get()));
  if (!made.ok()) return std::nullopt;
  const std::string& jwk = *made;
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(jwk.data()), jwk.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return AccountKey{key_pem(key.get()), json::base64url_encode(digest)};
}

}  // namespace patronus::tls
