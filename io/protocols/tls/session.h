// A TLS connection without a socket: it turns received ciphertext into plaintext, and plaintext into
// ciphertext to send.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/types.h"
#include "io/protocols/tls/context.h"
#include "io/protocols/tls/revocation.h"

namespace patronus::tls {

enum class Side : uint8_t {
  kDialler,
  kAcceptor,
  // With a context for HTTPS. It speaks HTTP/2, and the client may show any certificate whose key it has.
  kGrpcAcceptor,
};

class Session {
 public:
  // The dialling side has bytes to send at once. The session keeps its context even if the listener gets a
  // new one. If the other end needs a certificate, it is refused if `revoked` lists it.
  Session(const Context& context, Side side, std::shared_ptr<const RevocationLists> revoked = nullptr);
  // Not copyable, since OpenSSL keeps a pointer to the session.
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // The other end's certificates count as valid if they are at this time, in Unix seconds. Call it before
  // receive().
  void set_cluster_time(std::optional<int64_t> seconds) { cluster_time_ = seconds; }

  // Uses these lists from now on. The connection fails if they contain a certificate of the other end's
  // chain.
  void refuse_revoked(std::shared_ptr<const RevocationLists> revoked);

  // Processes received ciphertext in chunks of any size. take_plaintext() then returns all complete records.
  // Bytes after a failure or after the other end's close_notify are ignored.
  void receive(std::string_view ciphertext);
  [[nodiscard]] std::string take_plaintext();

  // Encrypts for take_output(). Call it only after the handshake.
  void send(std::string_view plaintext);
  // Sends close_notify; nothing can be sent after it.
  void close();
  // The ciphertext to send, in order.
  [[nodiscard]] std::string take_output();
  // Give back the strings of take_plaintext() and take_output() once they were used. Sessions between nodes
  // then need no new memory. Those of clients don't keep it, since there may be thousands.
  void reuse_plaintext(std::string&& used) { reuse(std::move(used), plaintext_); }
  void reuse_output(std::string&& used) { reuse(std::move(used), output_); }

  // The handshake succeeded and nothing has failed since.
  bool established() const { return established_ && failure_.empty(); }
  // The other end has sent close_notify.
  bool input_closed() const { return input_closed_; }
  // Why the connection must be closed; empty if it works. Begins with a verb: "shows no certificate".
  // take_output() may still contain an alert for the other end.
  const std::string& failure() const { return failure_; }
  // The node id in the other end's certificate; empty if no certificate was required.
  const std::optional<NodeId>& peer_node() const { return peer_node_; }
  // key_name() of that certificate, or of a gRPC client's.
  const std::string& peer_key() const { return peer_key_; }
  // The common name in a gRPC client's certificate. It is a claim: nobody is known to have signed it.
  [[nodiscard]] std::string client_name() const;

 private:
  struct Access;  // for OpenSSL's callbacks

  void reuse(std::string&& used, std::string& next) const;
  void shake_hands();
  void read_all();
  void fail();

  SslHandle ssl_;
  bool keeps_memory_;
  std::shared_ptr<const RevocationLists> revoked_;
  bool established_ = false;
  std::optional<int64_t> cluster_time_;
  bool input_closed_ = false;
  bool output_closed_ = false;
  std::string failure_;
  std::string refusal_;  // why a certificate was refused
  std::optional<NodeId> peer_node_;
  std::string peer_key_;
  std::string_view input_;  // set only inside receive()
  std::string plaintext_;
  std::string output_;
};

}  // namespace patronus::tls
