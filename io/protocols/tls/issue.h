// Creates keys and certificates: authorities, and certificates that they sign. Keys are EC P-256, signatures
// use SHA-256, and certificates are version 3 with the extensions of RFC 5280 that clients require.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/protocols/tls/certificate.h"

namespace patronus::tls {

// A new certificate is valid from this long ago, for machines whose clock is behind.
inline constexpr int64_t kBackdatedSeconds = int64_t{2} * 24 * 60 * 60;

struct Validity {
  int64_t not_before = 0;  // Unix seconds
  int64_t not_after = 0;
};

// In PEM form.
struct KeyAndCertificate {
  std::string key;
  std::string certificate;
};

// An authority that can sign certificates.
struct Authority {
  PrivateKey key;
  Certificate certificate;
};

struct Request {
  std::string common_name;
  NodeId node;                     // empty for a server certificate that isn't a node's
  std::vector<std::string> names;  // DNS names and IP addresses that is_alternative_name() accepts
  Validity validity;
  // Address of the revocation list, which is_crl_url() must accept; empty for none.
  std::string crl_url = {};
};

// True for a host name that is valid in a certificate: labels of letters, digits and inner hyphens. The first
// label may be "*". The last one must not be all digits, since that looks like an address.
[[nodiscard]] bool is_dns_name(std::string_view text);
[[nodiscard]] bool is_ip_address(const std::string& text);
[[nodiscard]] inline bool is_alternative_name(const std::string& text) {
  return is_dns_name(text) || is_ip_address(text);
}

// True for an http:// or https:// URL with at most 1,024 characters, all allowed by RFC 3986.
[[nodiscard]] bool is_crl_url(std::string_view text);

// Creates the self-signed root authority. It may sign certificates, and authorities that sign certificates.
Result<KeyAndCertificate> make_authority(const std::string& common_name, const Validity& validity);
// Creates an authority below the root. It can't sign other authorities. The caller must make sure that it
// doesn't expire after the root.
Result<KeyAndCertificate> make_authority_below(const Authority& root, const std::string& common_name,
                                               const Validity& validity);

// Creates a key and a client's certificate that is signed with it. No authority knows it, so it counts only
// where its key is registered.
Result<KeyAndCertificate> make_client_certificate(const std::string& common_name, const Validity& validity);

// Parses an authority and checks that key and certificate match.
Result<Authority> parse_authority(std::string_view key_pem, std::string_view certificate_pem);

// Creates a key and a certificate for it. A node's certificate also contains its id as a DNS name if that is
// valid. The caller must make sure that the certificate doesn't expire after its authority.
Result<KeyAndCertificate> issue(const Authority& authority, const Request& request);
// The same for an existing key; only the public key is needed.
Result<Certificate> issue_for(const Authority& authority, const Request& request, EVP_PKEY* key);
// In PEM form; empty only if memory is short.
[[nodiscard]] std::string to_pem(const X509* certificate);

}  // namespace patronus::tls
