#include "io/base/values/url.h"

namespace patronus {

Url::Url(std::string_view text, bool has_raw_login) {
  if (const size_t colon = text.find("://"); colon != std::string_view::npos && colon > 0) {
    scheme = text.substr(0, colon);
    text.remove_prefix(colon + 3);
  }
  const size_t at = text.rfind('@', has_raw_login ? text.size() : text.find_first_of("/?#"));
  if (at != std::string_view::npos) {
    login = text.substr(0, at);
    text.remove_prefix(at + 1);
  }
  authority = text.substr(0, text.find_first_of("/?#"));
  rest = text.substr(authority.size());
}

std::optional<Address> Url::address(uint16_t usual_port) const {
  const bool has_port = authority.contains(':') && !authority.ends_with(']');
  return parse_address(has_port ? authority : authority + ":" + std::to_string(usual_port));
}

std::optional<Address> Url::bare_address(uint16_t usual_port) const {
  return !login && (rest.empty() || rest == "/") ? address(usual_port) : std::nullopt;
}

std::string Url::without_scheme() const { return (login ? *login + "@" : "") + authority + rest; }

std::string Url::text() const { return (scheme.empty() ? "" : scheme + "://") + without_scheme(); }

}  // namespace patronus
