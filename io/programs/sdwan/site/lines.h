// Keeps a probe responder listening on each line (uplink) of the site, while the lines, the probe key and the
// machine's addresses change. Lines are identified by their configured address.
#pragma once

#include <uv.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/contract/sdwan/site_agent.h"
#include "io/programs/sdwan/responder/responder_socket.h"
#include "io/programs/sdwan/site/directory.h"
#include "io/programs/sdwan/site/placement.h"
#include "io/programs/sdwan/site/resolver.h"
#include "io/programs/sdwan/site/ways.h"

namespace patronus::ctl::agent {

class Lines {
 public:
  Lines(uv_loop_t* loop, Resolver& resolver, ResponderSocket::OnPeerAnswer on_peer_answer)
      : loop_(loop), resolver_(resolver), on_peer_answer_(std::move(on_peer_answer)) {}

  // Opens, moves and closes the sockets. Call it periodically even if the site is unchanged, because the
  // machine's addresses may have changed.
  void follow(const contract::PlannedSite& site);

  // Null unless the line with this endpoint is open.
  [[nodiscard]] ResponderSocket* socket_of(const std::string& address) const;
  [[nodiscard]] std::optional<Way> way_of(const std::string& address) const;
  // Returns when the last datagram arrived over the line, or nullopt if none has.
  [[nodiscard]] std::optional<Instant> heard(const std::string& address) const;
  // Records that a datagram has arrived over the line on another socket, as happens in a tunnel.
  void note_heard(const std::string& address, Instant now);
  [[nodiscard]] std::vector<LineState> states() const;
  // Returns the local address and device of each open line, the most recently heard line first.
  [[nodiscard]] std::vector<Way> ways() const;

 private:
  struct Line {
    std::optional<Placement> placement;
    unsigned device_number = 0;  // the interface index, which changes if a link such as ppp0 is recreated
    std::unique_ptr<ResponderSocket> socket;
    LineState state;
    Instant heard_inside;

    [[nodiscard]] Instant heard() const {
      return std::max(heard_inside, socket ? socket->heard() : Instant{});
    }
  };

  void open(const std::string& site, const std::string& address, Line& line);
  static void set_state(Line& line, LineState state);

  uv_loop_t* loop_;
  Resolver& resolver_;
  ResponderSocket::OnPeerAnswer on_peer_answer_;
  std::string key_;  // in base64url
  std::map<std::string, Line> lines_;
};

}  // namespace patronus::ctl::agent
