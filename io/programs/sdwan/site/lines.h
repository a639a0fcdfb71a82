// Keeps a responder open on each line of the site, while lines, keys and the machine's addresses change.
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

  // Call it also when nothing has changed in the cluster, since the machine may have.
  void follow(const contract::PlannedSite& site);

  // Null unless the line with this endpoint is open.
  [[nodiscard]] ResponderSocket* socket_of(const std::string& address) const;
  [[nodiscard]] std::optional<Way> way_of(const std::string& address) const;
  // When something has last arrived over the line; nullopt: never.
  [[nodiscard]] std::optional<Instant> heard(const std::string& address) const;
  // For what arrives through a tunnel.
  void note_heard(const std::string& address, Instant now);
  [[nodiscard]] std::vector<LineState> states() const;
  // Of the open lines, beginning with the one on which something has arrived last.
  [[nodiscard]] std::vector<Way> ways() const;

 private:
  struct Line {
    std::optional<Placement> placement;
    unsigned device_number = 0;  // another one after a link such as ppp0 was made again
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
