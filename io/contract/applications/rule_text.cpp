#include "io/contract/applications/rule_text.h"

#include <vector>

#include "core/base/text.h"

namespace patronus::api {

std::string conditions_text(const contract::LoginRule& rule) {
  std::vector<std::string> conditions;
  if (rule.methods && !rule.methods->empty()) conditions.push_back("only " + join(*rule.methods, " or "));
  if (rule.networks && !rule.networks->empty()) conditions.push_back("from " + join(*rule.networks, " or "));
  if (rule.second_factor.value_or(false)) conditions.emplace_back("with a second factor");
  return join(conditions);
}

std::string who_may_open(const contract::LoginRule& rule) {
  const std::string conditions = conditions_text(rule);
  const std::string rest = conditions.empty() ? "" : ", " + conditions;
  if (rule.is_public) return "everyone (no login)" + rest;
  const std::string role = rule.role.value_or("member");
  const std::string groups = rule.groups ? join(*rule.groups, " or ") : "";
  if (role == "member" && groups.empty()) return "everyone with an account" + rest;
  return "users" + (role == "member" ? "" : " with role " + role + " or higher") +
         (groups.empty() ? "" : " in group " + groups) + rest;
}

}  // namespace patronus::api
