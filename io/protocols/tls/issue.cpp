#include "io/protocols/tls/issue.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "core/base/network.h"
#include "core/base/types.h"
#include "io/base/values/url.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::tls {
namespace {

constexpr int kSerialBits = 128;  // random, so that serials need not be stored
constexpr size_t kCommonNameMax = 64;
constexpr size_t kDnsNameMax = 253;
constexpr size_t kDnsLabelMax = 63;
constexpr size_t kUrlMax = 1024;

bool is_digit(char c) { return c >= '0' && c <= '9'; }

bool is_dns_label(std::string_view label) {
  return !label.empty() && label.size() <= kDnsLabelMax && label.front() != '-' && label.back() != '-' &&
         is_alphanumeric(label, "-");
}

bool add_name(GENERAL_NAMES* names, int type, std::string_view value) {
  ASN1_STRING* text = ASN1_STRING_type_new(type == GEN_IPADD ? V_ASN1_OCTET_STRING : V_ASN1_IA5STRING);
  GENERAL_NAME* name = GENERAL_NAME_new();
  const bool set = text != nullptr && name != nullptr &&
                   ASN1_STRING_set(text, value.data(), static_cast<int>(value.size())) == 1;
  if (!set) {
    ASN1_STRING_free(text);
    GENERAL_NAME_free(name);
    return false;
  }
  GENERAL_NAME_set0_value(name, type, text);
  if (sk_GENERAL_NAME_push(names, name) > 0) return true;
  GENERAL_NAME_free(name);
  return false;
}

bool add_alternative_names(X509* certificate, const Request& request) {
  const GeneralNames names(GENERAL_NAMES_new());
  if (!names) return false;
  std::vector<std::string> all = request.names;
  if (!request.node.empty()) {
    if (!add_name(names.get(), GEN_URI, std::string(kNodeUriPrefix) + request.node)) return false;
    if (!std::ranges::contains(all, request.node) && is_dns_name(request.node))
      all.insert(all.begin(), request.node);
  }
  for (const std::string& name : all) {
    const std::optional<Network> address = Network::parse_address(name);
    const bool added = address ? add_name(names.get(), GEN_IPADD, address->address_bytes())
                               : add_name(names.get(), GEN_DNS, name);
    if (!added) return false;
  }
  if (all.empty() && request.node.empty()) return true;
  return X509_add1_ext_i2d(certificate, NID_subject_alt_name, names.get(), 0, X509V3_ADD_DEFAULT) == 1;
}

// RFC 5280 section 4.2.1.13: one distribution point with one URL.
bool add_crl_url(X509* certificate, const std::string& url) {
  if (url.empty()) return true;
  const DistributionPoints points(CRL_DIST_POINTS_new());
  DIST_POINT* point = DIST_POINT_new();
  if (!points || point == nullptr || sk_DIST_POINT_push(points.get(), point) <= 0) {
    DIST_POINT_free(point);
    return false;
  }
  point->distpoint = DIST_POINT_NAME_new();
  if (point->distpoint == nullptr) return false;
  point->distpoint->type = 0;  // full name
  point->distpoint->name.fullname = GENERAL_NAMES_new();
  return point->distpoint->name.fullname != nullptr &&
         add_name(point->distpoint->name.fullname, GEN_URI, url) &&
         X509_add1_ext_i2d(certificate, NID_crl_distribution_points, points.get(), 0, X509V3_ADD_DEFAULT) ==
             1;
}

// `value` must be a constant, never text from outside, since OpenSSL interprets it.
bool add_extension(X509* certificate, X509* issuer, int nid, const char* value) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, nid, value);
  const bool added = extension != nullptr && X509_add_ext(certificate, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return added;
}

bool set_serial(X509* certificate) {
  const BigNumber number(BN_new());
  // The top bit is set, so the serial is never zero and always has the same length.
  return number && BN_rand(number.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr;
}

bool set_subject(X509* certificate, const std::string& common_name) {
  X509_NAME* subject = X509_get_subject_name(certificate);
  const auto add = [subject](const char* field, const std::string& value) {
    return X509_NAME_add_entry_by_txt(subject, field, MBSTRING_UTF8,
                                      reinterpret_cast<const unsigned char*>(value.data()),
                                      static_cast<int>(value.size()), -1, 0) == 1;
  };
  // Omit a name that is too long for this field. Clients use the alternative names anyway.
  if (common_name.empty() || common_name.size() > kCommonNameMax) return add("O", "Patronus");
  return add("O", "Patronus") && add("CN", common_name);
}

bool set_time(ASN1_TIME* field, int64_t unix_seconds) {
  return ASN1_TIME_set(field, static_cast<time_t>(unix_seconds)) != nullptr;
}

bool set_basics(X509* certificate, const std::string& common_name, const Validity& validity, EVP_PKEY* key) {
  return X509_set_version(certificate, X509_VERSION_3) == 1 && set_serial(certificate) &&
         set_subject(certificate, common_name) &&
         set_time(X509_getm_notBefore(certificate), validity.not_before) &&
         set_time(X509_getm_notAfter(certificate), validity.not_after) &&
         X509_set_pubkey(certificate, key) == 1;
}

bool add_authority_extensions(X509* certificate, X509* issuer, const char* constraints) {
  return add_extension(certificate, issuer, NID_basic_constraints, constraints) &&
         add_extension(certificate, issuer, NID_key_usage, "critical,keyCertSign,cRLSign") &&
         add_extension(certificate, issuer, NID_subject_key_identifier, "hash") &&
         add_extension(certificate, issuer, NID_authority_key_identifier, "keyid:always");
}

bool add_leaf_extensions(X509* certificate, X509* issuer, const Request& request) {
  const char* usage = request.node.empty() ? "serverAuth" : "serverAuth,clientAuth";
  return add_extension(certificate, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
         add_extension(certificate, issuer, NID_key_usage, "critical,digitalSignature") &&
         add_extension(certificate, issuer, NID_ext_key_usage, usage) &&
         add_extension(certificate, issuer, NID_subject_key_identifier, "hash") &&
         add_extension(certificate, issuer, NID_authority_key_identifier, "keyid:always") &&
         add_alternative_names(certificate, request) && add_crl_url(certificate, request.crl_url);
}

// Creates a certificate for the key, which is self-signed if `signer` is null. `extend` is called with the
// certificate and its issuer, and adds the extensions.
Result<Certificate> certify(const Authority* signer, const std::string& common_name, const Validity& validity,
                            EVP_PKEY* key, const std::function<bool(X509*, X509*)>& extend) {
  ERR_clear_error();
  Certificate made(X509_new());
  X509* certificate = made.get();
  X509* issuer = signer == nullptr ? certificate : signer->certificate.get();
  const bool done = made && set_basics(certificate, common_name, validity, key) &&
                    X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1 &&
                    extend(certificate, issuer) &&
                    X509_sign(certificate, signer == nullptr ? key : signer->key.get(), EVP_sha256()) > 0;
  if (!done) return Error::failed(take_openssl_error());
  return made;
}

// The same for a new key.
Result<KeyAndCertificate> make_certified_key(const Authority* signer, const std::string& common_name,
                                             const Validity& validity,
                                             const std::function<bool(X509*, X509*)>& extend) {
  ERR_clear_error();
  const PrivateKey key = make_key();
  if (!key) return Error::failed(take_openssl_error());
  const Certificate certificate = TRY(certify(signer, common_name, validity, key.get(), extend));
  KeyAndCertificate pem{key_pem(key.get()), to_pem(certificate.get())};
  if (pem.key.empty() || pem.certificate.empty()) return Error::failed(take_openssl_error());
  return pem;
}

}  // namespace

bool is_dns_name(std::string_view text) {
  if (text.empty() || text.size() > kDnsNameMax) return false;
  if (text.starts_with("*.")) text.remove_prefix(2);
  while (true) {
    const size_t dot = text.find('.');
    const std::string_view label = text.substr(0, dot);
    if (!is_dns_label(label)) return false;
    if (dot == std::string_view::npos) return !std::all_of(label.begin(), label.end(), is_digit);
    text.remove_prefix(dot + 1);
  }
}

bool is_ip_address(const std::string& text) { return Network::parse_address(text).has_value(); }

bool is_crl_url(std::string_view text) {
  const Url url(text);
  if ((url.scheme != "http" && url.scheme != "https") || url.authority.empty() || text.size() > kUrlMax)
    return false;
  return std::all_of(text.begin(), text.end(), [](char c) {
    return c > 0x20 && c < 0x7f && std::string_view("\"<>\\^`{|}").find(c) == std::string_view::npos;
  });
}

Result<KeyAndCertificate> make_authority(const std::string& common_name, const Validity& validity) {
  return make_certified_key(nullptr, common_name, validity, [](X509* certificate, X509* issuer) {
    return add_authority_extensions(certificate, issuer, "critical,CA:TRUE,pathlen:1");
  });
}

Result<KeyAndCertificate> make_authority_below(const Authority& root, const std::string& common_name,
                                               const Validity& validity) {
  return make_certified_key(&root, common_name, validity, [](X509* certificate, X509* issuer) {
    return add_authority_extensions(certificate, issuer, "critical,CA:TRUE,pathlen:0");
  });
}

Result<KeyAndCertificate> make_client_certificate(const std::string& common_name, const Validity& validity) {
  return make_certified_key(nullptr, common_name, validity, [](X509* certificate, X509* issuer) {
    return add_extension(certificate, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
           add_extension(certificate, issuer, NID_key_usage, "critical,digitalSignature") &&
           add_extension(certificate, issuer, NID_ext_key_usage, "clientAuth");
  });
}

Result<Authority> parse_authority(std::string_view key_pem, std::string_view certificate_pem) {
  auto certificates = TRY(parse_certificates(certificate_pem).prefixed("the certificate "));
  auto key = TRY(parse_private_key(key_pem).prefixed("the key file "));
  Authority authority{std::move(key), std::move(certificates.front())};
  ERR_clear_error();
  const bool match = X509_check_private_key(authority.certificate.get(), authority.key.get()) == 1;
  ERR_clear_error();
  if (!match) return Error::invalid("the private key does not match the certificate");
  if (X509_check_ca(authority.certificate.get()) != 1) {
    return Error::invalid("the certificate is not a CA certificate");
  }
  return authority;
}

Result<KeyAndCertificate> issue(const Authority& authority, const Request& request) {
  return make_certified_key(&authority, request.common_name, request.validity,
                            std::bind_back(add_leaf_extensions, std::cref(request)));
}

Result<Certificate> issue_for(const Authority& authority, const Request& request, EVP_PKEY* key) {
  return certify(&authority, request.common_name, request.validity, key,
                 std::bind_back(add_leaf_extensions, std::cref(request)));
}

std::string to_pem(const X509* certificate) {
  const BioHandle out(BIO_new(BIO_s_mem()));
  if (!out || PEM_write_bio_X509(out.get(), certificate) != 1) return "";
  return std::string(bio_contents(out.get()));
}

}  // namespace patronus::tls
