#include "io/protocols/http/authority.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include "core/base/network.h"
#include "io/base/percent.h"
#include "io/protocols/http/syntax.h"

namespace patronus::http {
namespace {

constexpr size_t kHostBytesMax = 255;

// RFC 3986 section 2: unreserved characters and sub-delimiters.
constexpr std::array<bool, 256> kNameChars = alphanumerics_and("-._~!$&'()*+,;=");

bool is_name_char(char c) { return kNameChars[static_cast<uint8_t>(c)]; }

// A registered name or an IPv4 address; both have the same characters. May be empty.
bool is_name(std::string_view host) {
  for (size_t i = 0; i < host.size(); ++i) {
    if (host[i] == '%') {
      if (host.size() - i < 3 || hex_value(host[i + 1]) < 0 || hex_value(host[i + 2]) < 0) return false;
      i += 2;
    } else if (!is_name_char(host[i])) {
      return false;
    }
  }
  return true;
}

// The text between brackets: an IPv6 address, or the form reserved for later versions of IP.
bool is_ip_literal(std::string_view text) {
  if (text.starts_with('v') || text.starts_with('V')) {
    const size_t dot = text.find('.');
    if (dot == std::string_view::npos || dot < 2 || dot + 1 == text.size()) return false;
    const std::string_view version = text.substr(1, dot - 1);
    const std::string_view address = text.substr(dot + 1);
    return std::all_of(version.begin(), version.end(), [](char c) { return hex_value(c) >= 0; }) &&
           std::all_of(address.begin(), address.end(), [](char c) { return c == ':' || is_name_char(c); });
  }
  const std::optional<Network> address = Network::parse_address(text);
  return address && address->is_v6;
}

}  // namespace

std::optional<Authority> parse_authority(std::string_view text) {
  Authority authority;
  if (text.starts_with('[')) {
    const size_t end = text.find(']');
    if (end == std::string_view::npos || !is_ip_literal(text.substr(1, end - 1))) return std::nullopt;
    authority.host = text.substr(0, end + 1);
  } else {
    authority.host = text.substr(0, text.find(':'));
    if (!is_name(authority.host)) return std::nullopt;
  }
  if (authority.host.size() > kHostBytesMax) return std::nullopt;
  const std::string_view rest = text.substr(authority.host.size());
  // The port may be missing after the colon (RFC 3986 section 3.2.3).
  if (rest.empty() || rest == ":") return authority;
  const std::optional<uint64_t> port = parse_number(rest.substr(1));
  if (rest.front() != ':' || !port || *port > UINT16_MAX) return std::nullopt;
  authority.port = static_cast<uint16_t>(*port);
  return authority;
}

}  // namespace patronus::http
