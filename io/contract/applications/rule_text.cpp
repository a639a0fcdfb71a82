#include "io/contract/applications/rule_text.h"

#include <vector>

namespace patronus::api {
namespace {

std::string any_of_words(const std::vector<std::string>& choices) {
  std::string text;
  for (const std::string& word : choices) text.append(text.empty() ? "" : " or ").append(word);
  return text;
}

}  // namespace

std::string conditions_text(const contract::LoginRule& rule) {
  std::string text;
  const auto add = [&](const std::string& part) { text.append(text.empty() ? "" : ", ").append(part); };
  if (rule.methods && !rule.methods->empty()) add("only " + any_of_words(*rule.methods));
  if (rule.networks && !rule.networks->empty()) add("from " + any_of_words(*rule.networks));
  if (rule.second_factor.value_or(false)) add("with a second factor");
  return text;
}

std::string who_may_open(const contract::LoginRule& rule) {
  const std::string conditions = conditions_text(rule);
  const std::string rest = conditions.empty() ? "" : ", " + conditions;
  if (rule.is_public) return "everyone (no login)" + rest;
  const std::string role = rule.role.value_or("member");
  const std::string groups = rule.groups ? any_of_words(*rule.groups) : "";
  if (role == "member" && groups.empty()) return "everyone with an account" + rest;
  return "users" + (role == "member" ? "" : " with role " + role + " or higher") +
         (groups.empty() ? "" : " in group " + groups) + rest;
}

}  // namespace patronus::api
