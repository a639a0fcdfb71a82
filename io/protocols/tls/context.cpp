#include "io/protocols/tls/context.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "io/base/limits.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/limits.h"

namespace patronus::tls {
namespace {

// For TLS 1.2. All cipher suites of TLS 1.3 are allowed.
constexpr const char* kCiphers =
    "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:"
    "ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384:"
    "ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305";
constexpr const char* kGroups = "X25519:P-256";
constexpr int kSecurityLevel = 2;  // 112 bits: RSA and DH from 2048 bits, no SHA-1 signatures
constexpr long kTicketSeconds = 2L * 60 * 60;

// Selects the best protocol from the client's list of length-prefixed names. If there is none, the client
// gets an alert (RFC 7301 section 3.2). Only gRPC clients are asked for a certificate.
int select_protocol(SSL* ssl, const unsigned char** out, unsigned char* out_size, const unsigned char* in,
                    unsigned size, void*) {
  const bool is_grpc = SSL_get_verify_mode(ssl) != SSL_VERIFY_NONE;
  for (const std::string_view wanted : {"h2", "http/1.1", "http/1.0"}) {
    if (wanted == "h2" && !is_grpc) continue;
    for (unsigned at = 0; at < size; at += 1U + in[at]) {
      const std::string_view name(reinterpret_cast<const char*>(in + at + 1),
                                  std::min<size_t>(in[at], size - at - 1));
      if (name != wanted) continue;
      *out = in + at + 1;
      *out_size = in[at];
      return SSL_TLSEXT_ERR_OK;
    }
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

bool set_protocol(SSL_CTX* context) {
  SSL_CTX_set_security_level(context, kSecurityLevel);
  SSL_CTX_set_options(context,
                      SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_max_cert_list(context, static_cast<long>(limits::kTlsChainBytesMax));
  return SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1 &&
         SSL_CTX_set_cipher_list(context, kCiphers) == 1 && SSL_CTX_set1_groups_list(context, kGroups) == 1;
}

bool set_certificate(SSL_CTX* context, const Credentials& credentials) {
  if (SSL_CTX_use_certificate(context, credentials.chain.front().get()) != 1) return false;
  for (size_t i = 1; i < credentials.chain.size(); ++i) {
    if (SSL_CTX_add1_chain_cert(context, credentials.chain[i].get()) != 1) return false;
  }
  // Send exactly the chain in the file; don't complete it from the authorities.
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
  return SSL_CTX_use_PrivateKey(context, credentials.key.get()) == 1 &&
         SSL_CTX_check_private_key(context) == 1;
}

bool set_authorities(SSL_CTX* context, const Credentials& credentials) {
  SSL_CTX_set_verify_depth(context, limits::kTlsChainDepthMax);
  for (const Certificate& one : credentials.authorities) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), one.get()) != 1 ||
        SSL_CTX_add_client_CA(context, one.get()) != 1) {
      return false;
    }
  }
  return true;
}

// Clients may resume sessions, which saves a signature on both sides. The ticket keys never leave the
// process. Nodes may not resume: every link needs a valid certificate, so an expired one is useless once its
// last connection has ended.
bool set_resumption(SSL_CTX* context, Role role) {
  if (role == Role::kHttps) {
    SSL_CTX_set_timeout(context, kTicketSeconds);
    return SSL_CTX_set_num_tickets(context, 1) == 1;
  }
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  return SSL_CTX_set_num_tickets(context, 0) == 1;
}

// Of several certificates for one CA, the one that lasts longest counts.
Context::AuthorityEnd first_authority_end(const Credentials& credentials) {
  Context::AuthorityEnd first;
  X509* subject = credentials.chain.front().get();
  for (int depth = 0; depth <= limits::kTlsChainDepthMax; ++depth) {
    X509* issuer = nullptr;
    for (const auto* all : {&credentials.chain, &credentials.authorities}) {
      for (const Certificate& one : *all) {
        if (X509_check_issued(one.get(), subject) == X509_V_OK &&
            (issuer == nullptr || not_after(one.get()) > not_after(issuer)))
          issuer = one.get();
      }
    }
    if (issuer == nullptr || issuer == subject) break;
    if (!first || not_after(issuer) < first->second) first = {common_name(issuer), not_after(issuer)};
    subject = issuer;
  }
  return first;
}

}  // namespace

Context::Context(Role role, ContextHandle handle, const Credentials& credentials)
    : role_(role),
      handle_(std::move(handle)),
      not_after_(tls::not_after(credentials.chain.front().get())),
      authority_end_(first_authority_end(credentials)) {
  for (const Certificate& one : credentials.authorities) authorities_ += to_pem(one.get());
}

Result<std::shared_ptr<const Context>> Context::make(Role role, const Credentials& credentials) {
  ERR_clear_error();
  ContextHandle handle(SSL_CTX_new(TLS_method()));
  SSL_CTX* context = handle.get();
  const bool made = handle && set_protocol(context) && set_certificate(context, credentials) &&
                    set_authorities(context, credentials) && set_resumption(context, role);
  if (!made) return Error::failed("can't be used for TLS: " + take_openssl_error());
  if (role == Role::kHttps) {
    SSL_CTX_set_alpn_select_cb(context, select_protocol, nullptr);
    // Idle connections of clients release their buffers, since there may be thousands.
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  }
  return std::shared_ptr<const Context>(new Context(role, std::move(handle), credentials));
}

SslHandle Context::new_connection() const { return SslHandle(SSL_new(handle_.get())); }

}  // namespace patronus::tls
