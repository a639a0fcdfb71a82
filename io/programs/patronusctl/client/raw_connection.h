// A connection to a server that doesn't speak HTTP/1.1, with or without TLS. Every call throws Stop if it
// fails.
#pragma once

#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/protocols/curl/client.h"

namespace patronus::ctl {

// Paths of PEM files. Each may be empty.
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

  void send(std::string_view bytes) { check(stream_.send(bytes)); }
  // Appends at least one byte.
  void receive(std::string& buffer) { check(stream_.receive(buffer)); }

 private:
  void check(curl::Failure failure) const;

  std::string name_;
  curl::Stream stream_;
};

}  // namespace patronus::ctl
