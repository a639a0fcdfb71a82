#include "io/protocols/tls/certificate.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <array>
#include <ctime>

#include "core/base/network.h"
#include "core/base/text.h"
#include "io/protocols/tls/asn1.h"

namespace patronus::tls {
namespace {

std::string address_text(const ASN1_OCTET_STRING* bytes) {
  const std::optional<Network> address = Network::from_bytes(text_of(bytes));
  return address ? address->address_text() : "(malformed address)";
}

GeneralNames alternative_names(const X509* certificate) {
  return GeneralNames(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
}

std::vector<std::string> names_of(const X509* certificate) {
  std::vector<std::string> names;
  const GeneralNames all = alternative_names(certificate);
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &type);
    if (type == GEN_DNS) names.push_back(printable(text_of(static_cast<const ASN1_STRING*>(value))));
    if (type == GEN_IPADD) names.push_back(address_text(static_cast<const ASN1_OCTET_STRING*>(value)));
  }
  return names;
}

// The first address of a revocation list (RFC 5280 section 4.2.1.13).
std::string crl_url_of(const X509* certificate) {
  const DistributionPoints points(static_cast<CRL_DIST_POINTS*>(
      X509_get_ext_d2i(certificate, NID_crl_distribution_points, nullptr, nullptr)));
  for (int i = 0; i < sk_DIST_POINT_num(points.get()); ++i) {
    const DIST_POINT_NAME* name = sk_DIST_POINT_value(points.get(), i)->distpoint;
    if (name == nullptr || name->type != 0) continue;
    for (int j = 0; j < sk_GENERAL_NAME_num(name->name.fullname); ++j) {
      int type = 0;
      const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(name->name.fullname, j), &type);
      if (type == GEN_URI) return printable(text_of(static_cast<const ASN1_STRING*>(value)));
    }
  }
  return "";
}

std::string key_of(const X509* certificate) {
  const EVP_PKEY* key = X509_get0_pubkey(certificate);
  if (key == nullptr) return "unknown";
  if (EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA) return "RSA " + std::to_string(EVP_PKEY_get_bits(key));
  std::array<char, 64> group{};
  size_t length = 0;
  if (EVP_PKEY_get_group_name(key, group.data(), group.size(), &length) != 1) return "unknown";
  const std::string_view name(group.data(), length);
  return "EC " + std::string(name == "prime256v1" ? "P-256" : name);
}

}  // namespace

std::optional<NodeId> node_of(const X509* certificate) {
  const GeneralNames all = alternative_names(certificate);
  std::optional<NodeId> node;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &type);
    if (type != GEN_URI) continue;
    const std::string uri = text_of(static_cast<const ASN1_STRING*>(value));
    if (!uri.starts_with(kNodeUriPrefix)) continue;
    if (node) return std::nullopt;
    node = uri.substr(kNodeUriPrefix.size());
  }
  if (node && !is_node_id(*node) && *node != kAnyReplica) return std::nullopt;
  return node;
}

CertificateInfo describe(const X509* certificate) {
  CertificateInfo info;
  info.subject = text_of(X509_get_subject_name(certificate));
  info.issuer = text_of(X509_get_issuer_name(certificate));
  info.serial = hex_of(X509_get0_serialNumber(certificate));
  info.key = key_of(certificate);
  info.node = node_of(certificate).value_or("");
  info.names = names_of(certificate);
  info.crl_url = crl_url_of(certificate);
  info.not_before = not_before(certificate);
  info.not_after = not_after(certificate);
  // The cast is safe: the call only fills a cache in the certificate.
  info.is_authority = X509_check_ca(const_cast<X509*>(certificate)) == 1;
  return info;
}

std::string common_name(const X509* certificate) {
  std::array<char, 65> text{};
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, text.data(),
                                             static_cast<int>(text.size()));
  return {text.data(), static_cast<size_t>(std::max(size, 0))};
}

std::string key_name(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (certificate == nullptr || X509_pubkey_digest(certificate, EVP_sha256(), digest.data(), &size) != 1)
    return "";
  return hex_encoded({reinterpret_cast<const char*>(digest.data()), size});
}

int64_t not_after(const X509* certificate) { return seconds_of(X509_get0_notAfter(certificate)); }
int64_t not_before(const X509* certificate) { return seconds_of(X509_get0_notBefore(certificate)); }

Result<std::vector<Certificate>> parse_certificates(std::string_view pem) {
  ERR_clear_error();
  const BioHandle in = reading_bio(pem);
  std::vector<Certificate> certificates;
  while (in) {
    Certificate one(PEM_read_bio_X509(in.get(), nullptr, refuse_passphrase, nullptr));
    if (!one) break;
    certificates.push_back(std::move(one));
  }
  const unsigned long last = ERR_peek_last_error();
  const bool at_the_end = ERR_GET_LIB(last) == ERR_LIB_PEM && ERR_GET_REASON(last) == PEM_R_NO_START_LINE;
  if (!at_the_end) return Error::invalid("contains an unreadable certificate: " + take_openssl_error());
  ERR_clear_error();
  if (certificates.empty()) return Error::invalid("does not contain a PEM certificate");
  return certificates;
}

Result<PrivateKey> parse_private_key(std::string_view pem) {
  // Without this check OpenSSL's error would be "unsupported".
  if (pem.find("PRIVATE KEY-----") == std::string_view::npos) {
    return Error::invalid("does not contain a PEM private key");
  }
  ERR_clear_error();
  const BioHandle in = reading_bio(pem);
  bool asked = false;
  PrivateKey key(in ? PEM_read_bio_PrivateKey(in.get(), nullptr, refuse_passphrase, &asked) : nullptr);
  if (!key) {
    const std::string reason = take_openssl_error();
    if (asked) return Error::invalid("contains a passphrase-protected key; provide an unencrypted key");
    return Error::invalid("contains an unreadable private key: " + reason);
  }
  const int kind = EVP_PKEY_get_base_id(key.get());
  if (kind != EVP_PKEY_EC && kind != EVP_PKEY_RSA) {
    return Error::invalid("contains an unsupported key type; expected EC or RSA");
  }
  return key;
}

Result<PrivateKey> parse_private_key_of(const X509* certificate, std::string_view pem) {
  constexpr std::string_view kEnd = "PRIVATE KEY-----\n";
  auto first = parse_private_key(pem);
  if (!first.ok()) return first;
  for (std::string_view rest = pem; rest.find(kEnd) != std::string_view::npos;) {
    auto parsed = parse_private_key(rest);
    const auto* key = parsed.if_ok();
    if (key == nullptr) break;
    if (X509_check_private_key(certificate, key->get()) == 1) return parsed;
    rest.remove_prefix(rest.find("-----END"));
    rest.remove_prefix(std::min(rest.size(), rest.find(kEnd) + kEnd.size()));
  }
  ERR_clear_error();
  return first;
}

}  // namespace patronus::tls
