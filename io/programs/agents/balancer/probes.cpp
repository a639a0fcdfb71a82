#include "io/programs/agents/balancer/probes.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <future>

#include "io/base/socket_address.h"
#include "io/base/values/address.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/http_client.h"

namespace patronus::ctl::balancer {
namespace {

constexpr std::chrono::seconds kProbeTimeout{2};
constexpr unsigned kForeignResponsesMin = 2;
// If two machines claim one address, responses alternate between them, since keepalived announces the address
// every minute.
constexpr std::chrono::seconds kForeignRemembered{75};
constexpr uint64_t kRoundsRemembered = 20'000;  // about a day

constexpr int kVrrpProtocol = 112;
constexpr int kVrrpHopLimit = 255;  // a firewall may demand it, as VRRP does
constexpr size_t kPacketsMax = 1'024;
// Version 3, type 0 and router 0. No router has that number, and an unknown type must be discarded (RFC 5798,
// section 5.2.2).
constexpr std::array<uint8_t, 8> kVrrpProbe{0x30};

// True if the server at the address doesn't belong to this cluster. HAProxy's own errors, such as 503 without
// a ready node, prove nothing. The certificate isn't verified: it may be the operator's, and the request
// contains no secret.
bool is_foreign_server(const Address& address, const std::string& cluster_id) {
  Question request;
  request.path = contract::kGetStatus.path;
  request.trusts_anyone = true;
  const HttpReply reply = HttpClient("", kProbeTimeout).ask("https://" + address.text(), request);
  if (reply.status != 200 && reply.status != 404) return false;
  return contract::from_json<contract::PublicStatus>(reply.body).cluster_id != cluster_id;
}

uint64_t elapsed_ms(std::chrono::steady_clock::time_point since) {
  return static_cast<uint64_t>(in_ms(std::chrono::steady_clock::now() - since));
}

}  // namespace

VrrpProbes::VrrpProbes(const Network& own)
    : socket_(
          ::socket(own.is_v6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, kVrrpProtocol),
          "a VRRP socket") {
  const sockaddr_storage address = socket_address(own, 0);
  if (::bind(socket_.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
      ::setsockopt(socket_.fd(), own.is_v6 ? IPPROTO_IPV6 : IPPROTO_IP,
                   own.is_v6 ? IPV6_UNICAST_HOPS : IP_TTL, &kVrrpHopLimit, sizeof(kVrrpHopLimit)) != 0)
    socket_.close();
}

// Send errors are ignored: the receiver misses the probe and reports that.
void VrrpProbes::send(const Network& peer) const {
  const sockaddr_storage address = socket_address(peer, 0);
  (void)::sendto(socket_.fd(), kVrrpProbe.data(), kVrrpProbe.size(), 0,
                 reinterpret_cast<const sockaddr*>(&address), sizeof(address));
}

std::vector<Network> VrrpProbes::heard() const {
  std::vector<Network> senders;
  for (size_t i = 0; i < kPacketsMax; ++i) {
    sockaddr_storage from{};
    socklen_t size = sizeof(from);
    char first = 0;
    if (::recvfrom(socket_.fd(), &first, 1, 0, reinterpret_cast<sockaddr*>(&from), &size) < 0) break;
    if (const std::optional<Network> ip = ip_of(reinterpret_cast<sockaddr*>(&from))) senders.push_back(*ip);
  }
  return senders;
}

PeerProbes::PeerProbes() : thread_([this](const std::stop_token& stop) { run(stop); }) {}

void PeerProbes::assign(Task task) {
  const std::scoped_lock lock(mutex_);
  task_ = std::move(task);
}

void PeerProbes::fill(contract::BalancerProbes& report) {
  const std::scoped_lock lock(mutex_);
  report.results = results_;
  report.sends_vrrp = sends_vrrp_;
  for (contract::ProbeResult& result : report.results) {
    for (contract::ClosedPort& port : result.closed) port.closed_ms += elapsed_ms(results_at_);
  }
}

void PeerProbes::run(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    const Clock::time_point next = Clock::now() + limits::kBalancerProbeInterval;
    const Task task = task_;
    lock.unlock();
    std::vector<contract::ProbeResult> results = probe_all(task);
    lock.lock();
    results_ = std::move(results);
    results_at_ = Clock::now();
    sends_vrrp_ = vrrp_.has_value();
    ended_.wait_until(lock, stop, next, [] { return false; });
  }
}

std::vector<contract::ProbeResult> PeerProbes::probe_all(const Task& task) {
  ++round_;
  std::vector<const contract::ProbeTarget*> targets;
  for (const contract::ProbeTarget& target : task.targets) {
    TargetHistory& history = histories_[target.address];
    if (history.round == round_) continue;
    // If the target was absent from the last round, keep only which ports were ever open.
    if (history.round + 1 < round_) {
      for (auto& [port, own] : history.ports) own.closed_since.reset();
      history = {.ports = std::move(history.ports), .vrrp_heard = {}};
    }
    history.round = round_;
    targets.push_back(&target);
  }
  std::erase_if(histories_,
                [&](const auto& entry) { return entry.second.round + kRoundsRemembered < round_; });
  exchange_vrrp(task);
  std::vector<std::future<contract::ProbeResult>> in_flight;
  in_flight.reserve(targets.size());
  for (const contract::ProbeTarget* target : targets) {
    in_flight.push_back(std::async(std::launch::async, probe, std::cref(*target), std::cref(task.cluster_id),
                                   std::ref(histories_.at(target->address))));
  }
  std::vector<contract::ProbeResult> results;
  results.reserve(targets.size());
  for (std::future<contract::ProbeResult>& pending : in_flight) results.push_back(pending.get());
  return results;
}

void PeerProbes::exchange_vrrp(const Task& task) {
  if (task.vrrp_from && !vrrp_) vrrp_.emplace(*task.vrrp_from);
  if (vrrp_ && (!task.vrrp_from || !vrrp_->is_open())) vrrp_.reset();
  const std::vector<Network> heard = vrrp_ ? vrrp_->heard() : std::vector<Network>();
  for (const contract::ProbeTarget& target : task.targets) {
    const std::optional<Network> peer = parse_ip(target.address);
    const bool takes_part = vrrp_ && target.sends_vrrp && peer && peer->is_v6 == task.vrrp_from->is_v6;
    std::optional<Clock::time_point>& at = histories_.at(target.address).vrrp_heard;
    if (!takes_part) {
      at.reset();
      continue;
    }
    vrrp_->send(*peer);
    if (!at || std::ranges::contains(heard, *peer)) at = Clock::now();
  }
}

contract::ProbeResult PeerProbes::probe(const contract::ProbeTarget& target, const std::string& cluster_id,
                                        TargetHistory& history) {
  contract::ProbeResult result{.name = target.name};
  result.lacks_vrrp = history.vrrp_heard && Clock::now() - *history.vrrp_heard > limits::kBalancerVrrpSilence;
  const Clock::time_point began = Clock::now();
  std::vector<Address> addresses;
  addresses.reserve(target.ports.size());
  for (const uint64_t port : target.ports) addresses.push_back({target.address, static_cast<uint16_t>(port)});
  const std::vector<bool> open = accept_connections(addresses, kProbeTimeout, /*first_is_tls=*/true);
  const bool is_foreign = !open.empty() && open.front() && is_foreign_server(addresses.front(), cluster_id);
  if (began - history.foreign_at > kForeignRemembered) history.foreign_responses = 0;
  if (is_foreign) {
    ++history.foreign_responses;
    history.foreign_at = began;
  }
  result.is_foreign = history.foreign_responses >= kForeignResponsesMin;
  for (size_t i = 0; i < open.size(); ++i) {
    PortHistory& port = history.ports[target.ports[i]];
    if (open[i]) {
      port = {.was_open = true, .closed_since = {}};
      continue;
    }
    port.closed_since = port.closed_since.value_or(began);
    result.closed.push_back({target.ports[i], elapsed_ms(*port.closed_since), port.was_open});
  }
  return result;
}

}  // namespace patronus::ctl::balancer
