#include "io/programs/sdwan/prober.h"

#include <utility>

#include "io/programs/uv/log.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/service.h"

namespace patronus::uv {

Prober::Prober(Host host, const LiveSettings& settings)
    : loop_(host.loop),
      clock_(std::move(host.clock)),
      driver_(host.driver),
      on_work_(std::move(host.on_work)) {
  for (size_t slot = 0; slot < names_.size(); ++slot) {
    names_[slot] = std::make_unique<NameLookUp>(
        loop_, [this, slot](NameAnswer&& answer) { engine_->looked_up(slot, answer); });
  }
  sdwan::World& world = *this;
  engine_ = std::make_unique<sdwan::Engine>(open_sockets(settings.probe_interval, settings.probe_rate),
                                            driver_.secrets(), world);
  static_cast<api::SdwanService&>(driver_.bundled()).samples = engine_.get();
}

// A node that has never probed has no port open for it.
sdwan::EngineOptions Prober::open_sockets(Duration interval, size_t rate) {
  const auto received = [this](const sdwan::UdpAddress&, std::string_view datagram) {
    engine_->received(datagram);
  };
  for (auto& [slot, host] : {std::pair(&v4_, "0.0.0.0"), std::pair(&v6_, "::")}) {
    if (interval == Duration{0} || *slot) continue;
    auto socket = std::make_unique<UdpSocket>(loop_, received);
    if (const auto failed = socket->open({host, 0}).failure()) {
      log_line(LogLevel::kInfo, "probes", "can't send probes from " + failed->message);
    } else {
      *slot = std::move(socket);
    }
  }
  return {interval, v4_ != nullptr, v6_ != nullptr, rate};
}

void Prober::settings_changed(const LiveSettings& settings) {
  if (settings.probe_interval == engine_->options().interval &&
      settings.probe_rate == engine_->options().rate)
    return;
  engine_->set_options(open_sockets(settings.probe_interval, settings.probe_rate));
}

sdwan::Sent Prober::send(const sdwan::UdpAddress& to, std::string_view datagram) {
  UdpSocket* const socket = to.ip.is_v6 ? v6_.get() : v4_.get();
  return socket == nullptr ? sdwan::Sent::kNever : socket->send(to, datagram);
}

void Prober::wake_at(Instant at) {
  const int64_t wait_ns = (at - clock_().mono).count();
  const uint64_t wait_ms = wait_ns <= 0 ? 0 : static_cast<uint64_t>((wait_ns + 999'999) / 1'000'000);
  timer_.start(wait_ms);
}

void Prober::propose(VerdictsOp&& verdicts) {
  driver_.submit(TableOp{std::move(verdicts)}, limits::kVerdictRetry);
  on_work_();
}

void Prober::turned(const std::string& remark) {
  driver_.worker_ran(remark);
  static_cast<api::SdwanService&>(driver_.bundled()).probes = engine_->figures();
}

}  // namespace patronus::uv
