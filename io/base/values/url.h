// The parts of a URL, exactly as they are written. libcurl's parser can't serve here: it refuses blanks in a
// path and slashes in a password, and turns the host 010.0.0.1 into 8.0.0.1 silently.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/base/values/address.h"

namespace patronus {

struct Url {
  // Any text can be split; the caller checks the parts. With `has_raw_login`, the login ends at the text's
  // last '@', so that a password may have any character.
  explicit Url(std::string_view text, bool has_raw_login = false);

  std::string scheme;                // empty if the text has none
  std::optional<std::string> login;  // "user:password"
  std::string authority;             // the host, and the port if there is one
  std::string rest;                  // path, query and fragment

  // The host and port; `usual_port` is the default port. nullopt if the host or the port is invalid.
  [[nodiscard]] std::optional<Address> address(uint16_t usual_port) const;
  // Like address(), but also nullopt if the URL has a login, or more than "/" after the port.
  [[nodiscard]] std::optional<Address> bare_address(uint16_t usual_port) const;
  [[nodiscard]] std::string without_scheme() const;
  [[nodiscard]] std::string text() const;
};

}  // namespace patronus
