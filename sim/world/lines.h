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

#include "core/state/sdwan/tables.h"
#include "io/node/ports.h"
#include "io/services/sdwan/probes/udp_address.h"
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
  // Every name has an address. line7 and line8 have different ones.
  [[nodiscard]] static NameAnswer resolve(const Address& name);

  // From now on the line stays as it is.
  void set(const std::string& endpoint, const Line& line);

 private:
  class Endpoint;
  struct Drawn {
    Line line;
    Instant until;  // then it is drawn again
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
  std::map<sdwan::UdpAddress, Receive> sockets_;
  std::map<sdwan::UdpAddress, Drawn> lines_;
  std::map<std::pair<sdwan::UdpAddress, std::string>, std::unique_ptr<Endpoint>> endpoints_;  // and site
  // By site. Responders keep their first key, also after the site's key was renewed.
  std::map<std::string, std::string> keys_;
};

}  // namespace patronus::sim
