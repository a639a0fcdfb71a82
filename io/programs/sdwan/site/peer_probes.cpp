#include "io/programs/sdwan/site/peer_probes.h"

#include <net/if.h>

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/state/sdwan/table_ops.h"
#include "io/base/random_word.h"
#include "io/base/values/address.h"
#include "io/programs/sdwan/routing/side_tables.h"
#include "io/programs/sdwan/routing/tunnels.h"
#include "io/services/sdwan/probes/probe_key.h"

namespace patronus::ctl::agent {
namespace {

// Byte offsets in a nonce. After 8 random bytes, it identifies the path, so that the response can take the
// same path.
constexpr size_t kAskingLineAt = 8;
constexpr size_t kAnsweringLineAt = 9;
constexpr size_t kProbeModeAt = 10;

}  // namespace

PeerProbes::PeerProbes(uv_loop_t* loop, const contract::PlanCopy& plan, Lines& lines, Carriers& carriers,
                       ResponderSocket::OnPeerAnswer take)
    : plan_(plan),
      lines_(lines),
      carriers_(carriers),
      take_(std::move(take)),
      inside_(loop, [this](const Network& from, unsigned device, std::string_view datagram) {
        received(from, device, datagram);
      }) {
  const uint64_t random = random_word();
  std::memcpy(nonce_.data(), &random, sizeof(random));
}

std::string PeerProbes::open() {
  if (is_open_ || !carriers_.options().uses_kernel()) return "";
  const Result<> opened = inside_.open();
  is_open_ = opened.ok();
  return is_open_ ? "" : opened.message();
}

size_t PeerProbes::inside_targets(const contract::PlannedPair& pair) const {
  return carriers_.tunnel_of(pair) != nullptr ? 1 : carriers_.inside_of(pair).size();
}

void PeerProbes::send(const Target& target, ProbeMode mode, Instant now) {
  if (target.key.empty()) return;
  const size_t line = carriers_.line_number(target.path);
  const size_t peer_line = target.path.peer_line_number;
  probe::Head head{.site = plan_.site().id,
                   .nonce = nonce_,
                   .sequence = target.token,
                   .stamp = static_cast<uint64_t>(now.ns)};
  head.nonce[kAskingLineAt] = static_cast<char>(line);
  head.nonce[kAnsweringLineAt] = static_cast<char>(peer_line);
  head.nonce[kProbeModeAt] = static_cast<char>(mode);
  const std::string datagram = probe::make_peer_probe(head, target.key, hmac_);
  if (mode == ProbeMode::kOutside) return send_outside(target.path, datagram);
  if (const TunnelPlan::Peer* tunnel = carriers_.tunnel_of(target.pair)) {
    const unsigned device = if_nametoindex(routing::tunnel_device(line, peer_line, tunnel->slot).c_str());
    if (device != 0)
      inside_.send({tunnel_address(head.site), tunnel_address(target.pair.peer), device}, datagram);
    return;
  }
  const std::vector<Network> addresses = carriers_.inside_of(target.pair);
  const size_t number = mode == ProbeMode::kInside ? 0 : 1;
  if (number < addresses.size()) send_routed(addresses[number], line, peer_line, datagram);
}

void PeerProbes::send_outside(const contract::PlannedPath& path, std::string_view datagram) {
  ResponderSocket* socket = lines_.socket_of(path.line);
  if (socket == nullptr) return;
  const bool is_named = !is_automatic(path.peer_line);
  // The line's own look-up returns an address of its family.
  std::optional<sdwan::UdpAddress> to =
      is_named ? socket->responder().find(path.peer_line).address : std::nullopt;
  if (const std::optional<Network> ip = to ? std::nullopt : Network::parse_address(carriers_.peer_ip(path)))
    to = {*ip, is_named ? parse_address(path.peer_line).value_or(Address{}).port : kAutomaticLinePort};
  if (to) (void)socket->send_directly(*to, datagram);
}

// The probe is dropped until its routing table is installed, since it would take the default route.
void PeerProbes::send_routed(const Network& peer, size_t line, size_t peer_line, std::string_view datagram) {
  const uint32_t mark = routing::probe_table(carriers_.options(), line, peer_line);
  const Network* own = carriers_.machine().inside_of(peer.is_v6);
  if (own != nullptr && carriers_.underlay().probe_marks.contains(mark))
    inside_.send({*own, peer, 0, mark}, datagram);
}

void PeerProbes::received(const Network& from, unsigned device, std::string_view datagram) {
  const std::optional<probe::Head> head = probe::read_head(datagram);
  if (head && head->kind == probe::Kind::kPeerAnswer) return take_(*head, datagram);
  if (!head || head->kind != probe::Kind::kPeerProbe) return;
  const contract::PlannedSite& site = plan_.site();
  const size_t line = static_cast<uint8_t>(head->nonce[kAnsweringLineAt]);
  const size_t peer_line = static_cast<uint8_t>(head->nonce[kAskingLineAt]);
  const std::optional<std::string> own_key = sdwan::read_probe_key(site.probe_key, site.id);
  if (!own_key || line >= site.lines.size() || peer_line >= limits::kSiteEndpointsMax) return;
  const std::string key = sdwan::peer_key(*own_key, head->site, hmac_);
  if (!probe::is_authentic(datagram, key, hmac_)) return;
  lines_.note_heard(site.lines[line].address, monotonic_now());
  const std::string answer = probe::make_peer_answer(*head, key, hmac_);
  if (device == 0) return send_routed(from, line, peer_line, answer);
  inside_.send({tunnel_address(site.id), from, device}, answer);
}

std::optional<ProbeMode> PeerProbes::mode_of_answer(const probe::Head& head, std::string_view datagram,
                                                    const std::string& key) {
  const auto mode = static_cast<uint8_t>(head.nonce[kProbeModeAt]);
  if (key.empty() || !std::equal(nonce_.begin(), nonce_.begin() + kAskingLineAt, head.nonce.begin()) ||
      mode > static_cast<uint8_t>(ProbeMode::kInsideSecond) || !probe::is_authentic(datagram, key, hmac_))
    return std::nullopt;
  return static_cast<ProbeMode>(mode);
}

}  // namespace patronus::ctl::agent
