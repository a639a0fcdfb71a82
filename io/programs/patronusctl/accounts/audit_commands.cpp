// patronusctl audit.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/base/percent.h"
#include "io/contract/limits.h"
#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/sdwan/tables.h"

namespace patronus::ctl {
namespace {

using Filters = std::vector<std::pair<const char*, std::string>>;

// The path with those filters that are set.
std::string with_filters(std::string path, const Filters& filters) {
  char separator = '?';
  for (const auto& [name, value] : filters) {
    if (value.empty()) continue;
    path += std::exchange(separator, '&') + std::string(name) + "=" + percent_encoded(value);
  }
  return path;
}

struct AuditFilters {
  std::string user;
  std::string action;
  size_t limit = 100;
};

// By user id, for the records of users that still exist. With many users, of the first page.
std::map<std::string, std::string> emails_of_users(Cluster& cluster) {
  std::map<std::string, std::string> emails;
  if (cluster.format() == Format::kJson) return emails;
  const picojson::value page = json_of(cluster.ask(get("/api/v1/users")));
  for (const picojson::value& user : array_of(page, "items"))
    emails.emplace(text_of(user, "id"), text_of(user, "email"));
  return emails;
}

int list_records(Cluster& cluster, const AuditFilters& filters) {
  const OrExit<std::string> user = id_of_user(cluster, filters.user);
  if (const int* code = std::get_if<int>(&user)) return *code;
  const std::string page = std::to_string(std::min(filters.limit, limits::kListItemsMax));
  const std::string path = with_filters(
      "/api/v1/audit", {{"limit", page}, {"user", std::get<std::string>(user)}, {"action", filters.action}});
  const std::map<std::string, std::string> emails = emails_of_users(cluster);
  const auto named = [&](const std::string& id) {
    const auto at = emails.find(id);
    return at == emails.end() ? id : at->second;
  };
  return list_pages(
      cluster, path, {"REVISION", "TIME", "USER", "ACTION", "OBJECT", "DETAIL"},
      [&](const picojson::value& record) -> std::vector<std::string> {
        return {text_of(record, "revision"),       text_of(record, "at"),
                named(text_of(record, "user_id")), text_of(record, "action"),
                named(text_of(record, "object")),  text_of(record, "detail")};
      },
      filters.limit);
}

// The API has no single records. A page that begins after the next revision has the wanted one first.
int show_record(Cluster& cluster, uint64_t revision) {
  const HttpReply reply = cluster.ask(
      get("/api/v1/audit?consistency=linearizable&limit=1&cursor=" + std::to_string(revision + 1)));
  if (reply.status != 200) return explain(reply);
  const picojson::value body = json_of(reply);
  const picojson::array& found = array_of(body, "items");
  if (found.empty() || text_of(found.front(), "revision") != std::to_string(revision)) {
    print_error("there is no audit record of revision " + std::to_string(revision) +
                "; patronusctl audit list shows the latest");
    return kError;
  }
  if (cluster.format() == Format::kJson) {
    print_line(found.front().serialize());
  } else {
    print_rows(members_of(found.front(), {"revision", "at", "user_id", "action", "object", "detail"}));
  }
  return kOk;
}

struct AuditGiven {
  AuditFilters audit;
  uint64_t revision = 0;
};

}  // namespace

void add_audit_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<AuditGiven>();
  CLI::App* audit = app.add_subcommand("audit", "Who did what; for administrators.");
  audit->require_subcommand(1);
  CLI::App* verb = audit->add_subcommand("list", "The latest records first.");
  verb->add_option("--user", given->audit.user, "only what this user did, by email address or id");
  verb->add_option("--action", given->audit.action, "only this action, such as site.create");
  verb->add_option("--limit", given->audit.limit, "at most so many records")
      ->check(CLI::Range(size_t{1}, limits::kAuditKept))
      ->capture_default_str();
  let_do(verb, connection, run, [given](Cluster& cluster) { return list_records(cluster, given->audit); });
  verb = audit->add_subcommand("show", "One record.");
  verb->add_option("REVISION", given->revision, "from audit list")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return show_record(cluster, given->revision); });
}

}  // namespace patronus::ctl
