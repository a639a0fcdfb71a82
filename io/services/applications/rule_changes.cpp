#include "io/services/applications/rule_changes.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "io/services/applications/login_rules.h"

namespace patronus::api {
namespace {

using Alternatives = std::span<const LoginRule>;

Alternatives rules_at(const std::vector<LoginRule>& rules, std::string_view path) {
  return std::ranges::equal_range(rules, path, {},
                                  [](const LoginRule& rule) { return std::string_view(rule.path); });
}

Alternatives rules_around(const std::vector<LoginRule>& rules, std::string_view path) {
  while (path.size() > 1) {
    path = path.substr(0, std::max<size_t>(path.rfind('/'), 1));
    if (const Alternatives found = rules_at(rules, path); !found.empty()) return found;
  }
  return {};
}

// True if each item of `some` is covered by an item of `all`. An empty list stands for "everything".
bool is_part_of(const auto& some, const auto& all, const auto& covers) {
  return all.empty() || (!some.empty() && std::ranges::all_of(some, [&](const auto& item) {
           return std::ranges::any_of(all, [&](const auto& other) { return covers(other, item); });
         }));
}

// True if `wide` admits every request that `rule` admits, however group memberships change. `rule` must not
// be public.
bool admits_all_of(const LoginRule& wide, const LoginRule& rule) {
  const LoginConditions& outer = wide.conditions;
  const LoginConditions& inner = rule.conditions;
  return includes(rule.role, wide.role) && (inner.needs_factor || !outer.needs_factor) &&
         is_part_of(
             rule.groups, wide.groups,
             [](const std::string& a, const std::string& b) { return a == b || b == kDeletedGroup; }) &&
         is_part_of(inner.methods, outer.methods,
                    [](const std::string& a, const std::string& b) {
                      return a == b || (a == "GET" && b == "HEAD");
                    }) &&
         is_part_of(inner.networks, outer.networks,
                    [](const Network& a, const Network& b) { return a.contains(b); });
}

const LoginRule* narrower_among(Alternatives others, const LoginRule& rule) {
  const auto admits = [&](const LoginRule& other) { return admits_all_of(other, rule); };
  return others.empty() || rule.is_public || std::ranges::any_of(others, admits) ? nullptr : &others.front();
}

// Finds a current rule that applies at the path of `rule` and is stricter. That includes rules for other
// spellings of the path, which `rule` would override.
const LoginRule* narrower_so_far(const std::vector<LoginRule>& present, const LoginRule& rule) {
  const PathRules applying = rules_for(present, rule.path);
  for (const LoginRule* required : applying.required) {
    const LoginRule* narrower =
        applying.is_public ? nullptr : narrower_among(rules_at(present, required->path), rule);
    if (narrower != nullptr) return narrower;
    // A public rule opens only its exact spelling, so it doesn't stand in for the path's other rules here.
    const auto admits = [&](const LoginRule& other) {
      return !other.is_public && admits_all_of(other, rule);
    };
    const bool is_exact = required->path == "/" || (rule.path + "/").starts_with(required->path + "/");
    if (!is_exact && !required->is_public && std::ranges::none_of(rules_at(present, required->path), admits))
      return required;
  }
  return nullptr;
}

LoginRule completed(const RuleChange& change, const LoginRule& audience, const LoginConditions& conditions) {
  return {change.path,
          change.is_public,
          change.role.value_or(change.is_public ? UserRole::kMember : audience.role),
          change.groups.value_or(change.is_public ? std::vector<std::string>() : audience.groups),
          {change.methods.value_or(conditions.methods), change.networks.value_or(conditions.networks),
           change.needs_factor.value_or(conditions.needs_factor && !change.is_public)}};
}

// The rule from which a new rule inherits its role and groups: `model`, or if that is public, the nearest
// enclosing rule that requires a login.
LoginRule audience_of(const LoginRule& model, const std::vector<LoginRule>& rules) {
  const LoginRule* audience = &model;
  for (Alternatives around(&model, 1); audience->is_public && !around.empty();) {
    around = rules_around(rules, around.front().path);
    const auto found = std::ranges::find(around, false, &LoginRule::is_public);
    if (found != around.end()) audience = &*found;
  }
  return *audience;
}

// The complete rules that `change` may mean, the most likely first. `settled` has the new rules for shorter
// paths.
std::vector<LoginRule> readings_of(const RuleChange& change, bool is_alone,
                                   const std::vector<LoginRule>& present,
                                   const std::vector<LoginRule>& settled) {
  const Alternatives own = rules_at(present, change.path);
  std::vector<LoginRule> readings;
  const auto add = [&](const LoginRule& audience, const LoginConditions& conditions) {
    readings.push_back(completed(change, audience_of(audience, settled), conditions));
  };
  for (const LoginRule& rule : own) {
    LoginRule same = completed(change, rule, rule.conditions);
    same.is_widened = rule.is_widened;
    if (same == rule) return {rule};
  }
  if (is_alone) {
    for (const LoginRule& rule : own) add(rule, rule.conditions);
  }
  // An additional rule for a path gives the same users another way to access it.
  const auto sibling = std::ranges::find(own, false, &LoginRule::is_public);
  for (const LoginRule& rule : change.is_public ? Alternatives() : rules_around(settled, change.path))
    add(sibling != own.end() ? *sibling : rule, rule.conditions);
  if (readings.empty()) add(sibling != own.end() ? *sibling : LoginRule{change.path}, {});
  return readings;
}

// The rules in effect at `path`, copied with that path. If no rule applies, the result admits any logged-in
// user.
std::vector<LoginRule> rules_deciding(const std::vector<LoginRule>& rules, const std::string& path) {
  const Alternatives own = rules_at(rules, path);
  std::vector deciding(std::from_range, own.empty() ? rules_around(rules, path) : own);
  if (deciding.empty()) deciding.emplace_back();
  for (LoginRule& rule : deciding) rule.path = path;
  return deciding;
}

bool admit_all_of(const std::vector<LoginRule>& wide, const std::vector<LoginRule>& rules) {
  return is_part_of(rules, wide, [](const LoginRule& outer, const LoginRule& inner) {
    return (outer.is_public || !inner.is_public) && admits_all_of(outer, inner);
  });
}

}  // namespace

std::optional<std::vector<LoginRule>> narrowed_rules(const std::vector<LoginRule>& rules,
                                                     const std::vector<LoginRule>& later, bool is_trusted) {
  std::set<std::string> paths{"/"};
  for (const std::vector<LoginRule>* all : {&rules, &later}) {
    for (const LoginRule& rule : *all) paths.insert(rule.path);
  }
  const auto nobody = [](const std::string& path) {
    return std::vector<LoginRule>{{.path = path, .groups = {std::string(kDeletedGroup)}}};
  };
  std::vector<LoginRule> narrowed;
  bool has_changed = false;
  for (const std::string& path : paths) {
    const std::vector<LoginRule> earlier = rules_deciding(rules, path);
    const std::vector<LoginRule> newer = rules_deciding(later, path);
    const bool stays = admit_all_of(newer, earlier);
    has_changed = has_changed || !stays;
    narrowed.append_range(stays                                        ? earlier
                          : is_trusted || admit_all_of(earlier, newer) ? newer
                                                                       : nobody(path));
  }
  if (!has_changed) return std::nullopt;
  return narrowed.size() <= limits::kLoginRulesMax ? narrowed : is_trusted ? later : nobody("/");
}

const LoginRule* narrower_enclosing(const std::vector<LoginRule>& rules, const LoginRule& rule) {
  return narrower_among(rules_around(rules, rule.path), rule);
}

ChangedRules change_rules(const std::vector<LoginRule>& present, std::vector<RuleChange> changes) {
  std::ranges::stable_sort(changes, {}, &RuleChange::path);
  ChangedRules changed;
  std::vector<LoginRule>& rules = changed.rules;
  for (const RuleChange& change : changes) {
    const Alternatives own = rules_at(present, change.path);
    const auto narrower_than = [&](const LoginRule& rule) -> const LoginRule* {
      if (rule.is_public || std::ranges::contains(own, rule)) return nullptr;
      const LoginRule* so_far = narrower_so_far(present, rule);
      const bool has_login = std::ranges::contains(own, false, &LoginRule::is_public);
      return so_far != nullptr || has_login ? so_far : narrower_enclosing(rules, rule);
    };
    const bool is_alone = std::ranges::count(changes, change.path, &RuleChange::path) == 1;
    const std::vector<LoginRule> readings = readings_of(change, is_alone, present, rules);
    const auto safe = std::ranges::find(readings, nullptr, narrower_than);
    LoginRule rule = safe != readings.end() ? *safe : readings.front();
    if (safe == readings.end() && !change.may_widen && !changed.widening)
      changed.widening = {rule, *narrower_than(rule)};
    const bool was_widened = std::ranges::any_of(
        own, [&](const LoginRule& old) { return old.is_widened && admits_all_of(old, rule); });
    rule.is_widened = (change.may_widen || was_widened) && narrower_enclosing(rules, rule) != nullptr;
    rules.push_back(std::move(rule));
  }
  return changed;
}

}  // namespace patronus::api
