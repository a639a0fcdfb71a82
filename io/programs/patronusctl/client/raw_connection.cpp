#include "io/programs/patronusctl/client/raw_connection.h"

#include <openssl/ssl.h>
#include <poll.h>

#include <cerrno>
#include <chrono>

#include "core/base/limits.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {
namespace {

// libcurl may be built without HTTP/2.
CURLcode offer_http2(CURL*, void* context, void*) {
  constexpr std::array<unsigned char, 3> kProtocols{2, 'h', '2'};
  const bool is_set =
      SSL_CTX_set_alpn_protos(static_cast<SSL_CTX*>(context), kProtocols.data(), kProtocols.size()) == 0;
  return is_set ? CURLE_OK : CURLE_OUT_OF_MEMORY;
}

}  // namespace

// libcurl only connects, with TLS for "https".
RawConnection::RawConnection(const Options& options)
    : name_(options.name),
      timeout_ms_(static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(options.timeout).count())) {
  CURL* curl = curl_.get();
  if (curl == nullptr) throw Stop{kError, "libcurl can't be used"};
  const TlsFiles& tls = options.tls;
  curl_easy_setopt(curl, CURLOPT_URL, ((options.has_tls ? "https://" : "http://") + options.address).c_str());
  curl_easy_setopt(curl, CURLOPT_CONNECT_ONLY, 1L);
  curl_easy_setopt(curl, CURLOPT_SSL_ENABLE_ALPN, 0L);
  if (options.speaks_http2) curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, offer_http2);
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(timeout_ms_));
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, why_.data());
  if (!tls.ca.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, tls.ca.c_str());
    curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
  }
  if (!tls.certificate.empty()) curl_easy_setopt(curl, CURLOPT_SSLCERT, tls.certificate.c_str());
  if (!tls.key.empty()) curl_easy_setopt(curl, CURLOPT_SSLKEY, tls.key.c_str());
  check(curl_easy_perform(curl));
  check(curl_easy_getinfo(curl, CURLINFO_ACTIVESOCKET, &socket_));
}

void RawConnection::send(std::string_view bytes) {
  while (!bytes.empty()) {
    size_t sent = 0;
    const CURLcode code = curl_easy_send(curl_.get(), bytes.data(), bytes.size(), &sent);
    code == CURLE_AGAIN ? await(POLLOUT) : check(code);
    bytes.remove_prefix(sent);
  }
}

void RawConnection::receive(std::string& buffer) {
  std::array<char, 16 * limits::kKiB> part{};
  size_t size = 0;
  CURLcode code = CURLE_OK;
  while ((code = curl_easy_recv(curl_.get(), part.data(), part.size(), &size)) == CURLE_AGAIN) await(POLLIN);
  check(code);
  if (size == 0) throw Stop{kError, name_ + " has closed the connection"};
  buffer.append(part.data(), size);
}

void RawConnection::check(CURLcode code) const {
  if (code == CURLE_OK) return;
  throw Stop{kError,
             name_ + " does not answer: " + (why_[0] != '\0' ? why_.data() : curl_easy_strerror(code))};
}

void RawConnection::await(short event) const {
  pollfd wanted{socket_, event, 0};
  const int ready = poll(&wanted, 1, timeout_ms_);
  if (ready == 0 || (ready < 0 && errno != EINTR))
    throw Stop{kError, name_ + " does not answer in time; --timeout gives it longer"};
}

}  // namespace patronus::ctl
