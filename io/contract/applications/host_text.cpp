#include "io/contract/applications/host_text.h"

#include <utility>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "io/base/unicode.h"
#include "io/base/values/address.h"
#include "io/base/values/url.h"
#include "io/protocols/auth/remote.h"

namespace patronus::api {
namespace {

// Removes a trailing dot. Returns false if the name is not a valid DNS name.
bool normalize_dns_name(std::string& name) {
  if (name.ends_with('.')) name.pop_back();
  return !("." + name + ".").contains("..") && name.find_first_of("%:") == std::string::npos;
}

}  // namespace

std::optional<std::string> normalize_host(std::string& host) {
  const Url url(ascii_lower(without_stray_spaces(host)));
  const std::string text = url.text();
  if (url.scheme == "http") return "uses plain HTTP, but login requires HTTPS";
  if (url.rest.size() > 1) return "must not include a path; each application requires its own host";
  if (text.contains('*')) return "must not contain wildcards; list each host separately";
  if (!is_ascii(text)) return "contains non-ASCII characters; use the Punycode (xn--) form";
  std::optional<Address> address =
      url.scheme.empty() || url.scheme == "https" ? url.bare_address(443) : std::nullopt;
  if (!address || !normalize_dns_name(address->host))
    return "is not a valid host; expected a name such as wiki.example.org or wiki.example.org:8443";
  host = address->port == 443 ? address->host : address->text();
  return std::nullopt;
}

std::optional<std::string> normalize_upstream(std::string& upstream) {
  constexpr const char* kInvalid =
      "is not a valid address; expected host:port, such as 10.0.0.7:3000 or wiki1.internal:3000";
  const Url url(ascii_lower(without_stray_spaces(upstream)));
  const bool has_tls = url.scheme == "https" || url.scheme == "https+insecure";
  // Without a scheme, there is no default port.
  std::optional<Address> address = url.bare_address(url.scheme.empty() ? 0 : has_tls ? 443 : 80);
  if (!address || (!url.scheme.empty() && url.scheme != "http" && !has_tls)) return kInvalid;
  // HAProxy doesn't read /etc/hosts.
  if (address->host == "localhost") address->host = "127.0.0.1";
  if (std::optional<std::string> misread = misread_address(address->text())) return misread;
  if (const std::optional<Network> ip = parse_ip(address->host)) {
    address->host = ip->address_text();
    if (address->host == "0.0.0.0" || address->host == "::")
      return "is a wildcard listen address; specify an address that the load balancer can connect to";
  } else if (!normalize_dns_name(address->host) ||
             address->host.find_first_not_of("0123456789.") == std::string::npos) {
    return kInvalid;
  }
  std::string normal = (has_tls ? url.scheme + "://" : "") + address->text();
  if (normal.size() > limits::kAddressBytesMax) return "is too long";
  upstream = std::move(normal);
  return std::nullopt;
}

}  // namespace patronus::api
