#include "io/programs/sdwan/responder/responder_socket.h"

#include <algorithm>

namespace patronus::ctl {
namespace {

constexpr uint64_t kForwardPrecisionMs = 50;  // of the timeout for forwarded probes

sdwan::ResponderOptions responder_options(std::string site, std::string key, const Address& where) {
  const bool is_v6 = where.host.contains(':');
  return {std::move(site), std::move(key), !is_v6 || where.host == "::", is_v6};
}

}  // namespace

ResponderSocket::ResponderSocket(uv_loop_t* loop, std::string site, std::string key, Address where)
    : where_(std::move(where)),
      socket_(loop,
              [this](const sdwan::UdpAddress& from, std::string_view datagram) { received(from, datagram); }),
      deadline_(loop,
                [this] {
                  responder_.wake();
                  await_deadline();
                }),
      responder_(responder_options(std::move(site), std::move(key), where_), *this) {
  for (size_t slot = 0; slot < names_.size(); ++slot) {
    names_[slot] = std::make_unique<uv::NameLookUp>(
        loop, [this, slot](NameAnswer&& answer) { responder_.looked_up(slot, answer); });
  }
}

bool ResponderSocket::is_looking_up() const {
  return std::any_of(names_.begin(), names_.end(), [](const auto& name) { return name->is_asking(); });
}

sdwan::Sent ResponderSocket::send(const sdwan::UdpAddress& to, std::string_view datagram) {
  if (!detour_) return socket_.send(to, datagram);
  detour_(to, datagram);
  return sdwan::Sent::kLeft;
}

void ResponderSocket::received(const sdwan::UdpAddress& from, std::string_view datagram) {
  heard_ = now();
  const std::optional<probe::Head> head = on_peer_answer_ ? probe::read_head(datagram) : std::nullopt;
  if (head && head->kind == probe::Kind::kPeerAnswer) return on_peer_answer_(*head, datagram);
  responder_.received(from, datagram);
  await_deadline();
}

void ResponderSocket::await_deadline() {
  if (responder_.deadline() == Instant::never() || deadline_.is_active()) return;
  const auto wait_ms = static_cast<uint64_t>(std::max<int64_t>(in_ms(responder_.deadline() - now()), 0));
  deadline_.start(wait_ms + kForwardPrecisionMs);
}

}  // namespace patronus::ctl
