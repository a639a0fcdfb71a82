// The verbs for tokens of programs: token add, list, revoke, confirm, certificate.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/accounts/api_token.h"
#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/contract/accounts/tokens.h"
#include "io/contract/keys/namespaces.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/accounts/accounts.h"
#include "io/programs/patronusctl/commands/accounts/token_certificate.h"

namespace patronus::ctl {
namespace {

using ListedTokens = std::vector<contract::ListedToken>;

struct TokenGiven {
  std::string id;
  contract::NewToken wanted{.role = "viewer"};
  std::vector<std::string> hosts;
  bool is_private = false;
  std::string out;
};

// Makes all namespaces of the token private, and keeps their other settings. No program must start with the
// token while its keys are open to others.
void make_private(Cluster& cluster, const contract::NewToken& token, const std::string& id) {
  std::vector<std::string> names = token.namespaces;
  for (int64_t number = 0; !token.redis_namespace.empty() && number < limits::kRedisDatabases; ++number)
    names.push_back(redis_database(token.redis_namespace, number));
  if (!token.etcd_namespace.empty()) names.push_back(token.etcd_namespace);
  const auto change = [](contract::Namespace& space) {
    space.settings.is_private = true;
    space.settings.admits_earlier_tokens = false;
  };
  try {
    for (const std::string& name : names) {
      const auto space = call(cluster, to(contract::kGetNamespace, name));
      if (!space->settings.is_private || space->settings.admits_earlier_tokens)
        update(cluster, to(contract::kPutNamespace, name), change);
    }
  } catch (const Stop& stop) {
    const bool is_revoked = attempt(cluster, to(contract::kRevokeToken, id).repeatable()).status == 204;
    throw Stop{stop.code, "could not make all namespaces private, so the token is not shown; " +
                              (is_revoked ? "it has been revoked" : "run patronusctl token revoke " + id)};
  }
}

// A name stands for 16 namespaces, and some of those may be another program's.
void warn_of_used_databases(Cluster& cluster, const std::string& name, const ListedTokens& tokens) {
  if (std::ranges::contains(tokens, name, &contract::Token::redis_namespace)) return;
  for (int64_t number = 1; number < limits::kRedisDatabases; ++number) {
    const std::string ns = redis_database(name, number);
    const auto space = attempt(cluster, to(contract::kGetNamespace, ns));
    if (space->mod_revision || space->usage.keys != 0)
      print_warning("namespace " + ns + " already exists and will be used as this token's Redis database " +
                    std::to_string(number));
  }
}

int add_token(Cluster& cluster, const TokenGiven& given) {
  contract::NewToken wanted = given.wanted;
  const std::string& redis = wanted.redis_namespace;
  const bool is_limited = !wanted.namespaces.empty() || !redis.empty() || !wanted.etcd_namespace.empty();
  if (given.is_private && !is_limited)
    throw Stop{kUsage, "--private requires at least one namespace; add --namespace, --redis or --etcd"};
  const ListedTokens others =
      redis.empty() ? ListedTokens() : items_of(cluster, to(contract::kListTokens), OnFailure::kSilence);
  // An explicit empty list, so that a node that cannot restrict hosts refuses the token.
  if (!given.hosts.empty() || (wanted.role == "member" && !is_limited)) wanted.hosts = given.hosts;
  // A number alone is more likely a year than seconds.
  const bool has_unit = wanted.expires_at.find_first_not_of("0123456789") != std::string::npos;
  if (const std::optional<Duration> life = has_unit ? parse_duration(wanted.expires_at) : std::nullopt)
    wanted.expires_at = rfc3339(wall_now_ms() + in_ms(*life));
  const auto made = call(cluster, to(contract::kCreateToken).with(wanted));
  if (!redis.empty()) warn_of_used_databases(cluster, redis, others);
  if (given.is_private) make_private(cluster, wanted, made->id);
  // Standard output has the token alone, for T=$(patronusctl token add ...).
  tell(cluster, made, made->token);
  cluster.printer().for_people([&] {
    flush_output();
    print_error("this token will not be shown again; its ID is " + made->id);
  });
  return kOk;
}

std::string scope_text(const contract::Token& token) {
  std::vector<std::string> names = token.namespaces;
  if (!token.redis_namespace.empty()) names.push_back(token.redis_namespace + " (Redis databases)");
  if (!token.etcd_namespace.empty()) names.push_back(token.etcd_namespace + " (etcd keys)");
  const std::string scope = token.role == "member" ? "as granted" : names.empty() ? "all" : shown(names);
  return scope + (token.hosts && !token.hosts->empty() ? "; hosts: " + shown(token.hosts) : "");
}

std::string role_of_token(const contract::ListedToken& token) {
  if (token.suspended) return "suspended";
  return token.role + (token.capped_from.empty() ? "" : " (capped from " + token.capped_from + ")") +
         (token.unconfirmed.empty() ? "" : " (unconfirmed)");
}

int list_tokens(Cluster& cluster) {
  return print_list(cluster, to(contract::kListTokens), [](const contract::ListedToken& token) {
    return Rows{{"TOKEN", token.id},
                {"NAME", token.name},
                {"ROLE", role_of_token(token)},
                {"NAMESPACES", scope_text(token)},
                {"CREATED", shown(token.created_at)},
                {"EXPIRES", shown(token.expires_at)},
                {"LAST USED", shown(token.last_used_at)}};
  });
}

// A name that overlaps with another one gets a new token only while it has one.
void warn_of_lost_name(const std::string& name, const ListedTokens& tokens) {
  if (name.empty() || std::ranges::count(tokens, name, &contract::Token::redis_namespace) > 1) return;
  for (const contract::Token& one : tokens) {
    const std::string other = shown(one.redis_namespace);
    for (int64_t number = 1; number < limits::kRedisDatabases; ++number) {
      if (redis_database(name, number) != other && redis_database(other, number) != name) continue;
      return print_warning("once this token is revoked, no new token can use the name " + name +
                           ", which overlaps with " + other + "; create its replacement first");
    }
  }
}

int revoke_token(Cluster& cluster, const TokenGiven& given) {
  const ListedTokens tokens = items_of(cluster, to(contract::kListTokens), OnFailure::kSilence);
  std::string step = "revoke token " + given.id;
  for (const contract::ListedToken& token : tokens) {
    if (token.id != given.id) continue;
    warn_of_lost_name(token.redis_namespace, tokens);
    step = "revoke token " + token.name;
    if (token.last_used_at.unix_ms != 0) step += " (last used at " + shown(token.last_used_at) + ")";
  }
  if (!may_go_on(cluster, step)) return kUsage;
  call(cluster, to(contract::kRevokeToken, given.id).repeatable());
  return print_done(cluster, "revoked", "revoked token " + given.id);
}

int confirm_token(Cluster& cluster, const TokenGiven& given) {
  call(cluster, to(contract::kConfirmToken, token_id(cluster, given.id)).repeatable());
  return print_done(cluster, "confirmed",
                    "confirmed token " + given.id + "; it now counts as created by you");
}

int certify_token(Cluster& cluster, const TokenGiven& given) {
  return make_token_certificate(cluster, given.id, given.out);
}

}  // namespace

void add_token_commands(const Verb& top) {
  auto& given = top.keep<TokenGiven>();
  contract::NewToken& wanted = given.wanted;
  const Options new_token{
      {"NAME", wanted.name, "a descriptive name for the token"},
      Option("--role", wanted.role, "member, viewer, operator or admin")
          .one_of(contract::kRole.choices)
          .with_default(),
      Option("--namespace", wanted.namespaces,
             "restrict the token to keys in this namespace; may be repeated [everything the role allows]")
          .repeated(),
      Option("--host", given.hosts,
             "allow access to the web application at this host; may be repeated [none for the member role, "
             "otherwise all hosts]"),
      Option("--redis", wanted.redis_namespace,
             "give the token its own 16 Redis databases: namespaces NAME and NAME-1 to NAME-15, which become "
             "private. The token is "
             "restricted to these and any given with --namespace")
          .type_name("NAME"),
      Option("--etcd", wanted.etcd_namespace,
             "use this namespace for the etcd API instead of the shared one, and make it private. The token "
             "is restricted to the "
             "specified namespaces")
          .type_name("NAME"),
      {"--private", given.is_private, "make these namespaces private even if others already use them"},
      {"--expires", wanted.expires_at,
       "a date or time such as 2030-01-31 or 2030-01-31T12:00:00Z, or a duration such as 90d [never]"}};
  const Verb token = top.group("token", "Manage API tokens (administrators only).");
  token.add("list", "List all tokens. Secrets are not shown.", list_tokens);
  token.add("add", "Create a token and print it.", {add_token, given}, new_token);
  token.add("revoke", "Revoke a token on every node.", {revoke_token, given},
            {{"ID", given.id, "token ID, from token list"}});
  token.add("confirm", "Confirm that a token is still needed, and take it over from its creator.",
            {confirm_token, given}, {{"NAME", given.id, "token name or ID"}});
  token.add("certificate",
            "Create a client certificate that etcd gRPC clients can use instead of the token. It is valid "
            "only as long as the token is. The private key never leaves this machine.",
            {certify_token, given},
            {{"NAME", given.id, "token name or ID"},
             Option("--out", given.out, "write PATH.crt and PATH.key [the token's name]").type_name("PATH")});
}

}  // namespace patronus::ctl
