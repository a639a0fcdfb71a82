#include "io/services/applications/exposure.h"

#include <algorithm>

#include "core/base/limits.h"
#include "io/services/applications/rule_changes.h"

namespace patronus::api {
namespace {

// A third-party load balancer may send all hosts without upstreams to the same server.
bool may_share_a_server(const LoginHost& host, const LoginHost& other) {
  return host.upstreams.empty() || other.upstreams.empty() ||
         std::ranges::find_first_of(host.upstreams, other.upstreams) != host.upstreams.end();
}

// Finds a restricting rule of `other` for a path that `host` doesn't restrict. Null if there is none.
const LoginRule* missing_rule(const LoginHost& host, const LoginHost& other) {
  const auto found = std::ranges::find_if(other.rules, [&](const LoginRule& rule) {
    const auto is_plain = [](const LoginRule& candidate) {
      return candidate == LoginRule{.path = candidate.path, .is_widened = candidate.is_widened};
    };
    const bool restricts = !rule.is_public && !is_plain(rule);
    const auto own = std::ranges::lower_bound(host.rules, rule.path, {}, &LoginRule::path);
    return restricts && (own == host.rules.end() || own->path != rule.path || is_plain(*own));
  });
  return found == other.rules.end() ? nullptr : &*found;
}

}  // namespace

std::vector<contract::WiderRule> wider_rules_of(const StateView& store, const std::string& name,
                                                const Application& application) {
  std::vector<contract::WiderRule> found;
  for (const LoginHost& host : application.hosts) {
    store.meter().add(host.rules.size() * limits::kRedisFindWork);
    for (const LoginRule& rule : host.rules) {
      if (const LoginRule* enclosing = rule.is_widened ? nullptr : narrower_enclosing(host.rules, rule))
        found.push_back({name, host.host, rule.path, enclosing->path});
    }
  }
  return found;
}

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
  for (const contract::WiderRule& rule : wider_rules_of(store, name, application)) {
    found.push_back(rule.host + rule.path + " admits users whom the rule for " + rule.enclosing +
                    " refuses; narrow it with patronusctl app rule add " + name +
                    " --path PATH, or confirm it with --widen");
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
