#include "io/protocols/tls/signing_request.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <array>

namespace patronus::tls {
namespace {

using RequestHandle = std::unique_ptr<X509_REQ, FreeWith<X509_REQ_free>>;

constexpr int kRsaBitsMin = 2048;

bool is_strong(const EVP_PKEY* key) {
  if (EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA) return EVP_PKEY_get_bits(key) >= kRsaBitsMin;
  std::array<char, 64> group{};
  size_t length = 0;
  if (EVP_PKEY_get_base_id(key) != EVP_PKEY_EC ||
      EVP_PKEY_get_group_name(key, group.data(), group.size(), &length) != 1) {
    return false;
  }
  const std::string_view name(group.data(), length);
  return name == "prime256v1" || name == "secp384r1";
}

}  // namespace

PrivateKey make_key() { return PrivateKey(EVP_EC_gen("P-256")); }

std::string key_pem(EVP_PKEY* key) {
  const BioHandle out(BIO_new(BIO_s_secmem()));
  if (!out || PEM_write_bio_PKCS8PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1)
    return "";
  return std::string(bio_contents(out.get()));
}

Result<KeyAndRequest> make_signing_request() {
  ERR_clear_error();
  const PrivateKey key = make_key();
  if (!key) return Error::failed(take_openssl_error());
  return make_signing_request_for(key.get());
}

Result<KeyAndRequest> make_signing_request_for(EVP_PKEY* key) {
  ERR_clear_error();
  const RequestHandle request(X509_REQ_new());
  const BioHandle out(BIO_new(BIO_s_mem()));
  const bool done = request && out && X509_REQ_set_version(request.get(), X509_REQ_VERSION_1) == 1 &&
                    X509_REQ_set_pubkey(request.get(), key) == 1 &&
                    X509_REQ_sign(request.get(), key, EVP_sha256()) > 0 &&
                    PEM_write_bio_X509_REQ(out.get(), request.get()) == 1;
  KeyAndRequest made{done ? key_pem(key) : "", done ? std::string(bio_contents(out.get())) : ""};
  if (made.key.empty()) return Error::failed(take_openssl_error());
  return made;
}

Result<PrivateKey> parse_signing_request(std::string_view pem, const EVP_PKEY* expected) {
  ERR_clear_error();
  const BioHandle in = reading_bio(pem);
  const RequestHandle request(in ? PEM_read_bio_X509_REQ(in.get(), nullptr, refuse_passphrase, nullptr)
                                 : nullptr);
  PrivateKey key(request ? X509_REQ_get_pubkey(request.get()) : nullptr);
  const bool is_expected = key && (expected == nullptr || EVP_PKEY_eq(key.get(), expected) == 1);
  // To verify with a key that anybody has chosen can take milliseconds.
  const bool is_signed =
      is_expected && is_strong(key.get()) && X509_REQ_verify(request.get(), key.get()) == 1;
  ERR_clear_error();
  if (!request) return Error::invalid("is not a valid PEM certificate request (PKCS #10)");
  if (!key || !is_strong(key.get()))
    return Error::invalid(
        "has an unsupported key: expected EC P-256, EC P-384, or RSA with at least 2,048 bits");
  if (!is_expected) return Error::invalid("does not match the key of the certificate");
  if (!is_signed) return Error::invalid("is not signed with its own key");
  return key;
}

}  // namespace patronus::tls
