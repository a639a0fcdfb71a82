#include "io/base/values/address.h"

#include <arpa/inet.h>

#include <charconv>

#include "core/base/limits.h"
#include "core/base/network.h"
#include "core/base/text.h"
#include "core/base/types.h"

namespace patronus {

std::string Address::text() const {
  const bool v6 = host.find(':') != std::string::npos;
  return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

bool Address::is_loopback() const {
  return host == "localhost" || host == "::1" || (host.starts_with("127.") && Network::parse_address(host));
}

std::optional<Address> parse_address(std::string_view text) {
  if (text.size() > limits::kAddressBytesMax) return std::nullopt;
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  const std::string_view port = text.substr(colon + 1);
  if (host.size() >= 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
    if (host.find(':') == std::string_view::npos) return std::nullopt;
  } else if (host.find(':') != std::string_view::npos) {
    return std::nullopt;  // an IPv6 address needs brackets
  }
  if (host.empty() || !is_alphanumeric(host, ".-:_%")) return std::nullopt;
  uint32_t number = 0;
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), number);
  if (error != std::errc() || end != port.data() + port.size() || port.empty() || number == 0 ||
      number > 65535) {
    return std::nullopt;
  }
  return Address{std::string(host), static_cast<uint16_t>(number)};
}

std::optional<Address> parse_address(std::string_view text, std::string_view usual_host) {
  const std::string_view port = text.substr(text.starts_with(':') ? 1 : 0);
  if (port.find_first_not_of("0123456789") != std::string_view::npos) return parse_address(text);
  return parse_address(std::string(usual_host) + ":" + std::string(port));
}

std::optional<std::string> host_in_url(std::string_view text) {
  const bool has_port = text.find(':') != std::string_view::npos;
  std::optional<Address> address = parse_address(std::string(text) + (has_port ? "" : ":443"));
  if (!address || address->host.find_first_of(":%") != std::string::npos) return std::nullopt;
  address->host = ascii_lower(address->host);
  return address->port == 443 ? address->host : address->text();
}

std::optional<std::string> misread_address(std::string_view text) {
  const std::string host(text.substr(0, text.rfind(':')));
  in_addr number{};
  if (Network::parse_address(host) || inet_aton(host.c_str(), &number) == 0) return std::nullopt;
  const std::optional<Network> usual =
      Network::from_bytes({reinterpret_cast<const char*>(&number), sizeof number});
  return "is interpreted as " + usual->address_text() + "; use four decimal numbers without leading zeros";
}

}  // namespace patronus
