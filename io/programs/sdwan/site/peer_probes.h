// Sends a site's probes to its peers, outside or inside, answers those that arrive inside, and checks
// answers.
#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/network.h"
#include "core/base/time.h"
#include "io/contract/sdwan/plan_copy.h"
#include "io/programs/sdwan/site/carriers.h"
#include "io/programs/sdwan/site/inside_socket.h"
#include "io/programs/sdwan/site/lines.h"
#include "io/protocols/auth/hmac.h"
#include "io/services/sdwan/probes/probe.h"

namespace patronus::ctl::agent {

// kOutside is between the lines' endpoints. A pair with both families has a second address inside.
enum class ProbeWay : uint8_t { kOutside, kInside, kInsideSecond };

class PeerProbes {
 public:
  struct Target {
    const contract::PlannedPair& pair;
    const contract::PlannedPath& path;
    const std::string& key;
    uint64_t token = 0;
  };
  // `take` gets the answers that arrive inside, unchecked.
  PeerProbes(uv_loop_t* loop, const contract::PlanCopy& plan, Lines& lines, Carriers& carriers,
             ResponderSocket::OnPeerAnswer take);

  // Opens the socket for probes inside, if the agent routes and it isn't open. Returns the error.
  [[nodiscard]] std::string open();
  [[nodiscard]] bool answers_inside() const { return is_open_; }

  // How many ways inside the pair has.
  [[nodiscard]] size_t ways_inside(const contract::PlannedPair& pair) const;
  void send(const Target& target, ProbeWay way, Instant now);
  // nullopt unless it answers a probe that this process has made with this key.
  [[nodiscard]] std::optional<ProbeWay> way_of_answer(const probe::Head& head, std::string_view datagram,
                                                      const std::string& key);

 private:
  void send_outside(const contract::PlannedPath& path, std::string_view datagram);
  // The routes of the marked table, or none.
  void send_routed(const Network& peer, size_t line, size_t peer_line, std::string_view datagram);
  void received(const Network& from, unsigned device, std::string_view datagram);

  const contract::PlanCopy& plan_;
  Lines& lines_;
  Carriers& carriers_;
  ResponderSocket::OnPeerAnswer take_;
  InsideSocket inside_;
  bool is_open_ = false;
  auth::HmacSha256 hmac_;
  probe::Nonce nonce_{};  // its random part is that of all probes of this process
};

}  // namespace patronus::ctl::agent
