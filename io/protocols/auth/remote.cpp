#include "io/protocols/auth/remote.h"

#include <algorithm>
#include <ranges>

#include "core/base/mutant.h"
#include "io/base/text.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/http/syntax.h"

namespace patronus::auth {
namespace {

constexpr uint8_t kCustomerBits = 64;

std::optional<uint32_t> parse_number(std::string_view text, uint32_t max) {
  const std::optional<uint64_t> number = http::parse_number(text);
  return number && *number <= max ? std::optional(static_cast<uint32_t>(*number)) : std::nullopt;
}

// Parses an entry of X-Forwarded-For: an address, with a port from some load balancers.
std::optional<Network> parse_hop(std::string_view text) {
  if (const auto address = parse_ip(text)) return address;
  std::string_view host;
  std::string_view port;
  if (text.starts_with('[')) {
    const size_t bracket = text.find(']');
    if (bracket == std::string_view::npos) return std::nullopt;
    host = text.substr(1, bracket - 1);
    if (host.find(':') == std::string_view::npos) return std::nullopt;
    if (bracket + 1 == text.size()) return parse_ip(host);
    if (text[bracket + 1] != ':') return std::nullopt;
    port = text.substr(bracket + 2);
  } else {
    const size_t colon = text.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    host = text.substr(0, colon);
    port = text.substr(colon + 1);
  }
  return parse_number(port, 65'535) ? parse_ip(host) : std::nullopt;
}

// Removes and returns the last entry of a comma-separated list.
std::string_view take_last(std::string_view& list) {
  const size_t comma = list.rfind(',');
  const std::string_view last = comma == std::string_view::npos ? list : list.substr(comma + 1);
  list = list.substr(0, comma == std::string_view::npos ? 0 : comma);
  return http::trim(last);
}

// The client according to the trusted proxies; nullopt if their headers can't be used.
std::optional<Network> told(std::span<const std::string_view> forwarded_for, const TrustedProxies& proxies) {
  std::optional<Network> farthest;
  size_t hops = 0;
  for (std::string_view rest : forwarded_for | std::views::reverse) {
    while (!rest.empty()) {
      if (++hops > limits::kForwardedHopsMax) return std::nullopt;
      farthest = parse_hop(take_last(rest));
      if (!farthest || !proxies.contains(*farthest)) return farthest;
    }
    if (MUTANT(kLastProxyAlone)) break;
  }
  return farthest;
}

Client make_client(const Network& address) {
  const std::string text = address.address_text();
  return {text, address.is_v6 ? Network{true, address.bytes, kCustomerBits}.masked().text() : text};
}

Result<Network> parse_proxy_block(std::string_view text) {
  const std::string quoted = "\"" + std::string(text) + "\"";
  const size_t slash = text.find('/');
  std::optional<Network> address = Network::parse_address(text.substr(0, slash));
  if (!address) {
    return Error::invalid(
        quoted +
        " is not an IP address or CIDR block; expected a value such as 192.0.2.7, 10.0.0.0/8 or fd00::/8");
  }
  if (slash == std::string_view::npos) return *address;
  const uint32_t bits = address->full_length();
  const std::optional<uint32_t> length = parse_number(text.substr(slash + 1), bits);
  if (!length) {
    return Error::invalid(quoted + " has an invalid prefix length; expected a number from 0 to " +
                          std::to_string(bits));
  }
  address->length = static_cast<uint8_t>(*length);
  const Network network = address->masked();
  if (network == *address) return network;
  const std::string as_typed = network.unmapped() == network ? "" : "::ffff:";
  return Error::invalid(quoted + " has host bits set beyond /" + std::to_string(*length) + "; use " +
                        as_typed + network.unmapped().address_text() + "/" + std::to_string(*length));
}

}  // namespace

TrustedProxies::TrustedProxies() {
  add({false, {127, 0, 0, 1}, 32});
  add(*Network::parse_address("::1"));
}

Result<TrustedProxies> TrustedProxies::parse(std::string_view text) {
  TrustedProxies proxies;
  proxies.blocks_.clear();
  for (const std::string& item : list_items(text)) {
    if (proxies.blocks_.size() >= limits::kTrustedProxiesMax) {
      return Error::invalid("more than " + std::to_string(limits::kTrustedProxiesMax) +
                            " addresses; use CIDR blocks such as 10.0.0.0/8 instead");
    }
    proxies.add(TRY(parse_proxy_block(item)));
  }
  return proxies;
}

bool TrustedProxies::contains(const Network& address) const {
  return std::ranges::any_of(blocks_, [&](const Network& block) { return block.contains(address.mapped()); });
}

Client client_of(std::string_view connection, std::span<const std::string_view> forwarded_for,
                 const TrustedProxies& proxies) {
  const std::optional<Network> peer = parse_ip(connection);
  if (!peer) return {std::string(connection), std::string(connection)};
  if (!proxies.contains(*peer)) return make_client(*peer);
  return make_client(told(forwarded_for, proxies).value_or(*peer));
}

}  // namespace patronus::auth
