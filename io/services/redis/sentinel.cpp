#include "io/services/redis/sentinel.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/state/redis/text.h"
#include "io/services/redis/limits.h"
#include "io/services/redis/server.h"

namespace patronus::redis {
namespace {

std::string in_two_words(const Address& address) { return address.host + " " + std::to_string(address.port); }

void tell_listener(Connection& one, std::string_view channel, const std::string& text) {
  for (const auto& [kind, name] : one.subscriptions) {
    const bool is_pattern = kind == ChannelKind::kPattern;
    if (kind == ChannelKind::kShard || !is_sentinel_channel(name)) continue;
    if (is_pattern ? !glob_matches(name, channel) : name != channel) continue;
    ReplyWriter out = one.out();
    out.push(is_pattern ? 4 : 3);
    out.text(is_pattern ? "pmessage" : "message");
    if (is_pattern) out.text(name);
    out.text(channel);
    out.text(text);
  }
}

}  // namespace

bool is_sentinel_channel(std::string_view name) {
  constexpr size_t kBytesMax = 64;  // messages repeat the pattern, also for clients without a login
  const size_t sign = name.starts_with("[-+]") ? 4 : name.starts_with('+') || name.starts_with('-') ? 1 : 0;
  const bool is_event = sign > 0 && sign < name.size() && name[sign] >= 'a' && name[sign] <= 'z';
  return name.size() <= kBytesMax && (is_event || name == "switch-master");
}

std::map<NodeId, Address> other_sentinels(const Gateway& gateway) {
  std::map<NodeId, Address> others;
  for (const Member& member : gateway.store().members().configuration().members) {
    const std::optional<KeyView> stored = gateway.store().get(kRedisAddressNamespace, member.id);
    const std::optional<Address> address = stored ? parse_address(stored->value) : std::nullopt;
    if (address && member.id != gateway.self()) others.emplace(member.id, *address);
  }
  return others;
}

// A client may use any node as its master, so the loss of each one is a failover.
void Server::announce_failover(Now now) {
  failovers_.next_look = now.mono + limits::kRedisFailoverLook;
  if (!gateway_.vouches(now) || gateway_.is_draining() || gateway_.leader().empty()) return;
  std::map<NodeId, Address> heard = other_sentinels(gateway_);
  std::erase_if(heard, [&](const auto& other) { return gateway_.is_silent(other.first, now); });
  // One look is not enough, since a new leader has heard nobody at first.
  const auto earlier = std::exchange(failovers_.heard_before, std::exchange(failovers_.heard, heard));
  for (const auto& [id, address] : earlier) {
    if (heard.contains(id) || failovers_.heard_before.contains(id)) continue;
    for (const ConnId conn : failovers_.listeners) {
      Conn& one = *conns_.at(conn);
      gateway_.meter().add(limits::kRedisDeliveryWork + one.subscriptions.size() * limits::kRedisFindWork);
      const auto tell = [&, old = in_two_words(address)](std::string_view name) {
        tell_listener(one, "+sdown", "master " + std::string(name) + " " + old);
        tell_listener(one, "+switch-master",
                      std::string(name) + " " + old + " " + in_two_words(options_.address));
      };
      one.session.master.empty() ? void(std::ranges::for_each(kMasterNames, tell)) : tell(one.session.master);
      touch(conn, one);
    }
  }
}

}  // namespace patronus::redis
