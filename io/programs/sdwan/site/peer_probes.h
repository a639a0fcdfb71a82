// Sends probes to a site's peers, answers their inside probes, and authenticates responses. An outside probe
// goes between the addresses of two uplinks. An inside probe takes the same route or tunnel as the traffic.
#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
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

// kInsideSecond probes the peer's second inside address, which a pair has if it routes both IPv4 and IPv6.
enum class ProbeMode : uint8_t { kOutside, kInside, kInsideSecond };

class PeerProbes {
 public:
  struct Target {
    const contract::PlannedPair& pair;
    const contract::PlannedPath& path;
    const std::string& key;
    uint64_t token = 0;
  };
  // `take` receives the responses to inside probes, and must authenticate them with mode_of_answer().
  PeerProbes(uv_loop_t* loop, const contract::PlanCopy& plan, Lines& lines, Carriers& carriers,
             ResponderSocket::OnPeerAnswer take);

  // Opens the socket for inside probes if the agent sets kernel routes and it isn't open yet. Returns an
  // error message, or an empty string.
  [[nodiscard]] std::string open();
  [[nodiscard]] bool answers_inside() const { return is_open_; }

  // Returns the number of the peer's addresses that can be probed inside: 0, 1 or 2.
  [[nodiscard]] size_t inside_targets(const contract::PlannedPair& pair) const;
  void send(const Target& target, ProbeMode mode, Instant now);
  // Returns the mode of the probe that the datagram answers, or nullopt unless this process sent that probe
  // with this key.
  [[nodiscard]] std::optional<ProbeMode> mode_of_answer(const probe::Head& head, std::string_view datagram,
                                                        const std::string& key);

 private:
  void send_outside(const contract::PlannedPath& path, std::string_view datagram);
  // Sends with the firewall mark that selects the probe table of these two uplinks.
  void send_routed(const Network& peer, size_t line, size_t peer_line, std::string_view datagram);
  void received(const Network& from, unsigned device, std::string_view datagram);

  const contract::PlanCopy& plan_;
  Lines& lines_;
  Carriers& carriers_;
  ResponderSocket::OnPeerAnswer take_;
  InsideSocket inside_;
  bool is_open_ = false;
  auth::HmacSha256 hmac_;
  probe::Nonce nonce_{};  // all probes of this process share its random part
};

}  // namespace patronus::ctl::agent
