// patronusctl personal-token: the tokens with which a user's own programs reach web applications.
#include "io/programs/patronusctl/client/commands.h"

#include <string>
#include <vector>

#include "io/base/values/duration.h"
#include "io/contract/accounts/personal_tokens.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

struct PersonalTokenOptions {
  contract::NewPersonalToken wanted;
  std::string expires = "30d";
  std::string token;
};

int add_personal_token(Cluster& cluster, const PersonalTokenOptions& options) {
  // A number alone would be read as seconds.
  const bool has_unit = options.expires.find_first_not_of("0123456789") != std::string::npos;
  const int64_t seconds = has_unit ? in_ms(parse_duration(options.expires).value_or(Duration{0})) / 1000 : 0;
  if (seconds < 1 || seconds > limits::kPersonalTokenSecondsMax)
    throw Stop{kUsage,
               "invalid --expires '" + options.expires + "': expected a duration of up to 366d, such as 90d"};
  contract::NewPersonalToken body = options.wanted;
  body.ttl_seconds = seconds;
  const auto made = call(cluster, to(contract::kCreatePersonalToken).with(body));
  // Standard output has the token alone.
  tell(cluster, made, made->token);
  cluster.printer().for_people([&] {
    flush_output();
    print_error("this token will not be shown again; use it as your password for " +
                shown(made->applications) + " until " + shown(made->expires_at));
  });
  return kOk;
}

int list_personal_tokens(Cluster& cluster) {
  return print_list(cluster, to(contract::kListPersonalTokens), [](const contract::PersonalToken& token) {
    return Rows{{"TOKEN", token.id},
                {"NAME", token.name},
                {"APPLICATIONS", shown(token.applications)},
                {"EXPIRES", shown(token.expires_at)},
                {"LAST USED", shown(token.last_used_at)}};
  });
}

int revoke_personal_token(Cluster& cluster, const PersonalTokenOptions& options) {
  std::vector<std::string> ids;
  if (!options.token.starts_with("personal-token-")) {
    for (const contract::PersonalToken& own : items_of(cluster, to(contract::kListPersonalTokens))) {
      if (own.name == options.token) ids.push_back(own.id);
    }
    // Don't repeat the argument: it may be the token's secret.
    if (ids.empty())
      throw Stop{kError, "you have no token with that name; see patronusctl personal-token list"};
    if (ids.size() > 1)
      throw Stop{kError, "multiple tokens have that name; specify one by ID: " + shown(ids)};
  }
  const std::string& id = ids.empty() ? options.token : ids.front();
  call(cluster, to(contract::kRevokePersonalToken, id));
  return print_done(cluster, "revoked", "revoked personal token " + options.token);
}

}  // namespace

void add_personal_token_commands(const Verb& top) {
  auto& options = top.keep<PersonalTokenOptions>();
  const Verb token =
      top.group("personal-token", "Manage your personal tokens for git and other web application clients.");
  token.add("add",
            "Create a token that authenticates as you to the given applications. You must have logged in "
            "within the last ten minutes.",
            {add_personal_token, options},
            {{"NAME", options.wanted.name, "a descriptive name for the token"},
             Option("--app", options.wanted.applications, "application name or host; may be repeated")
                 .required()
                 .repeated()
                 .with_commas(),
             Option("--expires", options.expires, "token lifetime").with_default()});
  token.add("list", "List your personal tokens.", list_personal_tokens);
  token.add("revoke", "Revoke a personal token. Administrators can revoke any user's token by ID.",
            {revoke_personal_token, options}, {{"TOKEN", options.token, "token name or ID"}});
}

}  // namespace patronus::ctl
