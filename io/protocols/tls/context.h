// The settings that all TLS connections of a listener share: versions, ciphers, certificate, authorities.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/result.h"
#include "io/protocols/tls/credentials.h"
#include "io/protocols/tls/openssl.h"

namespace patronus::tls {

enum class Role : uint8_t {
  kHttps,  // any client; it needs no certificate
  kPeer,   // both ends need a certificate of a node, signed by the cluster's authority
};

class Context {
 public:
  // TLS 1.2 (only ECDHE with AEAD) and 1.3, this end's order of ciphers, no compression, no renegotiation.
  // HTTPS allows only HTTP/1.1, and the port for gRPC prefers HTTP/2 (ALPN, RFC 7301). An error text if
  // OpenSSL refuses the credentials.
  static Result<std::shared_ptr<const Context>> make(Role role, const Credentials& credentials);

  Role role() const { return role_; }
  // When this end's certificate expires, in Unix seconds.
  int64_t not_after() const { return not_after_; }
  // The common name and the expiry of the first CA to expire in that certificate's chain, as far as it is
  // known.
  using AuthorityEnd = std::optional<std::pair<std::string, int64_t>>;
  const AuthorityEnd& authority_end() const { return authority_end_; }
  // Those that it trusts, in PEM form.
  const std::string& authorities() const { return authorities_; }
  // This end's certificate; valid as long as the context exists.
  const X509* certificate() const { return SSL_CTX_get0_certificate(handle_.get()); }
  // Null only if memory is short.
  [[nodiscard]] SslHandle new_connection() const;

 private:
  Context(Role role, ContextHandle handle, const Credentials& credentials);

  Role role_;
  ContextHandle handle_;
  int64_t not_after_;
  AuthorityEnd authority_end_;
  std::string authorities_;
};

}  // namespace patronus::tls
