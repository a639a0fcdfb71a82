// Access that an administrator should close or confirm. The cluster's status lists some of each kind.
#pragma once

#include <string>
#include <vector>

#include "io/contract/route.h"

namespace patronus::contract {

struct UnconfirmedToken {
  std::string id = {};
  std::string name = {};
  std::string reason = {};
  std::string application = {};

  Object table() {
    return {{"id", id}, {"name", name}, {"reason", reason}, {"application", application, kOptional}};
  }
};

struct WiderRule {
  std::string application = {};
  std::string host = {};
  std::string path = {};
  std::string enclosing = {};

  Object table() {
    return {{"application", application},
            {"host", host},
            {"path", path},
            {"enclosing", enclosing, "The path of the enclosing rule."}};
  }
};

struct MissingGroup {
  std::string group = {};
  std::string named_by = {};

  Object table() { return {{"group", group}, {"named_by", named_by, "A login rule or a namespace."}}; }
};

struct OpenAccess {
  std::vector<UnconfirmedToken> tokens = {};
  std::vector<WiderRule> rules = {};
  std::vector<MissingGroup> groups = {};
  std::vector<std::string> unencrypted = {};

  Object table() {
    return {
        "OpenAccess",
        {{"tokens", tokens, kOptional, "API tokens that have outlived their creator's rights."},
         {"rules", rules, kOptional, "Login rules that admit more than their enclosing rule, unconfirmed."},
         {"groups", groups, kOptional, "Groups that are named in rules or grants, but do not exist."},
         {"unencrypted", unencrypted, kOptional,
          "Pairs of sites whose traffic is not encrypted, although one of them uses WireGuard."}}};
  }
};

}  // namespace patronus::contract
