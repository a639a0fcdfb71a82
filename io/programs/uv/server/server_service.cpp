// The server as a systemd service: notifications, and reload on SIGHUP.
#include <algorithm>
#include <csignal>
#include <utility>

#include "core/base/limits.h"
#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"

namespace patronus::uv {

// READY=1 means that this node answers health checks and peers, not that it is ready for clients. The first
// node of a cluster becomes ready only with the others, and systemd would kill it after its start timeout.
void Server::start_service() {
  hang_up_ = std::make_unique<Handle<uv_signal_t>>();
  uv_signal_init(loop_.get(), hang_up_->get());
  hang_up_->on([this] { on_hang_up(); });
  uv_signal_start(
      hang_up_->get(), [](uv_signal_t* handle, int) { Handle<uv_signal_t>::call(handle); }, SIGHUP);
  service_.ready();
  if (!service_.watchdog_timeout()) return;
  heartbeat_ = std::make_unique<Timer>(loop_.get(), [this] { service_.heartbeat(); });
  const auto interval_ms =
      static_cast<uint64_t>(std::max<int64_t>(1, in_ms(*service_.watchdog_timeout() / 4)));
  heartbeat_->start(0, interval_ms);
}

void Server::show_progress() {
  watchdog_.pat();
  driver_->show_progress();
  const std::optional<Duration> timeout = service_.watchdog_timeout();
  if (!timeout || monotonic() < next_progress_) return;
  next_progress_ = monotonic() + *timeout / 4;
  service_.heartbeat();
}

// Large writes are long work too, since they are encrypted and copied.
size_t Server::write(ConnId conn, std::string&& bytes) {
  constexpr size_t kLargeWriteBytes = 64 * limits::kKiB;
  const bool is_large = bytes.size() >= kLargeWriteBytes;
  const size_t sent = streams_->write(conn, std::move(bytes));
  // Afterwards, so that no heartbeat overtakes these bytes.
  if (is_large) show_progress();
  return sent;
}

void Server::end_service() {
  hang_up_.reset();
  // Ignore SIGHUP until the restarted program handles it, since the default would end the process.
  std::signal(SIGHUP, SIG_IGN);
  if (begins_again_ && !draining_)
    service_.before_restart(quarantines_
                                ? "restarting with an empty data directory to resync from other nodes"
                                : "restarting to load a new state");
}

void Server::refresh_service() {
  const Status status = status_of(driver_->node(), now());
  const std::string line = service_status(status);
  service_.status(line);
  // Compare only the components, since the reasons contain numbers that change all the time.
  std::string faults = status.draining ? "draining" : "";
  for (const ComponentView& component : status.components) {
    if (!component.allows_ready()) faults += " " + component.name;
  }
  if (readiness_ == faults) return;
  readiness_ = std::move(faults);
  log_line(status.ready ? LogLevel::kInfo : LogLevel::kWarn, status.ready ? "ready" : "unready", line);
}

void Server::on_hang_up() {
  // A stopping node needs no new certificates, and must not report READY=1.
  if (draining_) return;
  log_line(LogLevel::kInfo, "reload",
           "SIGHUP received; reloading settings and any changed certificates and revocation lists");
  service_.reloading();
  reloader_->look_for_operator([this] {
    if (!draining_) service_.ready();
  });
}

}  // namespace patronus::uv
