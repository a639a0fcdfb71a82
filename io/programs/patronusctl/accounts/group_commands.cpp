// patronusctl group: named sets of users.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "io/base/percent.h"
#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/settings.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/keys/consequences.h"

namespace patronus::ctl {
namespace {

struct GroupGiven {
  std::string name;
  std::vector<std::string> users;
  bool dry_run = false;
};

std::string group_path(const GroupGiven& given) { return "/api/v1/groups/" + percent_encoded(given.name); }

std::string users_text(const picojson::value& group) {
  const size_t count = array_of(group, "users").size();
  return std::to_string(count) + (count == 1 ? " user" : " users");
}

int list_groups(Cluster& cluster, const GroupGiven&) {
  return list_pages(cluster, "/api/v1/groups", {"GROUP", "USERS"},
                    [](const picojson::value& group) -> std::vector<std::string> {
                      return {text_of(group, "name"), std::to_string(array_of(group, "users").size())};
                    });
}

int show_group(Cluster& cluster, const GroupGiven& given) {
  const HttpReply reply = cluster.ask(get(group_path(given)));
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  std::variant<NamesById, int> emails = names_by_id(cluster, "/api/v1/users", "email");
  if (const int* code = std::get_if<int>(&emails)) return *code;
  const picojson::value group = json_of(reply);
  Table rows;
  for (const picojson::value& id : array_of(group, "users"))
    rows.push_back({std::get<NamesById>(emails)[id.to_str()], id.to_str()});
  std::ranges::sort(rows);
  print_table({"EMAIL", "USER"}, rows);
  return kOk;
}

int change_group(Cluster& cluster, const GroupGiven& given, bool adds) {
  picojson::array named;
  for (const std::string& user : given.users) {
    const std::variant<std::string, int> id = id_of_user(cluster, user);
    if (const int* code = std::get_if<int>(&id)) return *code;
    named.emplace_back(std::get<std::string>(id));
  }
  bool is_new = false;
  const auto change = [&](picojson::object& group) {
    is_new = group.empty();
    const picojson::array present = array_of(picojson::value(group), "users");
    picojson::array users = present;
    for (size_t i = 0; i < named.size(); ++i) {
      if (!adds && std::ranges::count(present, named[i]) == 0) {
        print_error("user " + given.users[i] + " is not in the group " + given.name +
                    "; nothing was changed");
        return kError;
      }
      if (adds && std::ranges::count(users, named[i]) == 0) users.push_back(named[i]);
      if (!adds) std::erase(users, named[i]);
    }
    group["users"] = picojson::value(users);
    return kOk;
  };
  const auto updated = update_object(cluster, group_path(given), change,
                                     adds ? std::optional(picojson::object()) : std::nullopt);
  if (const int* code = std::get_if<int>(&updated)) return *code;
  const auto& group = std::get<picojson::value>(updated);
  if (is_new) tell_grants_of_group(cluster, given.name);
  print_line(cluster.format() == Format::kJson ? group.serialize()
                                               : "group " + given.name + " has " + users_text(group));
  return kOk;
}

int add_to_group(Cluster& cluster, const GroupGiven& given) { return change_group(cluster, given, true); }
int remove_from_group(Cluster& cluster, const GroupGiven& given) {
  return change_group(cluster, given, false);
}

int delete_group(Cluster& cluster, const GroupGiven& given) {
  const HttpReply read = cluster.ask(get(group_path(given)));
  if (read.status != 200) return explain(read);
  const std::string step = "delete the group " + given.name + ", which has " + users_text(json_of(read));
  if (given.dry_run) {
    print_plan(cluster, step);
    return kOk;
  }
  if (!may_go_on(cluster, step)) return kUsage;
  Question question = get(group_path(given));
  question.method = "DELETE";
  apply_once(question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 204) return explain(reply);
  print_done(cluster, "deleted",
             "group " + given.name +
                 " is deleted; grants that name it stay, and count for a new group of this name");
  return kOk;
}

}  // namespace

void add_group_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<GroupGiven>();
  CLI::App* group =
      app.add_subcommand("group", "Sets of users, for grants and applications; for administrators.");
  group->require_subcommand(1);
  const auto add_verb = [&](const char* name, const char* about, int (*act)(Cluster&, const GroupGiven&)) {
    CLI::App* verb = group->add_subcommand(name, about);
    if (act != list_groups) verb->add_option("GROUP", given->name)->required();
    let_do(verb, connection, run, [given, act](Cluster& cluster) { return act(cluster, *given); });
    return verb;
  };
  add_verb("list", "All groups.", list_groups);
  add_verb("show", "The users of a group.", show_group);
  add_verb("add", "Adds users to a group, and creates it if necessary.", add_to_group)
      ->add_option("USER", given->users, "email addresses or ids");
  add_verb("remove", "Takes users out of a group.", remove_from_group)
      ->add_option("USER", given->users, "email addresses or ids")
      ->required();
  add_verb("delete", "Deletes a group, but not its users.", delete_group)
      ->add_flag("--dry-run", given->dry_run, "says what would be deleted");
}

}  // namespace patronus::ctl
