// The SD-WAN engine of a simulated node. Like uv::Prober in production, it connects the engine to sockets, a
// timer, the resolver and the driver.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "io/programs/driver/driver.h"
#include "io/services/sdwan/probes/engine.h"
#include "sim/world/events.h"
#include "sim/world/lines.h"
#include "sim/world/sim_crypto.h"

namespace patronus::sim {

class Prober final : private sdwan::World {
 public:
  // What the machine does for its process.
  struct Machine {
    HostId id = 0;
    std::function<Now()> clock;
    // The simulated time at which the clock shows this.
    std::function<Instant(Instant shown)> when_clock_shows;
    // Calls this at once, or when the process is no longer frozen; never if it has ended.
    std::function<void(std::function<void()>)> run;
  };
  // `seed` must be another one for each process. The driver must outlive this object.
  // Unless `measures` is set, the engine runs as if there were no sites.
  Prober(Machine machine, Duration interval, bool measures, uint64_t seed, Lines& lines, Events& events,
         Driver& driver);
  ~Prober() override { lines_.close(socket_); }
  Prober(const Prober&) = delete;
  Prober& operator=(const Prober&) = delete;

  // Call this after the driver has started.
  void start() { engine_.start(); }
  // True if the driver has new work since the last call and must be flushed.
  [[nodiscard]] bool take_work() { return std::exchange(has_work_, false); }

 private:
  // The cluster's time, as in production.
  Now now() override {
    const Now now = machine_.clock();
    return {now.mono, WallTime{driver_.node().cluster_stamp(now).wall_ms}};
  }
  sdwan::Sent send(const sdwan::UdpAddress& to, std::string_view datagram) override {
    return lines_.send(socket_, to, datagram);
  }
  void look_up(size_t slot, const Address& name) override;
  void wake_at(Instant at) override;
  const Tables& tables() const override;
  bool may_propose() const override { return driver_.node().knows_as_leader(); }
  void propose(VerdictsOp&& verdicts) override;
  void turned(const std::string& remark) override;

  Machine machine_;
  bool measures_;
  Lines& lines_;
  Events& events_;
  Driver& driver_;
  SimCrypto crypto_;
  sdwan::UdpAddress socket_;
  uint64_t timer_ = 0;
  bool has_work_ = false;
  sdwan::Engine engine_;
};

}  // namespace patronus::sim
