// Applies changes to the login rules of a host. Adding a restriction must never grant access. So a new rule
// inherits omitted fields from the rule that applied before, and a rule that admits anyone new (a widening)
// needs an administrator's confirmation.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/state/rights/application.h"

namespace patronus::api {

// A validated rule from a request. nullopt means that the request omits the field.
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
  LoginRule refusing;  // refuses somebody whom `rule` would admit
};

struct ChangedRules {
  std::vector<LoginRule> rules = {};      // in the order of their paths
  std::optional<Widening> widening = {};  // the first widening without RuleChange::may_widen
};

// `changes` lists all rules that the host should have; they replace `present`.
[[nodiscard]] ChangedRules change_rules(const std::vector<LoginRule>& present,
                                        std::vector<RuleChange> changes);

// A rule for a shorter path that refuses somebody whom `rule` admits; null if there is none, or if `rule` is
// public. `rules` are in the order of their paths.
[[nodiscard]] const LoginRule* narrower_enclosing(const std::vector<LoginRule>& rules, const LoginRule& rule);

// For a restore: returns `rules`, except that `later` wins at each path where it is stricter. If `later` also
// admits somebody new at such a path and `is_trusted` is false, that path admits nobody. nullopt if nothing
// changes.
[[nodiscard]] std::optional<std::vector<LoginRule>> narrowed_rules(const std::vector<LoginRule>& rules,
                                                                   const std::vector<LoginRule>& later,
                                                                   bool is_trusted);

}  // namespace patronus::api
