// A connection to a server that doesn't speak HTTP/1.1, with or without TLS. Every call throws Stop if it
// fails.
#pragma once

#include <curl/curl.h>

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace patronus::ctl {

// Each may be empty.
struct TlsFiles {
  std::string ca;
  std::string certificate;
  std::string key;
};

class RawConnection {
 public:
  struct Options {
    std::string name;     // for messages
    std::string address;  // host:port
    bool has_tls = false;
    TlsFiles tls;
    Duration timeout{};  // how long the server may be silent
    bool speaks_http2 = false;
  };

  explicit RawConnection(const Options& options);

  void send(std::string_view bytes);
  // Appends at least one byte.
  void receive(std::string& buffer);

 private:
  void check(CURLcode code) const;
  void await(short event) const;

  std::string name_;
  int timeout_ms_;
  std::array<char, CURL_ERROR_SIZE> why_{};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl_{curl_easy_init(), curl_easy_cleanup};
  curl_socket_t socket_ = CURL_SOCKET_BAD;
};

}  // namespace patronus::ctl
