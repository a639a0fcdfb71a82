// The internet lines of simulated sites. They carry datagrams between nodes and sites. At each endpoint of a
// site the production code's responder answers. Lines are slow, lossy or dead. They change while other things
// go wrong too, and trials set them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/tables/tables.h"
#include "io/driver/ports.h"
#include "io/sdwan/udp_address.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/sim_crypto.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class Lines {
 public:
  // What happens to each datagram on it, in both directions.
  struct Line {
    Duration delay{};
    Duration jitter{};  // it takes longer by at most this
    uint32_t loss = 0;  // of 1,000 datagrams
    bool is_dead = false;
  };
  using Receive = std::function<void(const std::string& datagram)>;
  using OnArrival = std::function<void(HostId node, std::string_view datagram)>;

  // `tables` returns the tables according to the committed log.
  Lines(const Profile& profile, Events& events, Tape& tape, std::function<const Tables&()> tables);
  ~Lines();
  Lines(const Lines&) = delete;
  Lines& operator=(const Lines&) = delete;

  // A node's socket. Each has a different address, so that no process receives datagrams for an earlier one.
  [[nodiscard]] sdwan::UdpAddress open(HostId node, Receive receive);
  void close(const sdwan::UdpAddress& socket) { sockets_.erase(socket); }
  [[nodiscard]] sdwan::Sent send(const sdwan::UdpAddress& from, const sdwan::UdpAddress& to,
                                 std::string_view datagram);
  // Every name has an address, except those that begin with "nowhere". line7 and line8 have different ones.
  [[nodiscard]] static NameAnswer resolve(const Address& name);

  // The line of an endpoint with this address; a dead one if there is no such address.
  [[nodiscard]] Line line(const std::string& endpoint);
  // From now on the line stays as it is.
  void set(const std::string& endpoint, const Line& line);
  // A site's responders begin with the key of the site's key_generation. If that is renewed, they keep it
  // until they get this one.
  void install_key(const std::string& site, const std::string& key);
  // Nothing arrives anywhere.
  void cut_all(bool are_cut) { are_cut_ = are_cut; }
  // Receives everything that arrives at a node.
  void set_on_arrival(OnArrival on_arrival) { on_arrival_ = std::move(on_arrival); }

 private:
  class Endpoint;
  struct Drawn {
    Line line;
    Instant until;  // then it is drawn again
  };
  struct Socket {
    HostId node = 0;
    Receive receive;
  };

  [[nodiscard]] static std::optional<sdwan::UdpAddress> address_of(const std::string& endpoint);
  const Line& line_at(const sdwan::UdpAddress& where);
  void arrive(const sdwan::UdpAddress& from, const sdwan::UdpAddress& to, const std::string& datagram);
  // The site's responder at this address; null if the site has no such endpoint.
  Endpoint* endpoint_at(const sdwan::UdpAddress& where, const std::string& site);

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  std::function<const Tables&()> tables_;
  SimCrypto crypto_;
  uint16_t ports_ = 0;
  std::map<sdwan::UdpAddress, Socket> sockets_;
  std::map<sdwan::UdpAddress, Drawn> lines_;
  std::map<std::pair<sdwan::UdpAddress, std::string>, std::unique_ptr<Endpoint>> endpoints_;  // and site
  std::map<std::string, std::string> keys_;                                                   // by site
  bool are_cut_ = false;
  OnArrival on_arrival_;
};

}  // namespace patronus::sim
