#include "io/programs/patronusctl/migration/common/target.h"

#include <set>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "core/state/accounts/api_token.h"
#include "core/state/kv/key_ops.h"
#include "io/base/text.h"
#include "io/contract/applications/activity.h"
#include "io/contract/applications/applications.h"
#include "io/contract/keys/namespaces.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

std::string protocol_name(MovedProtocol protocol) {
  return protocol == MovedProtocol::kRedis ? "Redis" : "etcd";
}

// The namespace that clients use if their token has no namespace of its own.
std::string shared_namespace(MovedProtocol protocol) {
  return protocol == MovedProtocol::kRedis ? "redis" : std::string(kSharedEtcdNamespace);
}

// Empty if the application doesn't use the protocol.
std::string namespace_of_clients(const contract::Application& application, MovedProtocol protocol) {
  if (protocol == MovedProtocol::kEtcd) return application.etcd_namespace;
  return application.redis ? application.name : "";
}

MoveTarget target_read_by(const std::string& application, const std::string& ns, MovedProtocol protocol) {
  return {ns,
          {CheckFinding::Level::kPassed, "namespace",
           "the " + protocol_name(protocol) + " namespace for " + application + " is " + ns}};
}

std::string other_namespace_text(const contract::Application& application, const std::string& ns,
                                 MovedProtocol protocol) {
  const std::string name = protocol_name(protocol);
  const std::string own = namespace_of_clients(application, protocol);
  if (own.empty()) {
    return name + " is not enabled for application " + application.name +
           "; enable it with patronusctl app set " + application.name + " --" + ascii_lower(name);
  }
  return name + " clients of " + application.name + " use namespace " + own + ", not " + ns + "; use --app " +
         application.name + " without --namespace";
}

MoveTarget target_of_application(Cluster& cluster, const TargetOptions& options) {
  const std::string name(trimmed(*options.app));
  if (name.empty()) throw Stop{kUsage, "--app requires an application name; see patronusctl app list"};
  const auto application = call(cluster, to(contract::kGetApplication, name));
  const std::string own = namespace_of_clients(*application, options.protocol);
  if (own.empty() || options.ns.value_or(own) != own)
    throw Stop{kError, other_namespace_text(*application, options.ns.value_or(""), options.protocol)};
  return target_read_by(name, own, options.protocol);
}

// True only if the cluster has confirmed that it has neither keys nor settings.
bool is_unused_namespace(Cluster& cluster, const std::string& ns, MovedProtocol protocol) {
  const int64_t databases = protocol == MovedProtocol::kRedis ? limits::kRedisDatabases : 1;
  for (int64_t number = 0; number < databases; ++number) {
    const auto space =
        attempt(cluster,
                to(contract::kGetNamespace, redis_database(ns, number)).query("consistency", "linearizable"));
    if (space->usage.keys > 0 || space->mod_revision || (number == 0 && !is_success(space))) return false;
  }
  return true;
}

MoveTarget target_of_namespace(Cluster& cluster, const std::string& ns, const TargetOptions& options) {
  const MovedProtocol protocol = options.protocol;
  const auto warn = [&](const char* code, std::string message) {
    return MoveTarget{ns, {CheckFinding::Level::kWarning, code, std::move(message)}};
  };
  const auto applications = items_of(cluster, to(contract::kListApplications), OnFailure::kSilence);
  std::vector<std::string> candidates;
  for (const contract::Application& application : applications) {
    const std::string own = namespace_of_clients(application, protocol);
    if (own == ns) return target_read_by(application.name, ns, protocol);
    if (!own.empty()) candidates.push_back(application.name);
  }
  const std::string owner = attempt(cluster, to(contract::kGetNamespace, ns)).result.application;
  for (const contract::Application& application : applications) {
    if (application.name == owner || application.name == ns)
      return warn("namespace_unread", other_namespace_text(application, ns, protocol));
  }
  constexpr size_t kCandidatesShown = 10;
  if (candidates.size() > kCandidatesShown) {
    candidates.resize(kCandidatesShown);
    candidates.emplace_back("...");
  }
  const std::string advice =
      candidates.empty() ? "" : "; use --app NAME to select an application (" + shown(candidates) + ")";
  const bool is_shared = ns == shared_namespace(protocol);
  // An import creates the shared namespace, which is right for a cluster without applications.
  const bool may_be_new = is_shared && options.imports && candidates.empty();
  if (!may_be_new && is_unused_namespace(cluster, ns, protocol)) {
    const std::string missing = "namespace " + ns + " does not exist";
    if (options.imports)
      return warn("namespace_missing", missing + " yet, and no application uses it" + advice);
    return {ns, {CheckFinding::Level::kProblem, "namespace_missing", missing + advice}};
  }
  if (is_shared) return target_read_by("tokens that belong to no application", ns, protocol);
  return warn("namespace_unread",
              "no application uses " + ns + " as its " + protocol_name(protocol) + " namespace" + advice);
}

}  // namespace

MoveTarget resolve_target(Cluster& cluster, const TargetOptions& options) {
  const std::string ns = options.ns.value_or(shared_namespace(options.protocol));
  if (const std::optional<std::string> error = namespace_fault(ns)) throw Stop{kUsage, *error};
  return options.app ? target_of_application(cluster, options) : target_of_namespace(cluster, ns, options);
}

void accept_target(Cluster& cluster, const TargetOptions& options, const MoveTarget& target,
                   bool overwrites) {
  if (target.finding.level == CheckFinding::Level::kProblem) throw Stop{kError, target.finding.message};
  if (target.is_doubtful()) print_warning(target.finding.message);
  if (!options.imports || !overwrites) return;
  const std::vector<std::string> hosts = connected_hosts(cluster, target.ns, options.protocol);
  if (!hosts.empty() && !may_go_on(cluster, "overwrite keys in namespace " + target.ns +
                                                ", whose clients are already connected from " + shown(hosts)))
    throw Stop{kUsage};
}

std::vector<std::string> connected_hosts(Cluster& cluster, const std::string& ns, MovedProtocol protocol) {
  const std::string application = attempt(cluster, to(contract::kGetNamespace, ns)).result.application;
  if (application.empty()) return {};
  const auto clients =
      attempt(cluster, to(contract::kGetApplicationClients, application).query("limit", "1000"));
  std::set<std::string> hosts;
  for (const contract::ConnectedClient& client : clients->items) {
    if (client.protocol == ascii_lower(protocol_name(protocol)))
      hosts.insert(client.address.substr(0, client.address.rfind(':')));
  }
  return {hosts.begin(), hosts.end()};
}

}  // namespace patronus::ctl
