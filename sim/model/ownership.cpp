#include "sim/model/ownership.h"

#include <algorithm>
#include <utility>

#include "sim/model/closed_access.h"

namespace patronus::sim::model {
namespace {

// The generator uses the databases 0 and 1.
bool owns(const std::string& name, const Json& application, const std::string& space) {
  return space == name || space == text_of(application, "etcd_namespace") ||
         (space.starts_with(name) && space == name + "-1" && flag_of(application, "redis"));
}

bool evicts(const Json& settings) {
  const std::string rule = text_of(settings, "eviction");
  return rule == "expiring" || rule == "oldest";
}

bool has_budget(const Json& settings) { return number_of(settings, "quota_bytes") > 0 || evicts(settings); }

const Json& own_settings(const State& state, const std::string& space) {
  static const Json kNone = object();
  return state.settings.contains(space) ? state.settings.at(space).fields : kNone;
}

}  // namespace

std::vector<std::string> owned_spaces(const std::string& name, const Json& application) {
  std::vector<std::string> spaces;
  for (const char* space : kSpaces) {
    if (owns(name, application, space)) spaces.emplace_back(space);
  }
  std::ranges::sort(spaces);
  return spaces;
}

std::string owner_of(const State& state, const std::string& space) {
  for (const auto& [name, application] : state.applications) {
    if (owns(name, application.fields, space)) return name;
  }
  return "";
}

std::string application_of(const State& state, const Row& token) {
  if (has(token.fields, "redis_namespace")) return text_of(token.fields, "redis_namespace");
  if (const std::string space = text_of(token.fields, "etcd_namespace"); !space.empty())
    return owner_of(state, space).empty() ? space : owner_of(state, space);
  const List& named = list_of(token.fields, "namespaces");
  return named.size() == 1 ? owner_of(state, named[0].to_str()) : "";
}

bool shares_quota(const State& state, const std::string& space) {
  const std::string owner = owner_of(state, space);
  return !owner.empty() && has_budget(state.applications.at(owner).fields) &&
         !has_budget(own_settings(state, space));
}

int64_t quota_of(const Json& settings, const Rules& rules) {
  if (const int64_t quota = number_of(settings, "quota_bytes"); quota > 0) return quota;
  return evicts(settings) ? rules.quota_bytes / 2 : kUnlimited;
}

int64_t own_quota(const State& state, const std::string& space, const Rules& rules) {
  return quota_of(own_settings(state, space), rules);
}

std::vector<Budget> budgets_of(const State& state, const Rules& rules) {
  std::vector<Budget> budgets;
  for (const auto& [space, own] : state.settings) {
    if (has_budget(own.fields)) budgets.push_back({{space}, quota_of(own.fields, rules)});
  }
  for (const auto& [name, application] : state.applications) {
    std::vector<std::string> spaces = owned_spaces(name, application.fields);
    std::erase_if(spaces, [&](const std::string& space) { return !shares_quota(state, space); });
    if (!spaces.empty()) budgets.push_back({std::move(spaces), quota_of(application.fields, rules)});
  }
  return budgets;
}

// A namespace's own "never" keeps its keys, whatever its application evicts.
Json State::setting(const std::string& space, const std::string& name) const {
  const Json& own = own_settings(*this, space).get(name);
  const std::string owner = owner_of(*this, space);
  if (name == "private" || name == "earlier_tokens") {
    if (settings.contains(space)) return Json(own == Json(true));
    const Closure* closure = owner.empty() ? closure_of(*this, space) : nullptr;
    return Json(name == "private" ? !owner.empty() || closure != nullptr
                                  : closure != nullptr && closure->admits_earlier_tokens);
  }
  const bool follows = own.is<picojson::null>() && !owner.empty() &&
                       (name == "history_bytes" || (name == "eviction" && shares_quota(*this, space)));
  if (follows) return applications.at(owner).fields.get(name);
  return name == "eviction" && !evicts(own_settings(*this, space)) ? Json("none") : own;
}

}  // namespace patronus::sim::model
