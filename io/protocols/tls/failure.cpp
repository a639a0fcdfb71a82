#include "io/protocols/tls/failure.h"

#include <openssl/err.h>
#include <openssl/sslerr.h>

#include "io/base/time_text.h"
#include "io/protocols/tls/certificate.h"

namespace patronus::tls {
namespace {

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

}  // namespace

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

std::string explain_revocation(const X509* certificate, int64_t at) {
  const CertificateInfo info = describe(certificate);
  const std::string whose = info.node.empty() ? "a certificate (" + clipped(info.subject) + ")"
                                              : "a certificate for " + owner_of(info.node);
  return "presented " + whose + " that was revoked on " + rfc3339_seconds(at) + " (serial " +
         clipped(info.serial) + ")";
}

}  // namespace patronus::tls
