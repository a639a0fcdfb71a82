// Adding a restriction must never give access. So a rule takes what a request leaves out from the rule that
// has applied so far, and a rule that admits anybody new needs the word of an administrator.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/state/rights/application.h"

namespace patronus::api {

// A rule as a request has it, with valid values. nullopt: the request doesn't say.
struct RuleChange {
  std::string path;
  bool is_public = false;
  std::optional<UserRole> role = {};
  std::optional<std::vector<std::string>> groups = {};
  std::optional<std::vector<std::string>> methods = {};
  std::optional<std::vector<Network>> networks = {};
  std::optional<bool> needs_factor = {};
  bool may_widen = false;
};

struct Widening {
  LoginRule rule;
  LoginRule refusing;  // whom the other would admit
};

struct ChangedRules {
  std::vector<LoginRule> rules = {};      // in the order of their paths
  std::optional<Widening> widening = {};  // the first one that its wish doesn't allow
};

// `wishes` are all rules that the host shall have instead of `present`.
[[nodiscard]] ChangedRules change_rules(const std::vector<LoginRule>& present,
                                        std::vector<RuleChange> wishes);

// A rule for a shorter path that refuses somebody whom `rule` admits; null if there is none, or if `rule` is
// public. `rules` are in the order of their paths.
[[nodiscard]] const LoginRule* narrower_enclosing(const std::vector<LoginRule>& rules, const LoginRule& rule);

// For a restore: `rules`, but at each path where `later` refuses somebody whom they admit, those of `later`.
// Where `later` also admits somebody new and isn't trusted, nobody is admitted. nullopt if nothing changes.
[[nodiscard]] std::optional<std::vector<LoginRule>> narrowed_rules(const std::vector<LoginRule>& rules,
                                                                   const std::vector<LoginRule>& later,
                                                                   bool is_trusted);

}  // namespace patronus::api
