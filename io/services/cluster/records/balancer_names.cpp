#include "io/services/cluster/records/balancer_names.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/number_text.h"
#include "core/base/text.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/base/values/address.h"
#include "io/base/values/url.h"
#include "io/protocols/auth/remote.h"

namespace patronus::api {
namespace {

// True for a host name that is valid in a certificate: labels consist of letters, digits and inner hyphens,
// and the last label is not a number.
bool is_front_host_name(std::string_view name) {
  constexpr size_t kLabelBytesMax = 63;
  for (;;) {
    const std::string_view label = name.substr(0, name.find('.'));
    if (label.empty() || label.size() > kLabelBytesMax || label.starts_with('-') || label.ends_with('-') ||
        label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string_view::npos)
      return false;
    if (label.size() == name.size()) return label.find_first_not_of("0123456789") != std::string_view::npos;
    name.remove_prefix(label.size() + 1);
  }
}

// True for the first and the last address of an IPv4 network, which no machine can have.
bool is_edge_of_network(const Network& address, int64_t prefix) {
  if (address.is_v6 || prefix > 30) return false;
  uint32_t bits = 0;
  for (size_t i = 0; i < 4; ++i) bits = bits << 8U | address.bytes.at(i);
  const uint32_t host_mask = UINT32_MAX >> static_cast<uint32_t>(prefix);
  return (bits & host_mask) == 0 || (bits & host_mask) == host_mask;
}

}  // namespace

std::optional<std::string> normalize_front_host(std::string& host) {
  const Url url(ascii_lower(without_stray_spaces(host)));
  if (url.scheme == "http") return "uses plain HTTP, but load balancers serve HTTPS";
  std::string text = url.scheme == "https" ? url.without_scheme() : url.text();
  if (text.ends_with('/')) text.pop_back();
  if (text.ends_with(":443") && !parse_ip(text)) text.resize(text.size() - 4);
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (const std::optional<Network> address = parse_ip(text)) {
    host = address->address_text();
    return std::nullopt;
  }
  if (text.ends_with('.')) text.pop_back();
  if (!is_ascii(text)) return "contains non-ASCII characters; use the Punycode (xn--) form";
  if (text.find_first_of(":/") != std::string::npos)
    return "includes a port or path; specify only the host, and set the full URL with patronusctl config set "
           "public_url URL";
  if (!is_front_host_name(text))
    return "is not a valid host name (such as dashboard.example.org) or IP address";
  host = std::move(text);
  return std::nullopt;
}

std::optional<std::string> normalize_machine_address(std::string& address) {
  const std::optional<Network> ip = parse_ip(without_stray_spaces(address));
  if (!ip) return "must be a valid IP address, such as 192.0.2.10";
  const std::string text = ip->address_text();
  const bool is_multicast = ip->bytes[0] >= (ip->is_v6 ? 0xff : 224);
  if (text == "0.0.0.0" || text == "::" || is_multicast) return "must be a unicast address";
  address = text;
  return std::nullopt;
}

std::optional<std::string> normalize_virtual_address(std::string& address) {
  const std::string text(without_stray_spaces(address));
  const size_t slash = text.find('/');
  std::string ip = text.substr(0, slash);
  if (auto wrong = normalize_machine_address(ip)) return wrong;
  if (Address{ip, 0}.is_loopback()) return "is a loopback address, which other machines can't reach";
  if (slash != std::string::npos) {
    const Network parsed = parse_ip(ip).value_or(Network{});
    const int64_t bits = parsed.full_length();
    const int64_t prefix = exact_number(text.substr(slash + 1)).value_or(0);
    if (prefix < 1 || prefix > bits)
      return "must have a prefix length from 1 to " + std::to_string(bits) + " after the slash";
    if (is_edge_of_network(parsed, prefix))
      return "refers to an entire network; specify a single unused address within it";
    ip += "/" + std::to_string(prefix);
  }
  address = std::move(ip);
  return std::nullopt;
}

void check_front_field(json::Fields& in, const char* field, std::string& text,
                       std::optional<std::string> (*normalize)(std::string&)) {
  if (text.empty()) return;
  if (const std::optional<std::string> why = normalize(text)) in.error(field, *why);
}

void check_front_names(json::Fields& in, std::vector<std::string>& names) {
  std::vector<std::string> checked;
  for (const std::string& typed : names) {
    const bool is_pattern = typed.starts_with("*.");
    std::string name = typed.substr(is_pattern ? 2 : 0);
    std::optional<std::string> why = normalize_front_host(name);
    if (!why && is_pattern && parse_ip(name)) why = "combines a wildcard with an IP address";
    if (why) return in.error("names", "contains '" + typed + "', which " + *why);
    if (is_pattern) name.insert(0, "*.");
    if (!std::ranges::contains(checked, name)) checked.push_back(std::move(name));
  }
  names = std::move(checked);
}

std::vector<std::string> names_not_covered(const std::vector<std::string>& names,
                                           const std::vector<std::string>& present) {
  std::vector<std::string> lower;
  lower.reserve(present.size());
  for (const std::string& name : present) lower.push_back(ascii_lower(name));
  std::vector<std::string> missing = names;
  std::erase_if(missing, [&](const std::string& name) {
    const size_t dot = name.find('.');
    return std::ranges::contains(lower, name) ||
           (dot != std::string::npos && std::ranges::contains(lower, "*" + name.substr(dot)));
  });
  return missing;
}

std::string agent_text(std::string_view text, size_t bytes_max) {
  std::string line(trimmed(text).substr(0, bytes_max));
  for (char& c : line) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"') c = '\'';
    if (byte < ' ') c = ' ';
    if (byte > '~' || c == '\\') c = '?';
  }
  return line;
}

}  // namespace patronus::api
