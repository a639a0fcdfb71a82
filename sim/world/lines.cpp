#include "sim/world/lines.h"

#include <algorithm>

#include "core/base/hash.h"
#include "io/services/sdwan/probes/probe.h"
#include "io/services/sdwan/probes/probe_key.h"
#include "io/services/sdwan/probes/responder.h"
#include "sim/workload/http_text.h"
#include "sim/world/sim_issuer.h"

namespace patronus::sim {

using namespace std::chrono_literals;
using sdwan::UdpAddress;

namespace {

constexpr Duration kNameTakes = 5ms;
constexpr uint8_t kNetOfNodes = 10;  // 10.x.x.x

bool is_socket_of_node(const UdpAddress& address) {
  return !address.ip.is_v6 && address.ip.bytes[0] == kNetOfNodes;
}

}  // namespace

class Lines::Endpoint final : private sdwan::ResponderWorld {
 public:
  Endpoint(Lines& lines, const UdpAddress& where, const std::string& site, const std::string& key)
      : lines_(lines), where_(where) {
    sdwan::ResponderWorld& world = *this;
    responder_ = std::make_unique<sdwan::Responder>(sdwan::ResponderOptions{site, key, true, true}, world);
  }
  void received(const UdpAddress& from, std::string_view datagram) {
    responder_->wake();
    responder_->received(from, datagram);
    wake_in_time();
  }

 private:
  Instant now() override { return lines_.events_.now(); }
  sdwan::Sent send(const UdpAddress& to, std::string_view datagram) override {
    return lines_.send(where_, to, datagram);
  }
  void look_up(size_t slot, const Address& name) override {
    lines_.events_.after(kNameTakes, [this, slot, name] { responder_->looked_up(slot, resolve(name)); });
  }
  // What was answered can wait until the next datagram.
  void wake_in_time() {
    if (wakes_ || responder_->waiting() == 0) return;
    wakes_ = true;
    lines_.events_.at(responder_->deadline(), [this] {
      wakes_ = false;
      responder_->wake();
      wake_in_time();
    });
  }

  Lines& lines_;
  UdpAddress where_;
  std::unique_ptr<sdwan::Responder> responder_;
  bool wakes_ = false;
};

Lines::Lines(const Profile& profile, Events& events, Tape& tape, std::function<const Tables&()> tables)
    : profile_(profile),
      events_(events),
      tape_(tape.track("lines")),
      tables_(std::move(tables)),
      crypto_(kClusterSecret, 0) {}

Lines::~Lines() = default;

UdpAddress Lines::open(HostId node, Receive receive) {
  const UdpAddress socket{{false, {kNetOfNodes, 0, 0, static_cast<uint8_t>(node + 1)}, 32}, ++ports_};
  sockets_[socket] = std::move(receive);
  return socket;
}

sdwan::Sent Lines::send(const UdpAddress& from, const UdpAddress& to, std::string_view datagram) {
  Duration takes{};
  for (const UdpAddress* end : {&from, &to}) {
    if (is_socket_of_node(*end)) continue;
    const Line& line = line_at(*end);
    if (line.is_dead || tape_.chance(line.loss)) return sdwan::Sent::kLeft;
    takes += line.delay + tape_.between(0ms, line.jitter);
  }
  events_.after(takes, [this, from, to, bytes = std::string(datagram)] { arrive(from, to, bytes); });
  return sdwan::Sent::kLeft;
}

void Lines::arrive(const UdpAddress& from, const UdpAddress& to, const std::string& datagram) {
  if (const auto socket = sockets_.find(to); socket != sockets_.end()) {
    socket->second(datagram);
    return;
  }
  const std::optional<probe::Head> head = probe::read_head(datagram);
  if (!head) return;
  if (head->kind != probe::Kind::kAnswer) {
    if (Endpoint* endpoint = endpoint_at(to, head->site)) endpoint->received(from, datagram);
    return;
  }
  // An answer names the site that made it, not the one that waits for it. Sites may share an address.
  for (auto at = endpoints_.lower_bound({to, ""}); at != endpoints_.end() && at->first.first == to; ++at)
    at->second->received(from, datagram);
}

Lines::Endpoint* Lines::endpoint_at(const UdpAddress& where, const std::string& site) {
  const auto known = endpoints_.find({where, site});
  if (known != endpoints_.end()) return known->second.get();
  const Site* found = tables_().site(site);
  const bool is_there =
      found != nullptr && std::any_of(found->fields.endpoints.begin(), found->fields.endpoints.end(),
                                      [&](const auto& one) { return address_of(one.address) == where; });
  if (!is_there) return nullptr;
  const auto [key, is_new] = keys_.try_emplace(site);
  if (is_new) key->second = sdwan::probe_key(site, found->fields.key_generation, crypto_);
  auto endpoint = std::make_unique<Endpoint>(*this, where, site, key->second);
  return endpoints_.emplace(std::pair(where, site), std::move(endpoint)).first->second.get();
}

// Once everything else is healed, lines stay as they are and lose nothing.
const Lines::Line& Lines::line_at(const UdpAddress& where) {
  Drawn& drawn = lines_[where];
  const Instant now = events_.now();
  if (drawn.until > now) return drawn.line;
  const Instant end = Instant{} + profile_.length;
  drawn.line = {tape_.between(1ms, 40ms), {}, 0, tape_.chance(150)};
  drawn.until = Instant::never();
  if (now >= end) return drawn.line;
  drawn.line.jitter = tape_.between(0ms, 20ms);
  if (tape_.chance(300)) drawn.line.loss = tape_.choose(400);
  drawn.until = std::min(end, now + tape_.pause(1s, 6s));
  return drawn.line;
}

void Lines::set(const std::string& endpoint, const Line& line) {
  if (const std::optional<UdpAddress> where = address_of(endpoint)) lines_[*where] = {line, Instant::never()};
}

std::optional<UdpAddress> Lines::address_of(const std::string& endpoint) {
  if (const std::optional<UdpAddress> numbers = sdwan::parse_udp_address(endpoint)) return numbers;
  const std::optional<Address> name = parse_address(endpoint);
  if (!name) return std::nullopt;
  return sdwan::parse_udp_address(resolve(*name).addresses.front());
}

NameAnswer Lines::resolve(const Address& name) {
  const uint64_t number = number_after(name.host, "line");
  const uint64_t last = number > 0 ? number : hash64(name.host);
  const std::string ip = (number > 0 ? "198.18." : "198.19.") + std::to_string(last >> 8 & 0xFF) + "." +
                         std::to_string(last & 0xFF);
  return {{Address{ip, name.port}.text()}, ""};
}

}  // namespace patronus::sim
