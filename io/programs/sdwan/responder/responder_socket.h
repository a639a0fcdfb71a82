// Connects a probe responder to a UDP socket, a timer and DNS lookups. `patronusctl probe-responder` has one
// ResponderSocket, and a site's agent has one for each uplink.
#pragma once

#include <uv.h>

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/base/values/address.h"
#include "io/programs/sdwan/udp.h"
#include "io/programs/uv/loop.h"
#include "io/programs/uv/net/name_look_up.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/probe.h"
#include "io/services/sdwan/probes/responder.h"

namespace patronus::ctl {

[[nodiscard]] inline Instant monotonic_now() { return Instant{static_cast<int64_t>(uv_hrtime())}; }

class ResponderSocket final : private sdwan::ResponderWorld {
 public:
  using Detour = std::function<void(const sdwan::UdpAddress& to, std::string_view datagram)>;
  using OnPeerAnswer = std::function<void(const probe::Head& head, std::string_view datagram)>;

  ResponderSocket(uv_loop_t* loop, std::string site, std::string key, Address where);

  // With a `device`, datagrams come and go only through that interface.
  Result<> open(const std::string& device) { return socket_.open(where_, device); }
  [[nodiscard]] Address bound() const { return socket_.bound(); }

  // Passes each outgoing datagram to `detour` instead of the socket. `detour` may delay or drop it, and sends
  // it with send_directly().
  void send_through(Detour detour) { detour_ = std::move(detour); }
  [[nodiscard]] sdwan::Sent send_directly(const sdwan::UdpAddress& to, std::string_view datagram) {
    return socket_.send(to, datagram);
  }
  // Sets the callback for responses to this site's peer probes. The callback must authenticate them.
  void on_peer_answer(OnPeerAnswer take) { on_peer_answer_ = std::move(take); }

  sdwan::Responder& responder() { return responder_; }
  [[nodiscard]] bool is_looking_up() const;
  // When the last datagram arrived.
  [[nodiscard]] Instant heard() const { return heard_; }

 private:
  Instant now() override { return monotonic_now(); }
  sdwan::Sent send(const sdwan::UdpAddress& to, std::string_view datagram) override;
  void look_up(size_t slot, const Address& name) override { names_[slot]->ask(name); }

  void received(const sdwan::UdpAddress& from, std::string_view datagram);
  void await_deadline();

  Address where_;
  uv::UdpSocket socket_;
  std::array<std::unique_ptr<uv::NameLookUp>, limits::kProbeLookUpsMax> names_;
  uv::Timer deadline_;
  Instant heard_;
  Detour detour_;
  OnPeerAnswer on_peer_answer_;
  sdwan::Responder responder_;
};

}  // namespace patronus::ctl
