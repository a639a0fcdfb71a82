// Random bytes in the headers that identify a client (Cookie, Authorization, X-Forwarded-For), and in the
// list of trusted proxies. The results are compared with simple parsers.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "io/protocols/auth/cookies.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/remote.h"
#include "io/protocols/auth/tokens/bearer.h"

namespace {

using namespace patronus::auth;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

std::string trimmed(const std::string& text) {
  const size_t begin = text.find_first_not_of(" \t");
  if (begin == std::string::npos) return "";
  return text.substr(begin, text.find_last_not_of(" \t") - begin + 1);
}

// The values according to a simple parser, which first splits at every semicolon.
std::vector<std::string> plain_reading(std::string_view header, std::string_view name) {
  std::vector<std::string> pairs(1);
  for (const char c : header) {
    if (c == ';') {
      pairs.emplace_back();
    } else {
      pairs.back().push_back(c);
    }
  }
  std::vector<std::string> values;
  for (const std::string& pair : pairs) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos || trimmed(pair.substr(0, equals)) != name) continue;
    std::string value = trimmed(pair.substr(equals + 1));
    const bool is_quoted = value.size() > 1 && value.front() == '"' && value.back() == '"';
    values.push_back(is_quoted ? value.substr(1, value.size() - 2) : value);
  }
  return values;
}

bool are_equal(const std::vector<std::string_view>& read, const std::vector<std::string>& plain) {
  return std::equal(read.begin(), read.end(), plain.begin(), plain.end());
}

void try_cookies(std::string_view header) {
  for (const std::string_view name : {"a", "patronus_refresh", "r"}) {
    require(are_equal(cookie_values(header, name), plain_reading(header, name)));
  }
  // Our cookie must be found after any other content.
  const std::string more = std::string(header) + ";ours=1";
  require(cookie_values(more, "ours").back() == "1");
}

void try_bearer(std::string_view header) {
  const auto read = read_bearer(header);
  if (read.ok()) {
    require(!read->text.empty() && read->text.size() <= patronus::limits::kTokenBytesMax);
    require(read->text.find_first_of(" \t,;\"\r\n") == std::string_view::npos);
    require(header.find(read->text) != std::string_view::npos);
  } else {
    require(!read.message().empty());
  }
}

void try_forwarded(std::string_view header) {
  const TrustedProxies loopback;
  const std::vector<std::string_view> values = {header};
  require(client_of("203.0.113.9", values, loopback).address == "203.0.113.9");
  const Client client = client_of("127.0.0.1", values, loopback);
  const auto address = patronus::parse_ip(client.address);
  require(address && address->address_text() == client.address);
  require(!address->is_v6 ? client.limit_key == client.address : client.limit_key.ends_with("/64"));
  const std::string appended = std::string(header) + ",198.51.100.1";
  const std::vector<std::string_view> more = {appended};
  require(client_of("127.0.0.1", more, loopback).address == "198.51.100.1");

  const auto parsed = TrustedProxies::parse(header);
  if (const auto* proxies = parsed.if_ok()) {
    require(patronus::parse_ip(client_of("127.0.0.1", values, *proxies).address).has_value());
  } else {
    require(!parsed.message().empty());
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  try_cookies(text);
  try_bearer(text);
  try_forwarded(text);
  return 0;
}
