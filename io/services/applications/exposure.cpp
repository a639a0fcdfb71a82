#include "io/services/applications/exposure.h"

#include <algorithm>

#include "core/base/limits.h"

namespace patronus::api {
namespace {

// Another load balancer than ours may send all hosts without upstreams to one server.
bool may_share_a_server(const LoginHost& one, const LoginHost& other) {
  return one.upstreams.empty() || other.upstreams.empty() ||
         std::ranges::find_first_of(one.upstreams, other.upstreams) != one.upstreams.end();
}

// A rule of `other` that keeps somebody out, at a path for which `host` has none. Null if there is none.
const LoginRule* missing_rule(const LoginHost& host, const LoginHost& other) {
  const auto found = std::ranges::find_if(other.rules, [&](const LoginRule& rule) {
    const bool restricts = !rule.is_public && rule != LoginRule{rule.path};
    const auto own = std::ranges::lower_bound(host.rules, rule.path, {}, &LoginRule::path);
    return restricts && (own == host.rules.end() || own->path != rule.path || *own == LoginRule{rule.path});
  });
  return found == other.rules.end() ? nullptr : &*found;
}

}  // namespace

std::vector<std::string> exposures_of(const StateView& store, const std::string& name,
                                      const Application& application) {
  std::vector<std::string> found;
  const auto& configured = store.registry().configured();
  for (const std::string& ns : application.namespaces(name)) {
    if (const auto own = configured.find(ns); own != configured.end() && !own->second.is_private) {
      found.push_back(ns + " has its own settings and is not private; run patronusctl namespace set " + ns +
                      " --private to make it private");
    }
  }
  for (const LoginHost& host : application.hosts) {
    for (const LoginHost& other : application.hosts) {
      store.meter().add((other.rules.size() + other.upstreams.size()) * limits::kRedisFindWork);
      const LoginRule* rule =
          &host != &other && may_share_a_server(host, other) ? missing_rule(host, other) : nullptr;
      if (rule == nullptr) continue;
      found.push_back(other.host + " restricts " + rule->path + ", but " + host.host +
                      " does not; if both serve the same pages, give them the same rules");
      break;
    }
  }
  return found;
}

}  // namespace patronus::api
