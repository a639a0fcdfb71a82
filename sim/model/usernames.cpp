// The names that applications get for users (deploy/docs/reference/application-login.md). The generator's
// addresses are plain words at sim.example.
#include <algorithm>
#include <string>
#include <vector>

#include "sim/model/accounts.h"
#include "sim/model/state.h"

namespace patronus::sim::model {
namespace {

std::string free_username(const State& state, const Row& user) {
  const std::string email = text_of(user.fields, "email");
  const std::string stem = email.substr(0, email.find('@'));
  std::vector<std::string> names{stem, stem + "-sim"};
  for (int number = 2; number <= 9; ++number) names.push_back(stem + std::to_string(number));
  const auto found = std::ranges::find_if(
      names, [&](const std::string& name) { return name != "root" && !state.usernames.contains(name); });
  return found != names.end() ? *found : stem + "-" + std::to_string(user.created);
}

}  // namespace

void name_users(State& state) {
  std::vector<Rows::value_type*> nameless;
  for (auto& user : state.users) {
    if (!has(user.second.fields, "username")) nameless.push_back(&user);
  }
  std::ranges::sort(nameless, {}, [](const auto* user) { return user->second.created; });
  for (auto* user : nameless) {
    const std::string name = free_username(state, user->second);
    state.usernames[name] = user->first;
    user->second.fields = with(user->second.fields, {{"username", name}});
  }
}

}  // namespace patronus::sim::model
