#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "bench/load/options.h"
#include "bench/load/value.h"

namespace patronus::bench {

struct Operation {
  Kind kind = Kind::kWrite;
  std::size_t key = 0;
  std::uint64_t write = 0;  // the number of the write, which is part of the stored value
  // The reader needs the value, not only its size. Decoding costs time.
  bool want_value = false;
};

// The result of a request. `value` is what a read returned, if it was wanted; valid until the next call of
// consume().
struct Reply {
  bool ok = false;
  std::string error;  // such as "http 503", "grpc 14" or "miss"; empty if ok
  std::string_view value;
};

enum class Progress : std::uint8_t {
  kMore,         // the reply is not complete yet
  kDone,         // the reply is complete, and the connection can be used again
  kDoneAndClose  // the reply is complete, and the connection has ended
};

// The client side of a wire protocol without a socket: bytes in, bytes out, one request at a time.
class Protocol {
 public:
  Protocol() = default;
  Protocol(const Protocol&) = delete;
  Protocol& operator=(const Protocol&) = delete;
  virtual ~Protocol() = default;

  // Called for a new connection. Appends what must be sent before the first request.
  virtual void connected(std::string& out) = 0;
  virtual void request(const Operation& operation, std::string& out) = 0;
  // Takes received bytes. May append bytes to be sent at once, such as HTTP/2 acknowledgements.
  virtual Progress consume(std::string_view bytes, std::string& out, Reply& reply) = 0;
};

// Returns null and sets `error` for a protocol that it does not know.
std::unique_ptr<Protocol> make_protocol(const Options& options, const Target& target, const Values& values,
                                        std::string& error);

std::unique_ptr<Protocol> make_patronus(const Options& options, const Target& target, const Values& values);
std::unique_ptr<Protocol> make_etcd_json(const Options& options, const Target& target, const Values& values);
std::unique_ptr<Protocol> make_redis(const Values& values, bool waits_for_replica);
// Without `syncs`, and with `direct`, reads may return an old value.
std::unique_ptr<Protocol> make_zookeeper(const Values& values, bool syncs);
std::unique_ptr<Protocol> make_nats(const Values& values, bool direct);
std::unique_ptr<Protocol> make_etcd_grpc(const Options& options, const Target& target, const Values& values);

}  // namespace patronus::bench
