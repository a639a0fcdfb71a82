// patronusctl group: named sets of users.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "io/contract/accounts/users.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/consequences.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/accounts/accounts.h"

namespace patronus::ctl {
namespace {

struct GroupArguments {
  std::string name;
  std::vector<std::string> users;
  bool dry_run = false;
};

std::string users_text(const contract::Group& group) {
  return shown(group.users.size()) + (group.users.size() == 1 ? " user" : " users");
}

int list_groups(Cluster& cluster) {
  return print_list(cluster, to(contract::kListGroups), [](const contract::Group& group) {
    return Rows{{"GROUP", group.name}, {"USERS", shown(group.users.size())}};
  });
}

int show_group(Cluster& cluster, const GroupArguments& given) {
  const auto group = call(cluster, to(contract::kGetGroup, given.name));
  return cluster.printer().result(group.body, [&] {
    std::map<std::string, std::string> emails;
    for (const contract::User& user : items_of(cluster, to(contract::kListUsers)))
      emails[user.id] = user.email;
    Table rows;
    for (const std::string& id : group->users) rows.push_back({emails[id], id});
    std::ranges::sort(rows);
    print_table({"EMAIL", "USER"}, rows);
  });
}

int change_group(Cluster& cluster, const GroupArguments& given, bool adds) {
  std::vector<std::string> ids = given.users;
  for (std::string& user : ids) user = user_id(cluster, user);
  bool is_new = false;
  const auto change = [&](contract::Group& group) {
    is_new = group.name.empty();
    const std::vector<std::string> present = group.users;
    for (size_t i = 0; i < ids.size(); ++i) {
      if (!adds && std::ranges::count(present, ids[i]) == 0)
        throw Stop{kError, "user " + given.users[i] + " is not a member of group " + given.name +
                               "; nothing was changed"};
      if (adds && std::ranges::count(group.users, ids[i]) == 0) group.users.push_back(ids[i]);
      if (!adds) std::erase(group.users, ids[i]);
    }
  };
  const auto group = update(cluster, to(contract::kPutGroup, given.name), change, adds);
  if (is_new) tell_grants_of_group(cluster, given.name);
  return tell(cluster, group, "group " + given.name + " has " + users_text(*group));
}

int add_to_group(Cluster& cluster, const GroupArguments& given) { return change_group(cluster, given, true); }
int remove_from_group(Cluster& cluster, const GroupArguments& given) {
  return change_group(cluster, given, false);
}

int delete_group(Cluster& cluster, const GroupArguments& given) {
  const auto group = call(cluster, to(contract::kGetGroup, given.name));
  const std::string step = "delete group " + given.name + " (" + users_text(*group) + ")";
  if (given.dry_run) return print_plan(cluster, step);
  if (!may_go_on(cluster, step)) return kUsage;
  call(cluster, to(contract::kDeleteGroup, given.name).once());
  return print_done(cluster, "deleted",
                    "deleted group " + given.name +
                        " and its grants; login rules that named no other group now admit nobody");
}

}  // namespace

void add_group_commands(const Verb& top) {
  auto& given = top.keep<GroupArguments>();
  const Option name("GROUP", given.name);
  const Option users("USER", given.users, "email addresses or IDs");
  const Verb group =
      top.group("group", "Manage user groups for grants and applications (administrators only).");
  group.add("list", "List all groups.", list_groups);
  group.add("show", "List the members of a group.", {show_group, given}, {name});
  group.add("add", "Add users to a group, creating it if necessary.", {add_to_group, given},
            {name, users.required(false)});
  group.add("remove", "Remove users from a group.", {remove_from_group, given}, {name, users});
  group.add("delete", "Delete a group and its grants, and remove it from login rules. Its users are kept.",
            {delete_group, given}, {name, {"--dry-run", given.dry_run, "show what would be deleted"}});
}

}  // namespace patronus::ctl
