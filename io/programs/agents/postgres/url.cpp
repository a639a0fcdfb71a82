#include "io/programs/agents/postgres/url.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/programs/agents/postgres/libpq.h"

namespace patronus::ctl::postgres {
namespace {

constexpr std::string_view kUrlExample = "postgres://USER@HOST:5432/DATABASE";
constexpr std::string_view kEncodingAdvice =
    "in the password, encode @ as %40, / as %2F, & as %26, % as %25 and a space as %20, or set PGPASSWORD "
    "instead";

// libpq ends the user and the password at the first '@', unless a '/' comes before it.
bool has_stray_at_sign(std::string_view rest) {
  const size_t first = rest.find_first_of("@/");
  if (first != std::string_view::npos && rest[first] == '@') {
    if (rest.substr(0, first).contains("password=")) return true;
    rest.remove_prefix(first + 1);
  }
  return rest.substr(0, rest.find('?')).contains('@');
}

// A colon between the scheme and an '@' may start a password.
bool may_have_password(const std::string& url) {
  const size_t colon = url.find(':', url.find(':') + 1);
  return url.find('@', colon) != std::string::npos || ascii_lower(url).contains("password");
}

// libpq's message, up to where it quotes the input.
std::string without_input(std::string_view message) {
  size_t quote = message.find('"');
  while (quote != std::string_view::npos && message.substr(quote, 3) == "\"=\"")
    quote = message.find('"', quote + 3);
  return std::string(message.substr(0, quote)) + (quote == std::string_view::npos ? "" : "…");
}

// libpq checks ports only when it connects. In a URL without "@HOST", it would take the password for a port.
bool has_valid_ports(const PQconninfoOption* option) {
  for (; option->keyword != nullptr; ++option) {
    if (std::string_view(option->keyword) == "port" && option->val != nullptr)
      return std::string_view(option->val).find_first_not_of("0123456789, ") == std::string_view::npos;
  }
  return true;
}

std::optional<std::string> url_syntax_error(const std::string& url) {
  const Libpq& pq = libpq();
  char* error = nullptr;
  if (PQconninfoOption* options = pq.parse_options(url.c_str(), &error)) {
    const bool has_ports = has_valid_ports(options);
    pq.free_options(options);
    if (has_ports) return std::nullopt;
    return "invalid port number; expected postgres://USER:PASSWORD@HOST:PORT/DATABASE";
  }
  std::string message(trimmed(error == nullptr ? "out of memory" : error));
  pq.free_memory(error);
  if (!may_have_password(url)) return message;
  if (!url.contains("://"))
    return without_input(message) + "; enclose the password in single quotes if it contains spaces";
  return without_input(message) + "; " + std::string(kEncodingAdvice);
}

}  // namespace

std::optional<std::string> url_fault(const std::string& url) {
  const bool is_url = url.starts_with("postgres://") || url.starts_with("postgresql://");
  const size_t scheme_end = url.find("://");
  if (!is_url && url.find('=') >= std::min(scheme_end, url.size()))
    return "the URL must start with postgres:// or postgresql://, as in " + std::string(kUrlExample);
  if (is_url && has_stray_at_sign(std::string_view(url).substr(scheme_end + 3)))
    return "the URL contains an unexpected @; " + std::string(kEncodingAdvice);
  if (const std::optional<std::string> fault = url_syntax_error(url)) return "invalid URL: " + *fault;
  return std::nullopt;
}

}  // namespace patronus::ctl::postgres
