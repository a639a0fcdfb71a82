#include "io/programs/patronusctl/client/raw_connection.h"

#include <openssl/ssl.h>

#include <array>
#include <chrono>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {
namespace {

// Offers HTTP/2 by ALPN directly, because libcurl may be built without HTTP/2.
bool offer_http2(SSL_CTX* context) {
  constexpr std::array<unsigned char, 3> kProtocols{2, 'h', '2'};
  return SSL_CTX_set_alpn_protos(context, kProtocols.data(), kProtocols.size()) == 0;
}

}  // namespace

RawConnection::RawConnection(const Options& options)
    : name_(options.name),
      stream_({.url = (options.has_tls ? "https://" : "http://") + options.address,
               .tls = {.authorities_file = options.tls.ca,
                       .trusts_system = options.tls.ca.empty(),
                       .certificate_file = options.tls.certificate,
                       .key_file = options.tls.key,
                       .set_up = options.speaks_http2 ? offer_http2 : nullptr},
               .connect_timeout = std::chrono::ceil<std::chrono::milliseconds>(options.timeout)}) {
  check(stream_.connect());
}

void RawConnection::check(curl::Failure failure) const {
  if (failure == curl::Failure::kNoLibrary) throw Stop{kError, "libcurl is unavailable"};
  if (failure == curl::Failure::kBroken) throw Stop{kError, name_ + " closed the connection"};
  if (failure == curl::Failure::kTimedOut)
    throw Stop{kError, name_ + " did not respond in time; use --timeout to wait longer"};
  if (failure != curl::Failure::kNone) throw Stop{kError, name_ + " is unreachable: " + stream_.error()};
}

}  // namespace patronus::ctl
