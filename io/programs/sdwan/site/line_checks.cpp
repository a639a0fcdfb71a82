#include "io/programs/sdwan/site/line_checks.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include "io/base/socket_address.h"
#include "io/programs/sdwan/site/cluster_link.h"
#include "io/services/sdwan/probes/metering.h"

namespace patronus::ctl::agent {
namespace {

constexpr Duration kProbeTrusted = std::chrono::seconds(3);
constexpr Duration kConnectionTrusted = std::chrono::seconds(15);
constexpr Duration kMeteredTrusted = std::chrono::seconds(200);
constexpr Duration kCheckTimeout = std::chrono::milliseconds(1'900);
constexpr Duration kDeadMeteredPause = std::chrono::seconds(30);
constexpr Duration kLineReportedAgainAfter = std::chrono::seconds(5);
constexpr size_t kFailuresOfDeadLine = 3;

File connection_over(const Way& way, const sdwan::UdpAddress& node) {
  File socket(::socket(node.ip.is_v6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
              node.text());
  const sockaddr_storage to = socket_address(node.ip, node.port);
  if (!bind_to_way(socket.fd(), way) ||
      (::connect(socket.fd(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)) != 0 &&
       errno != EINPROGRESS))
    return {};
  return socket;
}

}  // namespace

// A node that refuses the connection has been reached too.
void LineChecks::poll_connection(Check& check, Instant now) {
  pollfd ready{check.socket.fd(), POLLOUT, 0};
  int error = ETIMEDOUT;
  socklen_t size = sizeof(error);
  if (::poll(&ready, 1, 0) == 1) {
    getsockopt(ready.fd, SOL_SOCKET, SO_ERROR, &error, &size);
  } else if (now < check.next) {
    return;
  }
  check.socket = {};
  if (error == 0 || error == ECONNREFUSED)
    check.trusted_until = now + (check.is_metered ? kMeteredTrusted : kConnectionTrusted);
}

void LineChecks::review(const contract::PlannedSite& site, const Lines& lines,
                        const std::vector<sdwan::UdpAddress>& nodes, Instant now) {
  std::map<std::string, Check> before = std::exchange(checks_, {});
  if (nodes.empty()) return;
  for (const contract::PlannedLine& line : site.lines) {
    Check& check = checks_[line.address] = std::move(before[line.address]);
    check.is_metered = sdwan::is_metered(line.interface_type);
    const std::optional<Way> way = lines.way_of(line.address);
    if (!way) {
      check.works = false;
      check.trusted_until = check.next = {};
      continue;
    }
    if (const std::optional<Instant> heard = lines.heard(line.address))
      check.trusted_until =
          std::max(check.trusted_until, *heard + (check.is_metered ? kMeteredTrusted : kProbeTrusted));
    if (check.socket.fd() >= 0) poll_connection(check, now);
    if (now < check.trusted_until) {
      check.works = true;
      check.failures = 0;
    } else if (now >= check.next) {
      if (check.failures++ >= std::max(kFailuresOfDeadLine, nodes.size())) check.works = false;
      check.socket = connection_over(*way, nodes[check.attempts++ % nodes.size()]);
      check.next = now + (check.is_metered && check.works == false && check.failures > 1 ? kDeadMeteredPause
                                                                                         : kCheckTimeout);
    }
  }
}

std::optional<bool> LineChecks::works(const std::string& address) const {
  const auto at = checks_.find(address);
  return at == checks_.end() ? std::nullopt : at->second.works;
}

std::vector<contract::ReportedLine> LineChecks::changes_to_report(const contract::PlannedSite& site,
                                                                  Instant now) {
  std::vector<contract::ReportedLine> lines;
  for (const contract::PlannedLine& line : site.lines) {
    const auto at = checks_.find(line.address);
    if (at == checks_.end() || !at->second.works) continue;
    Check& check = at->second;
    if (check.reported == check.works &&
        (line.reachable == check.works || now - check.reported_at < kLineReportedAgainAfter))
      continue;
    check.reported = check.works;
    check.reported_at = now;
    lines.push_back({line.address, *check.works});
  }
  return lines;
}

std::vector<Way> LineChecks::unmetered_ways(const Lines& lines, Instant now) const {
  std::vector<Way> ways;
  for (const auto& [address, check] : checks_) {
    const std::optional<Way> way = lines.way_of(address);
    if (way && !check.is_metered && now < check.trusted_until) ways.push_back(*way);
  }
  return ways;
}

}  // namespace patronus::ctl::agent
