#include "io/protocols/tls/session.h"

#include <openssl/err.h>
#include <openssl/sslerr.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "core/base/assert.h"
#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/protocols/tls/certificate.h"

namespace patronus::tls {
namespace {

constexpr size_t kRecordBytes = size_t{16} * 1024;  // most plaintext in a record (RFC 8446 section 5.1)

// These explain why a connection failed. Each text begins with a verb; its subject is the other end.

// OpenSSL reports the other end's alerts (RFC 8446 section 6) as reasons with the offset
// SSL_AD_REASON_OFFSET.
std::string explain_alert(int alert) {
  switch (alert) {
    case SSL_AD_CERTIFICATE_EXPIRED:
      return "rejected this node's certificate: expired according to the remote clock";
    case SSL_AD_UNKNOWN_CA:
      return "rejected this node's certificate: signed by an unknown CA";
    case SSL_AD_CERTIFICATE_REQUIRED:
      return "requires a certificate, but this node did not present one";
    case SSL_AD_CERTIFICATE_REVOKED:
      return "rejected this node's certificate as revoked; issue a new one with patronusctl tls renew --dir "
             "DIR --node ID";
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_UNKNOWN:
      return "rejected this node's certificate";
    case SSL_AD_PROTOCOL_VERSION:
      return "has no TLS version in common with this node, which supports 1.2 and 1.3";
    case SSL_AD_HANDSHAKE_FAILURE:
      return "found no acceptable cipher or certificate";
    default:
      return std::string("closed the connection with a TLS alert: ") + SSL_alert_desc_string_long(alert);
  }
}

// Limits text from a certificate, so that an unknown node can't fill the log.
std::string clipped(const std::string& name) {
  constexpr size_t kShown = 120;
  return name.size() <= kShown ? name : name.substr(0, kShown) + "...";
}

// `error` is OpenSSL's error code; 0 if there is none.
std::string explain_error(unsigned long error) {
  if (error == 0) return "aborted the TLS connection";
  const int reason = ERR_GET_REASON(error);
  if (ERR_GET_LIB(error) != ERR_LIB_SSL) {
    const char* text = ERR_reason_error_string(error);
    return std::string("sent data that is not valid TLS: ") + (text == nullptr ? "unreadable" : text);
  }
  if (reason > SSL_AD_REASON_OFFSET) return explain_alert(reason - SSL_AD_REASON_OFFSET);
  switch (reason) {
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
      return "sent a plain HTTP request to a TLS port; use https://";
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_NO_PROTOCOLS_AVAILABLE:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
    case SSL_R_RECORD_LENGTH_MISMATCH:
      return "sent data that is not valid TLS";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
    case SSL_R_INAPPROPRIATE_FALLBACK:
      return "only supports TLS versions older than 1.2";
    case SSL_R_NO_SHARED_CIPHER:
    case SSL_R_NO_SUITABLE_KEY_SHARE:
    case SSL_R_NO_SHARED_GROUPS:
    case SSL_R_NO_SHARED_SIGNATURE_ALGORITHMS:
      return "offered no cipher or group that this node supports";
    case SSL_R_NO_APPLICATION_PROTOCOL:
      return "did not offer HTTP/1.1 (ALPN)";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "did not present a certificate";
    case SSL_R_EXCESSIVE_MESSAGE_SIZE:
      return "sent an oversized handshake message";
    default: {
      const char* text = ERR_reason_error_string(error);
      return std::string("violated the TLS protocol: ") + (text == nullptr ? "unknown" : text);
    }
  }
}

// For a certificate that failed verification; `verify_error` is X509_STORE_CTX's error code.
std::string explain_refusal(int verify_error, const X509* certificate) {
  if (certificate == nullptr) return "did not present a certificate";
  const CertificateInfo info = describe(certificate);
  const std::string whose = " (" + clipped(info.subject) + ")";
  switch (verify_error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return "presented a certificate that expired on " + rfc3339_seconds(info.not_after) + whose;
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "presented a certificate that is not valid before " + rfc3339_seconds(info.not_before) + whose +
             "; check the system clocks";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return "presented a certificate from an unknown CA" + whose + ", issued by " + clipped(info.issuer);
    case X509_V_ERR_INVALID_PURPOSE:
      return "presented a certificate that is not valid for node authentication" + whose;
    case X509_V_ERR_CERT_REJECTED:
      return "presented a certificate without a node ID" + whose;
    default:
      return std::string("presented an invalid certificate: ") + X509_verify_cert_error_string(verify_error) +
             whose;
  }
}

// For a revoked certificate; `at` is the time of revocation in Unix seconds.
std::string explain_revocation(const X509* certificate, int64_t at) {
  const CertificateInfo info = describe(certificate);
  const std::string whose = info.node.empty() ? "a certificate (" + clipped(info.subject) + ")"
                                              : "a certificate for " + owner_of(info.node);
  return "presented " + whose + " that was revoked on " + rfc3339_seconds(at) + " (serial " +
         clipped(info.serial) + ")";
}

}  // namespace

// A BIO that reads directly from receive()'s input and writes to output_. OpenSSL's memory BIO would copy the
// data and keep its largest buffer.
struct Session::Access {
  static int read(BIO* bio, char* into, int size) {
    auto* self = static_cast<Session*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    const size_t n = std::min(self->input_.size(), static_cast<size_t>(std::max(size, 0)));
    if (n == 0) {
      BIO_set_retry_read(bio);
      return -1;
    }
    std::memcpy(into, self->input_.data(), n);
    self->input_.remove_prefix(n);
    return static_cast<int>(n);
  }

  static int write(BIO* bio, const char* from, int size) {
    BIO_clear_retry_flags(bio);
    if (size <= 0) return 0;
    static_cast<Session*>(BIO_get_data(bio))->output_.append(from, static_cast<size_t>(size));
    return size;
  }

  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

  static const BIO_METHOD* method() {
    static BIO_METHOD* const kMethod = [] {
      BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "session");
      PATRONUS_ASSERT(made != nullptr, "there is memory for a table of functions");
      BIO_meth_set_read(made, read);
      BIO_meth_set_write(made, write);
      BIO_meth_set_ctrl(made, control);
      return made;
    }();
    return kMethod;
  }

  // Called for each certificate in the chain, from the authority to the other end's own certificate.
  static int verify(int accepted, X509_STORE_CTX* store) {
    const auto* ssl =
        static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
    auto* self = static_cast<Session*>(SSL_get_app_data(ssl));
    const X509* certificate = X509_STORE_CTX_get_current_cert(store);
    // The authority has signed it already, so this machine's clock is behind. One wrong clock must not cut a
    // node off. Only a certificate for the time after this node's own is really early.
    const int error = X509_STORE_CTX_get_error(store);
    const bool is_clock_behind = error == X509_V_ERR_CERT_NOT_YET_VALID &&
                                 not_before(certificate) < not_after(SSL_get_certificate(ssl));
    const bool is_clock_ahead = error == X509_V_ERR_CERT_HAS_EXPIRED && self->cluster_time_ &&
                                *self->cluster_time_ < not_after(certificate);
    if (is_clock_behind || is_clock_ahead) {
      X509_STORE_CTX_set_error(store, X509_V_OK);
      accepted = 1;
    }
    if (accepted == 1 && X509_STORE_CTX_get_error_depth(store) == 0) {
      self->peer_node_ = node_of(certificate);
      self->peer_key_ = key_name(certificate);
      if (!self->peer_node_) {
        X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
        accepted = 0;
      }
    }
    const std::optional<int64_t> revoked_at =
        accepted == 1 && self->revoked_ ? self->revoked_->revoked_at(certificate) : std::nullopt;
    if (revoked_at) {
      X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REVOKED);
      self->refusal_ = explain_revocation(certificate, *revoked_at);
      return 0;
    }
    if (accepted != 1) self->refusal_ = explain_refusal(X509_STORE_CTX_get_error(store), certificate);
    return accepted;
  }
};

Session::Session(const Context& context, Side side, std::shared_ptr<const RevocationLists> revoked)
    : ssl_(context.new_connection()),
      keeps_memory_(context.role() == Role::kPeer),
      revoked_(std::move(revoked)) {
  BIO* bio = ssl_ ? BIO_new(Access::method()) : nullptr;
  if (bio == nullptr) {
    failure_ = "can't be served: out of memory for TLS";
    return;
  }
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), this);
  if (context.role() == Role::kPeer) {
    SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, Access::verify);
  }
  if (side == Side::kGrpcAcceptor) {
    SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 1; });
    // A session of HTTPS, which has asked for no certificate, must not be resumed here.
    constexpr std::array<unsigned char, 4> kPurpose{'g', 'r', 'p', 'c'};
    SSL_set_session_id_context(ssl_.get(), kPurpose.data(), kPurpose.size());
  }
  if (side != Side::kDialler) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
    shake_hands();
  }
}

void Session::refuse_revoked(std::shared_ptr<const RevocationLists> revoked) {
  revoked_ = std::move(revoked);
  if (!revoked_ || !established() || !peer_node_) return;
  const STACK_OF(X509)* chain = SSL_get0_verified_chain(ssl_.get());
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const X509* certificate = sk_X509_value(chain, i);
    const std::optional<int64_t> at = revoked_->revoked_at(certificate);
    if (!at) continue;
    failure_ = explain_revocation(certificate, *at);
    return;
  }
}

void Session::receive(std::string_view ciphertext) {
  if (!failure_.empty() || input_closed_) return;
  input_ = ciphertext;
  if (!established_) shake_hands();
  if (established()) read_all();
  input_ = {};
}

void Session::shake_hands() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) {
    established_ = true;
    if (const X509* shown = SSL_get0_peer_certificate(ssl_.get()); shown != nullptr && !peer_node_)
      peer_key_ = key_name(shown);
    // The list may have been replaced during the handshake.
    refuse_revoked(revoked_);
  } else if (SSL_get_error(ssl_.get(), result) != SSL_ERROR_WANT_READ) {
    fail();
  }
}

void Session::read_all() {
  char piece[kRecordBytes];  // not filled with zeros, which would take longer than most reads
  while (true) {
    ERR_clear_error();
    size_t n = 0;
    const int result = SSL_read_ex(ssl_.get(), piece, sizeof piece, &n);
    if (result == 1) {
      plaintext_.append(piece, n);
      // Most pieces of ciphertext are one record, so this saves the call that would find nothing.
      if (input_.empty() && SSL_has_pending(ssl_.get()) == 0) return;
      continue;
    }
    const int error = SSL_get_error(ssl_.get(), result);
    if (error == SSL_ERROR_WANT_READ) return;
    if (error == SSL_ERROR_ZERO_RETURN) {
      input_closed_ = true;
    } else {
      fail();
    }
    return;
  }
}

void Session::send(std::string_view plaintext) {
  PATRONUS_ASSERT(established_, "plaintext is sent after the handshake");
  if (plaintext.empty() || !failure_.empty() || output_closed_) return;
  ERR_clear_error();
  size_t written = 0;
  // The output accepts everything, so there are no partial writes.
  if (SSL_write_ex(ssl_.get(), plaintext.data(), plaintext.size(), &written) != 1) fail();
}

void Session::close() {
  // OpenSSL forbids SSL_shutdown after a failure.
  if (!established() || output_closed_) return;
  output_closed_ = true;
  ERR_clear_error();
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

void Session::fail() {
  failure_ = refusal_.empty() ? explain_error(ERR_peek_error()) : refusal_;
  ERR_clear_error();
}

std::string Session::client_name() const {
  const X509* shown = SSL_get0_peer_certificate(ssl_.get());
  return shown == nullptr ? std::string() : common_name(shown);
}

std::string Session::take_plaintext() { return std::exchange(plaintext_, {}); }
std::string Session::take_output() { return std::exchange(output_, {}); }

void Session::reuse(std::string&& used, std::string& next) const {
  if (!keeps_memory_ || !next.empty() || used.capacity() > limits::kPeerBufferKept) return;
  used.clear();
  next = std::move(used);
}

}  // namespace patronus::tls
