#include "io/programs/uv/prober.h"

#include <utility>

#include "io/programs/uv/log.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::uv {

Prober::Prober(uv_loop_t* loop, Duration interval, size_t rate, std::function<Now()> clock, Driver& driver,
               std::function<void()> on_work)
    : loop_(loop), clock_(std::move(clock)), driver_(driver), on_work_(std::move(on_work)) {
  for (size_t slot = 0; slot < names_.size(); ++slot) {
    names_[slot] = std::make_unique<NameLookUp>(
        loop, [this, slot](NameAnswer&& answer) { engine_->looked_up(slot, answer); });
  }
  timer_ = std::make_unique<Handle<uv_timer_t>>();
  uv_timer_init(loop, timer_->get());
  timer_->on([this] { engine_->wake(); });
  sdwan::World& world = *this;
  engine_ = std::make_unique<sdwan::Engine>(open_sockets(interval, rate), driver_.secrets(), world);
  driver_.use_samples(*engine_);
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

void Prober::set_pace(Duration interval, size_t rate) {
  if (interval == engine_->options().interval && rate == engine_->options().rate) return;
  engine_->set_options(open_sockets(interval, rate));
}

void Prober::start() { engine_->start(); }

sdwan::Sent Prober::send(const sdwan::UdpAddress& to, std::string_view datagram) {
  UdpSocket* const socket = to.ip.is_v6 ? v6_.get() : v4_.get();
  return socket == nullptr ? sdwan::Sent::kNever : socket->send(to, datagram);
}

void Prober::wake_at(Instant at) {
  const int64_t wait_ns = (at - clock_().mono).count();
  const uint64_t wait_ms = wait_ns <= 0 ? 0 : static_cast<uint64_t>((wait_ns + 999'999) / 1'000'000);
  uv_timer_start(timer_->get(), [](uv_timer_t* handle) { Handle<uv_timer_t>::call(handle); }, wait_ms, 0);
}

void Prober::propose(VerdictsOp&& verdicts) {
  driver_.submit(TableOp{std::move(verdicts)}, limits::kVerdictRetry);
  on_work_();
}

void Prober::turned(const std::string& remark) {
  driver_.sdwan_engine_ran(remark);
  driver_.set_probe_figures(engine_->figures());
}

}  // namespace patronus::uv
