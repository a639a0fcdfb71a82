// Connects the SD-WAN engine to sockets, a timer, the system's resolver and the driver.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "io/programs/driver/driver.h"
#include "io/programs/sdwan/udp.h"
#include "io/programs/uv/bundled_worker.h"
#include "io/programs/uv/loop.h"
#include "io/programs/uv/net/name_look_up.h"
#include "io/services/sdwan/probes/engine.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::uv {

class Prober final : public BundledWorker, private sdwan::World {
 public:
  static Kind kind() {
    return {"sdwan", [](Host host, const LiveSettings& settings) {
              return std::make_unique<Prober>(std::move(host), settings);
            }};
  }
  Prober(Host host, const LiveSettings& settings);

  void start() override { engine_->start(); }
  void settings_changed(const LiveSettings& settings) override;
  void secrets_changed() override { engine_->derive_keys_again(); }

 private:
  // The cluster's time, since the dashboard shows these times and a single wrong clock doesn't change it.
  Now now() override {
    const Now now = clock_();
    return {now.mono, WallTime{driver_.node().cluster_stamp(now).wall_ms}};
  }
  sdwan::Sent send(const sdwan::UdpAddress& to, std::string_view datagram) override;
  void look_up(size_t slot, const Address& name) override { names_[slot]->ask(name); }
  void wake_at(Instant at) override;
  const Tables& tables() const override { return driver_.node().store().tables(); }
  bool may_propose() const override { return driver_.node().knows_as_leader(); }
  void propose(VerdictsOp&& verdicts) override;
  void turned(const std::string& remark) override;

  sdwan::EngineOptions open_sockets(Duration interval, size_t rate);

  uv_loop_t* loop_;
  std::function<Now()> clock_;
  Driver& driver_;
  std::function<void()> on_work_;
  std::unique_ptr<UdpSocket> v4_;  // null if the machine doesn't support this address family
  std::unique_ptr<UdpSocket> v6_;
  std::array<std::unique_ptr<NameLookUp>, limits::kProbeLookUpsMax> names_;
  Timer timer_{loop_, [this] { engine_->wake(); }};
  std::unique_ptr<sdwan::Engine> engine_;
};

}  // namespace patronus::uv
