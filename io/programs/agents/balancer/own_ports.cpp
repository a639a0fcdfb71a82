#include "io/programs/agents/balancer/own_ports.h"

#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "io/programs/dev/loopback.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/installer/balancer/places.h"

namespace patronus::ctl::balancer {
namespace {

// keepalived needs five failed checks, and the successor waits three seconds.
constexpr std::chrono::seconds kYieldLasts{30};

// Milliseconds since this machine last released the address. It uses a file's modification time, which
// survives a restart of the agent.
std::optional<uint64_t> yielded_ms() {
  std::error_code error;
  const auto at = std::filesystem::last_write_time(kYieldedFile, error);
  if (error) return std::nullopt;
  const int64_t ms = in_ms(std::filesystem::file_time_type::clock::now() - at);
  return ms < 0 ? std::nullopt : std::optional(static_cast<uint64_t>(ms));
}

}  // namespace

void OwnPorts::observe(const Enrolment& self, const Wanted& cluster, const HaproxyState& haproxy) {
  connections_ = haproxy.connections;
  for (size_t i = 0; i < frontends_.size(); ++i) {
    if (haproxy.accepts.at(i) == true) frontends_.at(i).accepted_at = Clock::now();
  }
  if (Clock::now() < next_check_) return;
  next_check_ = Clock::now() + limits::kBalancerProbeInterval;
  const std::array<uint64_t, limits::kBalancerPortsMax> ports{https_listener(text_of(kHaproxyDefaults)).port,
                                                              cluster.redis_port.value_or(0),
                                                              cluster.etcd_port.value_or(0)};
  for (size_t i = 0; i < frontends_.size(); ++i) {
    const auto port = static_cast<uint16_t>(ports.at(i));
    // The operator may have bound it to another address or port.
    const bool listens =
        port != 0 && haproxy.accepts.at(i).has_value() && !dev::is_free({self.address, port});
    frontends_.at(i).port = listens ? port : 0;
  }
}

void OwnPorts::fill(contract::BalancerProbes& report) const {
  report.connections = connections_;
  report.yielded_ms = yielded_ms();
  if (frontends_.front().port == 0) return;
  for (const Frontend& frontend : frontends_) {
    if (frontend.port == 0) continue;
    contract::ServedPort& served = report.ports.emplace_back(contract::ServedPort{frontend.port});
    if (frontend.accepted_at)
      served.idle_ms = static_cast<uint64_t>(in_ms(Clock::now() - *frontend.accepted_at));
  }
}

void OwnPorts::yield_if(bool is_demanded, bool holds_address) {
  if (yields_until_ && (!holds_address || Clock::now() > *yields_until_)) {
    yields_until_.reset();
    ::unlink(kYieldsFile);
  }
  if (!is_demanded || !holds_address ||
      yielded_ms().value_or(UINT64_MAX) < static_cast<uint64_t>(in_ms(limits::kBalancerYieldPause)))
    return;
  or_stop(write_file(kYieldedFile, "", kPublic, IfThere::kReplace));
  or_stop(write_file(kYieldsFile, "", kPublic, IfThere::kReplace));
  yields_until_ = Clock::now() + kYieldLasts;
  print_warning("releasing the virtual IP address because the other load balancers can't reach this machine");
}

}  // namespace patronus::ctl::balancer
