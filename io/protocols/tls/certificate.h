// Reads certificates and private keys.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/types.h"
#include "io/protocols/tls/openssl.h"

namespace patronus::tls {

// A node's certificate contains the URI "patronus:node:<id>" among its subject alternative names. It isn't a
// DNS name, since a node id may contain characters that those may not.
inline constexpr std::string_view kNodeUriPrefix = "patronus:node:";
// For messages. The certificate that all replicas share has kAnyReplica in place of an id.
[[nodiscard]] inline std::string owner_of(const NodeId& node) {
  return node == kAnyReplica ? "all replicas" : "node " + node;
}

struct CertificateInfo {
  std::string subject;
  std::string issuer;
  std::string serial;              // hexadecimal
  std::string key;                 // such as "EC P-256"
  NodeId node;                     // empty if it isn't a node's certificate
  std::vector<std::string> names;  // DNS names and IP addresses
  std::string crl_url;             // address of the revocation list; empty if there is none
  int64_t not_before = 0;          // Unix seconds
  int64_t not_after = 0;
  bool is_authority = false;
};

// The node id in the certificate (RFC 5280 section 4.2.1.6). Nullopt unless it contains exactly one URI as
// above, with a valid node id.
[[nodiscard]] std::optional<NodeId> node_of(const X509* certificate);
[[nodiscard]] CertificateInfo describe(const X509* certificate);
// Of the subject, at most 64 bytes; empty if there is none.
[[nodiscard]] std::string common_name(const X509* certificate);
// The SHA-256 of the public key, in hexadecimal; empty if it can't be computed.
[[nodiscard]] std::string key_name(const X509* certificate);
[[nodiscard]] int64_t not_after(const X509* certificate);
[[nodiscard]] int64_t not_before(const X509* certificate);

// Parses all certificates in a PEM text, in order, and skips other blocks. An error if there is none or one
// can't be read.
Result<std::vector<Certificate>> parse_certificates(std::string_view pem);
// Parses an EC or RSA private key. An encrypted key is an error, since nobody can enter the passphrase.
Result<PrivateKey> parse_private_key(std::string_view pem);
// The key in the PEM text that matches the certificate, or the first one if none does.
Result<PrivateKey> parse_private_key_of(const X509* certificate, std::string_view pem);

}  // namespace patronus::tls
