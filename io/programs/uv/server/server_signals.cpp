// The server's orderly end on SIGTERM, SIGINT and SIGQUIT, and the signals that it ignores.
#include <csignal>
#include <functional>
#include <utility>

#include "io/base/limits.h"
#include "io/base/process_state.h"
#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"

namespace patronus::uv {

void Server::start_signals() {
  const auto handle = [this](int number, std::function<void()> act) {
    Handle<uv_signal_t>& one = *signals_.emplace_back(std::make_unique<Handle<uv_signal_t>>());
    uv_signal_init(loop_.get(), one.get());
    one.on(std::move(act));
    uv_signal_start(one.get(), [](uv_signal_t* raw, int) { Handle<uv_signal_t>::call(raw); }, number);
  };
  for (const NamedSignal one : {NamedSignal{SIGTERM, "SIGTERM"}, {SIGINT, "SIGINT"}, {SIGQUIT, "SIGQUIT"}})
    handle(one.number, [this, one] { on_signal(one.name); });
  for (const NamedSignal one : kStraySignals) {
    handle(one.number, [one] {
      log_line(LogLevel::kWarn, "signal",
               std::string(one.name) +
                   " received and ignored; use SIGHUP to reload settings and certificates, or SIGTERM to "
                   "stop the node");
    });
  }
}

// libuv gives them their default action again.
void Server::end_signals() {
  signals_.clear();
  ignore_stray_signals();
}

void Server::on_signal(const char* name) {
  if (std::exchange(draining_, true)) {
    log_line(LogLevel::kWarn, "stop", std::string(name) + " received again; stopping immediately");
    loop_.stop();
    return;
  }
  service_.stopping(config_.drain_grace + limits::kDrainTimeout + kCloseMargin, "draining");
  log_line(LogLevel::kInfo, "drain",
           std::string(name) +
               " received; transferring leadership, waiting for load balancers and finishing in-flight "
               "requests before stopping");
  driver_->drain(config_.drain_grace);
  needs_flush_ = true;
}

void Server::drained() {
  log_line(LogLevel::kInfo, "stop", "graceful shutdown complete");
  loop_.stop();
}

}  // namespace patronus::uv
