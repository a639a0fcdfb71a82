// A site's end of the probes. It answers probes made with the site's key. It forwards probes for other sites
// and measures how long their answers take. It has no socket and no clock; its owner implements
// ResponderWorld.
#pragma once

#include <cstdint>
#include <cstring>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "core/base/time.h"
#include "io/base/values/address.h"
#include "io/protocols/auth/hmac.h"
#include "io/services/sdwan/probes/names.h"
#include "io/services/sdwan/probes/probe.h"
#include "io/services/sdwan/probes/udp_address.h"

namespace patronus::sdwan {

class ResponderWorld {
 public:
  virtual ~ResponderWorld() = default;
  virtual Instant now() = 0;
  [[nodiscard]] virtual Sent send(const UdpAddress& to, std::string_view datagram) = 0;
  // Answered by Responder::looked_up() with the same slot.
  virtual void look_up(size_t slot, const Address& name) = 0;
};

struct ResponderOptions {
  std::string site;
  std::string key;  // probe::kKeyBytes
  bool v4 = true;   // whether IPv4 and IPv6 addresses can be reached
  bool v6 = true;
};

struct ResponderCounts {
  uint64_t probes = 0;    // answered
  uint64_t forwards = 0;  // forwarded to other sites
  uint64_t answered = 0;  // forwarded probes that were answered in time
  uint64_t timed_out = 0;
  uint64_t refused = 0;   // not forwarded: too many pending, or no such address
  uint64_t forged = 0;    // made with a wrong key, or no probes at all
  uint64_t replayed = 0;  // received before
  uint64_t malformed = 0;
  uint64_t stray = 0;  // answers that match no pending probe
  uint64_t unsent = 0;

  friend bool operator==(const ResponderCounts&, const ResponderCounts&) = default;
};

class Responder {
 public:
  Responder(ResponderOptions options, ResponderWorld& world);
  ~Responder();
  Responder(const Responder&) = delete;
  Responder& operator=(const Responder&) = delete;

  void received(const UdpAddress& from, std::string_view datagram);
  void looked_up(size_t slot, const NameAnswer& answer);
  // Ends forwarded probes whose timeout has expired.
  void wake();
  // When wake() must be called.
  Instant deadline() const { return order_.empty() ? Instant::never() : order_.front().first; }

  // Another site's address, in a family that this responder can reach.
  [[nodiscard]] Names::Found find(const std::string& address) { return names_.find(address, world_.now()); }

  const ResponderCounts& counts() const { return counts_; }
  // Forwarded probes without an answer or a timeout yet.
  size_t waiting() const { return unanswered_; }

 private:
  struct Forward {
    UdpAddress back;   // where the path probe came from
    probe::Head head;  // of the path probe
    std::string address;
    std::string probe;  // waits for the look-up of its address; empty once it is sent
    Instant began;
    Instant sent;
    size_t answers = 0;  // number of answers received
  };
  using Forwards = std::map<probe::Nonce, Forward>;  // by the inner probe's nonce

  void on_peer_probe(const UdpAddress& from, const probe::Head& head, std::string_view datagram);
  void on_path_probe(const UdpAddress& from, const probe::Head& head, std::string_view datagram);
  void on_answer(const probe::Head& head, std::string_view datagram);
  // Forwards the probe if its address is known.
  void send_on(Forwards::iterator at);
  // Ends a forwarded probe and reports that there was no answer.
  void give_up(Forwards::iterator at, probe::PathOutcome outcome);
  void answer_path(const UdpAddress& to, const probe::Head& head, const probe::PathAnswer& answer);
  void send(const UdpAddress& to, std::string_view datagram);
  bool is_replayed(const probe::Nonce& nonce);

  struct HashNonce {
    // Nonces are random, and only authentic probes get here, so nobody can force collisions.
    size_t operator()(const probe::Nonce& nonce) const {
      size_t hash = 0;
      static_assert(sizeof(hash) <= probe::kNonceBytes);
      std::memcpy(&hash, nonce.data(), sizeof(hash));
      return hash;
    }
  };

  ResponderOptions options_;
  ResponderWorld& world_;
  auth::HmacSha256 hmac_;
  Names names_;
  Forwards forwards_;  // each is kept for kForwardTimeout, even if it was answered
  size_t unanswered_ = 0;
  std::deque<std::pair<Instant, probe::Nonce>> order_;  // by the time of their timeout
  std::unordered_set<probe::Nonce, HashNonce> seen_;    // of recent probes
  std::deque<probe::Nonce> seen_order_;
  ResponderCounts counts_;
};

}  // namespace patronus::sdwan
