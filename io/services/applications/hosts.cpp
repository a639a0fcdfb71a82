#include "io/services/applications/hosts.h"

#include <algorithm>
#include <optional>

#include "io/base/unicode.h"
#include "io/base/values/address.h"
#include "io/node/operations/access.h"

namespace patronus::api {

std::vector<LoginHost> check_hosts(json::Fields& in, const View& node, const std::string& name,
                                   const std::vector<contract::LoginHost>& given) {
  std::vector<LoginHost> hosts;
  if (in.is_wrong("hosts")) return hosts;
  for (const contract::LoginHost& one : given) {
    const std::string host = host_in_url(without_stray_spaces(one.host)).value_or("");
    const std::string_view owner = node.state.registry().application_at(host);
    if (host.empty()) {
      in.error("hosts", "has '" + one.host + "', which is no host such as wiki.example.org");
    } else if (std::ranges::count(hosts, host, &LoginHost::host) > 0) {
      in.error("hosts", "has " + host + " twice");
    } else if (!owner.empty() && owner != name) {
      in.error("hosts", "has " + host + ", which belongs to the application " + std::string(owner));
    }
    hosts.push_back({host, one.upstreams});
    for (const contract::LoginRule& rule : one.rules)
      hosts.back().rules.push_back({rule.path, rule.is_public, role_of(rule.role).value(), rule.groups});
  }
  return hosts;
}

std::vector<contract::LoginHost> hosts_body(const std::vector<LoginHost>& hosts) {
  std::vector<contract::LoginHost> body;
  for (const LoginHost& one : hosts) {
    body.push_back({one.host, one.upstreams});
    for (const LoginRule& rule : one.rules)
      body.back().rules.push_back(
          {rule.path, rule.is_public, std::string(role_text(rule.role)), rule.groups});
  }
  return body;
}

}  // namespace patronus::api
