#include "io/programs/patronusctl/commands/accounts/accounts.h"

#include <vector>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/contract/accounts/tokens.h"
#include "io/contract/accounts/users.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {

std::string user_id(Cluster& cluster, const std::string& user) {
  if (!user.contains('@')) return user;
  // An exact match takes precedence over a normalized match, as it does at login.
  const std::string exact = ascii_lower(trimmed(user));
  const std::string normal = normal_email(user);
  std::string similar;
  for (const contract::User& account : items_of(cluster, to(contract::kListUsers))) {
    if (account.email == exact) return account.id;
    if (account.email == normal || (similar.empty() && normal_email(account.email) == normal))
      similar = account.id;
  }
  if (!similar.empty()) return similar;
  throw Stop{kError, "user " + user + " not found; see patronusctl user list"};
}

std::string token_id(Cluster& cluster, const std::string& token) {
  std::vector<std::string> ids;
  for (const contract::Token& listed : items_of(cluster, to(contract::kListTokens))) {
    if (listed.id == token) return listed.id;
    if (listed.name == token) ids.push_back(listed.id);
  }
  if (ids.size() == 1) return ids.front();
  // Don't repeat the argument: it may be the token's secret.
  throw Stop{kError, ids.empty() ? "no token found with that name or ID; see patronusctl token list"
                                 : "multiple tokens have that name; specify one by ID: " + shown(ids)};
}

}  // namespace patronus::ctl
