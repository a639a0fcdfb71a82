#include "io/protocols/auth/public_keys.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <memory>

#include "core/base/assert.h"
#include "io/protocols/auth/quiet_errors.h"

namespace patronus::auth {
namespace {

struct Curve {
  std::string_view name;  // OpenSSL's
  KeyKind kind;
  size_t bytes;
};
constexpr Curve kCurves[] = {
    {"prime256v1", KeyKind::kP256, 32}, {"secp384r1", KeyKind::kP384, 48}, {"secp521r1", KeyKind::kP521, 66}};

struct FreeKeyPart {
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(EVP_PKEY_CTX* context) const { EVP_PKEY_CTX_free(context); }
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  void operator()(BIGNUM* number) const { BN_free(number); }
  void operator()(ECDSA_SIG* signature) const { ECDSA_SIG_free(signature); }
  void operator()(OSSL_PARAM_BLD* builder) const { OSSL_PARAM_BLD_free(builder); }
  void operator()(OSSL_PARAM* parameters) const { OSSL_PARAM_free(parameters); }
};
template <typename T>
using KeyPart = std::unique_ptr<T, FreeKeyPart>;

const unsigned char* octets(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

KeyPart<BIGNUM> big_number(std::string_view bytes) {
  return KeyPart<BIGNUM>(BN_bin2bn(octets(bytes), static_cast<int>(bytes.size()), nullptr));
}

// `encode` is one of OpenSSL's functions i2d_.
std::string in_der(const auto* object, const auto& encode) {
  const int size = object == nullptr ? 0 : encode(object, nullptr);
  if (size <= 0) return {};
  std::string der(static_cast<size_t>(size), '\0');
  auto* end = reinterpret_cast<unsigned char*>(der.data());
  encode(object, &end);
  return der;
}

KeyPart<EVP_PKEY> parsed_key(std::string_view der) {
  const unsigned char* end = octets(der);
  KeyPart<EVP_PKEY> key(d2i_PUBKEY(nullptr, &end, static_cast<long>(der.size())));
  if (end != octets(der) + der.size()) key.reset();
  return key;
}

std::optional<KeyKind> kind_of(const EVP_PKEY* key) {
  if (key == nullptr) return std::nullopt;
  if (EVP_PKEY_is_a(key, "ED25519") == 1) return KeyKind::kEd25519;
  const int bits = EVP_PKEY_get_bits(key);
  if (EVP_PKEY_is_a(key, "RSA") == 1 && bits >= 2'048 && bits <= 8'192) return KeyKind::kRsa;
  std::array<char, 32> curve{};
  if (EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr) != 1) return std::nullopt;
  const auto* known = std::ranges::find(kCurves, std::string_view(curve.data()), &Curve::name);
  return known == std::end(kCurves) ? std::nullopt : std::optional(known->kind);
}

std::string built_key(const char* type, OSSL_PARAM_BLD* builder) {
  const KeyPart<OSSL_PARAM> parameters(OSSL_PARAM_BLD_to_param(builder));
  const KeyPart<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* made = nullptr;
  if (!parameters || !context || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &made, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1)
    return {};
  const KeyPart<EVP_PKEY> key(made);
  return kind_of(key.get()) ? in_der(key.get(), i2d_PUBKEY) : std::string();
}

}  // namespace

std::string sha256(std::string_view bytes) {
  std::string digest(32, '\0');
  const int done = EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()),
                              nullptr, EVP_sha256(), nullptr);
  PATRONUS_ASSERT(done == 1, "OpenSSL has SHA-256");
  return digest;
}

std::optional<KeyKind> kind_of_key(std::string_view key) {
  const QuietErrors quiet;
  return kind_of(parsed_key(key).get());
}

std::string rsa_key(std::string_view modulus, std::string_view exponent) {
  const QuietErrors quiet;
  const KeyPart<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new());
  const KeyPart<BIGNUM> n = big_number(modulus);
  const KeyPart<BIGNUM> e = big_number(exponent);
  // With the exponent 1, anybody could forge signatures. A long exponent would make verification slow.
  if (!builder || !n || !e || BN_num_bits(e.get()) < 2 || BN_num_bits(e.get()) > 64 ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get()) != 1 ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get()) != 1)
    return {};
  return built_key("RSA", builder.get());
}

std::string curve_key(const std::string& curve, std::string_view x, std::string_view y) {
  if (x.size() != y.size()) return {};
  const QuietErrors quiet;
  const std::string point = '\4' + std::string(x) + std::string(y);
  const KeyPart<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new());
  if (!builder ||
      OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()) !=
          1)
    return {};
  return built_key("EC", builder.get());
}

std::string ed25519_key(std::string_view point) {
  const QuietErrors quiet;
  const KeyPart<EVP_PKEY> key(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, octets(point), point.size()));
  return in_der(key.get(), i2d_PUBKEY);
}

bool is_signed_by(std::string_view key, std::string_view bytes, std::string_view signature,
                  const Signing& how) {
  const QuietErrors quiet;
  const KeyPart<EVP_PKEY> parsed = parsed_key(key);
  const std::optional<KeyKind> kind = kind_of(parsed.get());
  const KeyPart<EVP_MD_CTX> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;  // the context owns them
  return kind && context &&
         EVP_DigestVerifyInit_ex(context.get(), &options, kind == KeyKind::kEd25519 ? nullptr : how.digest,
                                 nullptr, nullptr, parsed.get(), nullptr) == 1 &&
         (!how.is_pss || EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1) &&
         EVP_DigestVerify(context.get(), octets(signature), signature.size(), octets(bytes), bytes.size()) ==
             1;
}

std::string der_signature(std::string_view numbers) {
  const KeyPart<ECDSA_SIG> signature(ECDSA_SIG_new());
  const size_t half = numbers.size() / 2;
  if (!signature || numbers.size() != 2 * half || std::ranges::count(kCurves, half, &Curve::bytes) == 0)
    return {};
  KeyPart<BIGNUM> r = big_number(numbers.substr(0, half));
  KeyPart<BIGNUM> s = big_number(numbers.substr(half));
  if (!r || !s) return {};
  ECDSA_SIG_set0(signature.get(), r.release(), s.release());
  return in_der(signature.get(), i2d_ECDSA_SIG);
}

}  // namespace patronus::auth
