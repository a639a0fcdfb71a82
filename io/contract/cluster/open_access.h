// Access that an administrator should close or confirm. The cluster's status lists the first few cases of
// each kind.
#pragma once

#include <string>
#include <vector>

#include "io/contract/route.h"

namespace patronus::contract {

struct UnconfirmedToken {
  BODY();
  std::string FIELD(id);
  std::string FIELD(name);
  std::string FIELD(reason);
  std::string FIELD(application, kOptional);
};

struct WiderRule {
  BODY();
  std::string FIELD(application);
  std::string FIELD(host);
  std::string FIELD(path);
  std::string FIELD(enclosing, "The path of the enclosing rule.");
};

struct MissingGroup {
  BODY();
  std::string FIELD(group);
  std::string FIELD(named_by, "A login rule or a namespace.");
};

struct OpenAccess {
  BODY("OpenAccess");
  std::vector<UnconfirmedToken> FIELD(tokens, kOptional,
                                      "API tokens that have outlived their creator's rights.");
  std::vector<WiderRule> FIELD(rules, kOptional,
                               "Login rules that admit more than their enclosing rule, unconfirmed.");
  std::vector<MissingGroup> FIELD(groups, kOptional,
                                  "Groups that are named in rules or grants, but do not exist.");
  std::vector<std::string> FIELD(
      unencrypted, kOptional,
      "Pairs of sites whose traffic is not encrypted, although one of them uses WireGuard.");
};

}  // namespace patronus::contract
