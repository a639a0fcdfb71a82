#include "core/base/network.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <utility>

#include "core/base/number_text.h"
#include "core/base/text.h"

namespace patronus {
namespace {

constexpr size_t kV6Groups = 8;
constexpr Network kMappedNetwork{true, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, 96};

std::vector<std::string_view> address_parts(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (size_t end = text.find(separator); end != std::string_view::npos; end = text.find(separator)) {
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  parts.push_back(text);
  return parts;
}

bool append_v4_bytes(std::string_view text, std::vector<uint8_t>& bytes) {
  const std::vector<std::string_view> parts = address_parts(text, '.');
  for (const std::string_view part : parts) {
    const std::optional<int64_t> number = exact_number(part);
    if (!number || *number < 0 || *number > UINT8_MAX) return false;
    bytes.push_back(static_cast<uint8_t>(*number));
  }
  return parts.size() == 4;
}

// Parses the groups on one side of "::". The last two groups of an address may be written like an IPv4
// address.
bool append_v6_bytes(std::string_view text, bool ends_address, std::vector<uint8_t>& bytes) {
  if (text.empty()) return true;
  const std::vector<std::string_view> groups = address_parts(text, ':');
  for (const std::string_view& group : groups) {
    if (ends_address && &group == &groups.back() && group.contains('.')) return append_v4_bytes(group, bytes);
    uint16_t number = 0;
    const auto [end, error] = std::from_chars(group.data(), group.data() + group.size(), number, 16);
    if (group.size() > 4 || error != std::errc() || end != group.data() + group.size()) return false;
    bytes.push_back(static_cast<uint8_t>(number >> 8U));
    bytes.push_back(static_cast<uint8_t>(number));
  }
  return true;
}

std::string v6_text(const std::array<uint8_t, 16>& bytes) {
  const auto group = [&](size_t i) {
    return static_cast<uint16_t>(bytes.at(2 * i) << 8U | bytes.at(2 * i + 1));
  };
  // The first of the longest runs of zeros is left out, unless it is a single group.
  size_t gap = kV6Groups;
  size_t gap_size = 1;
  for (size_t i = 0, run = 0; i < kV6Groups; ++i) {
    run = group(i) == 0 ? run + 1 : 0;
    if (run <= gap_size) continue;
    gap_size = run;
    gap = i + 1 - run;
  }
  std::string text;
  for (size_t i = 0; i < kV6Groups; ++i) {
    if (i == gap) text += "::";
    if (i >= gap && i < gap + gap_size) continue;
    if (!text.empty() && text.back() != ':') text += ':';
    std::array<char, 4> digits{};
    text.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), group(i), 16).ptr);
  }
  return text;
}

}  // namespace

std::optional<Network> Network::parse_address(std::string_view text) {
  if (text.size() > std::string_view("0000:0000:0000:0000:0000:0000:255.255.255.255").size())
    return std::nullopt;
  Network address{.is_v6 = text.contains(':')};
  address.length = address.full_length();
  std::vector<uint8_t> head;
  std::vector<uint8_t> tail;
  const size_t gap = text.find("::");
  bool is_valid = false;
  if (!address.is_v6) {
    is_valid = append_v4_bytes(text, head);
  } else if (gap == std::string_view::npos) {
    is_valid = append_v6_bytes(text, true, head) && head.size() == address.bytes.size();
  } else {
    is_valid = append_v6_bytes(text.substr(0, gap), false, head) &&
               append_v6_bytes(text.substr(gap + 2), true, tail) &&
               head.size() + tail.size() < address.bytes.size();
  }
  if (!is_valid) return std::nullopt;
  std::copy(head.begin(), head.end(), address.bytes.begin());
  std::copy_backward(tail.begin(), tail.end(), address.bytes.end());
  return address;
}

std::optional<Network> Network::parse(std::string_view text) {
  const size_t slash = text.find('/');
  std::optional<Network> network = parse_address(text.substr(0, slash));
  if (!network || slash == std::string_view::npos) return network;
  const std::optional<int64_t> bits = exact_number(text.substr(slash + 1));
  if (!bits || *bits < 0 || std::cmp_greater(*bits, network->full_length())) return std::nullopt;
  network->length = static_cast<uint8_t>(*bits);
  return network;
}

std::optional<Network> Network::from_bytes(std::string_view bytes) {
  if (bytes.size() != 4 && bytes.size() != 16) return std::nullopt;
  Network address{.is_v6 = bytes.size() == 16, .length = static_cast<uint8_t>(8 * bytes.size())};
  std::ranges::copy(bytes, address.bytes.begin());
  return address;
}

std::string_view Network::address_bytes() const {
  return {reinterpret_cast<const char*>(bytes.data()), full_length() / 8U};
}

std::string Network::address_text() const {
  if (is_v6) return v6_text(bytes);
  return std::to_string(bytes[0]) + "." + std::to_string(bytes[1]) + "." + std::to_string(bytes[2]) + "." +
         std::to_string(bytes[3]);
}

std::string Network::text() const { return address_text() + "/" + std::to_string(length); }

Network Network::masked() const {
  Network network = *this;
  unsigned left = length;
  for (uint8_t& byte : network.bytes) {
    const unsigned kept = std::min(left, 8U);
    byte &= static_cast<uint8_t>(0xff00U >> kept);
    left -= kept;
  }
  return network;
}

Network Network::mapped() const {
  if (is_v6) return *this;
  Network network = kMappedNetwork;
  std::copy_n(bytes.begin(), 4, network.bytes.end() - 4);
  network.length += length;
  return network;
}

Network Network::unmapped() const {
  if (!kMappedNetwork.contains(*this)) return *this;
  Network network{.length = static_cast<uint8_t>(length - kMappedNetwork.length)};
  std::copy_n(bytes.end() - 4, 4, network.bytes.begin());
  return network;
}

bool Network::contains(const Network& other) const {
  return length <= other.length && Network{other.is_v6, other.bytes, length}.masked() == masked();
}

std::optional<Network> parse_ip(std::string_view text) {
  const std::optional<Network> address = Network::parse_address(text);
  return address ? std::optional(address->unmapped()) : std::nullopt;
}

std::string networks_text(const std::vector<Network>& networks) {
  return join(networks, ", ", &Network::text);
}

}  // namespace patronus
