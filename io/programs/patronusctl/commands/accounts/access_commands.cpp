#include "io/programs/patronusctl/commands/accounts/access_commands.h"

#include <vector>

#include "io/contract/accounts/access_reports.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/accounts/accounts.h"

namespace patronus::ctl {
namespace {

constexpr size_t kResourcesShown = 4;

std::string resources_text(const contract::AccessItem& item) {
  std::vector<std::string> first = item.resources;
  if (first.size() > kResourcesShown + 1) first.resize(kResourcesShown);
  const size_t more = item.resources.size() - first.size();
  const char* kind = item.resource_kind != "namespace" ? ""
                     : item.resources.size() == 1      ? "namespace "
                                                       : "namespaces ";
  return kind + shown(first) + (more == 0 ? "" : " and " + shown(more) + " more");
}

std::string through_text(const contract::AccessItem& item) {
  return item.through + (item.conditions.empty() ? "" : " (" + item.conditions + ")");
}

void print_user_access(const contract::UserAccessReport& report) {
  const contract::User& user = report.user;
  print_rows({{"user", user.email},
              {"username", shown(user.username)},
              {"role", user.role + (user.disabled ? " (disabled)" : "")},
              {"groups", shown(user.groups)}});
  Table items;
  for (const contract::AccessItem& item : report.items) {
    items.push_back({shown(item.application), item.access, resources_text(item), through_text(item),
                     shown(item.last_used_at)});
  }
  print_table_section({"APPLICATION", "ACCESS", "RESOURCES", "VIA", "LAST USED"}, items);
  if (items.empty()) {
    print_line("");
    print_line("This user has no access to any protected resource.");
  }
  Table personal;
  for (const contract::PersonalToken& token : report.personal_tokens)
    personal.push_back({token.id, token.name, shown(token.applications), shown(token.expires_at),
                        shown(token.last_used_at)});
  print_table_section({"PERSONAL TOKEN", "NAME", "APPLICATIONS", "EXPIRES", "LAST USED"}, personal);
  Table created;
  for (const contract::ListedToken& token : report.created_tokens)
    created.push_back({token.id, token.name, token.role, shown(token.expires_at), shown(token.last_used_at)});
  print_table_section({"CREATED API TOKEN", "NAME", "ROLE", "EXPIRES", "LAST USED"}, created);
}

}  // namespace

int show_user_access(Cluster& cluster, const std::string& user) {
  const std::string id = user_id(cluster, user);
  contract::UserAccessReport report = call(cluster, to(contract::kGetUserAccess, id)).result;
  while (!report.cursor.empty()) {
    const auto page = call(cluster, to(contract::kGetUserAccess, id).query("cursor", report.cursor));
    report.items.append_range(page->items);
    report.cursor = page->cursor;
  }
  return cluster.printer().result(contract::to_json(report), [&] { print_user_access(report); });
}

int show_application_access(Cluster& cluster, const std::string& name) {
  return print_list(cluster, to(contract::kGetApplicationAccess, name), [](const contract::AccessItem& item) {
    const std::string kind = item.holder_kind == "token"            ? "API token "
                             : item.holder_kind == "personal_token" ? "personal token "
                                                                    : "";
    return Rows{{"PRINCIPAL", item.holder.empty() ? item.holder_kind : kind + item.holder},
                {"ACCESS", item.access},
                {"RESOURCES", resources_text(item)},
                {"VIA", through_text(item)},
                {"LAST USED", shown(item.last_used_at)}};
  });
}

}  // namespace patronus::ctl
