// patronusctl audit.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "core/base/limits.h"
#include "io/contract/accounts/users.h"
#include "io/contract/limits.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/accounts/accounts.h"

namespace patronus::ctl {
namespace {

struct AuditOptions {
  std::string user;
  std::string action;
  uint64_t limit = 100;
  uint64_t revision = 0;
};

int list_records(Cluster& cluster, const AuditOptions& options) {
  const auto request = to(contract::kListAudit)
                           .query("limit", shown(std::min(options.limit, limits::kListItemsMax)))
                           .query("user", user_id(cluster, options.user))
                           .query("action", options.action);
  const auto named = [](const std::string& id, const std::string& name) { return name.empty() ? id : name; };
  const auto row_of = [&](const contract::AuditRecord& record) {
    return Rows{
        {"REVISION", shown(record.revision)},
        {"TIME", shown(record.at)},
        {"USER", shown(named(record.user_id, record.user_name))},
        {"ACTION", record.action},
        {"OBJECT", named(record.object, record.action.starts_with("token.") ? "" : record.object_name)},
        {"DETAIL", record.detail}};
  };
  return print_list(cluster, request, row_of, options.limit);
}

// The API can't fetch a single record. The list is newest first, so the page with the cursor `revision + 1`
// begins with the requested record.
int show_record(Cluster& cluster, const AuditOptions& options) {
  auto page = call(cluster, to(contract::kListAudit)
                                .query("consistency", "linearizable")
                                .query("limit", "1")
                                .query("cursor", shown(options.revision + 1)));
  if (page->items.empty() || page->items.front().revision.value != options.revision)
    throw Stop{kError, "no audit record found for revision " + shown(options.revision) +
                           "; for recent records, run patronusctl audit list"};
  const contract::AuditRecord& record = page->items.front();
  page.body = contract::from_json<contract::List<contract::Json>>(page.body).items.front().text;
  return tell_rows(cluster, page,
                   {{"revision", shown(record.revision)},
                    {"at", shown(record.at)},
                    {"user_id", shown(record.user_id)},
                    {"user_name", shown(record.user_name)},
                    {"action", record.action},
                    {"object", record.object},
                    {"object_name", shown(record.object_name)},
                    {"detail", record.detail}});
}

}  // namespace

void add_audit_commands(const Verb& top) {
  auto& options = top.keep<AuditOptions>();
  const Verb audit = top.group("audit", "View the audit log (administrators only).");
  audit.add("list", "List audit records, newest first.", {list_records, options},
            {{"--user", options.user, "filter by user (email address or ID)"},
             {"--action", options.action, "filter by action, such as site.create"},
             Option("--limit", options.limit, "maximum number of records to list")
                 .range(size_t{1}, limits::kAuditKept + limits::kAuditLoginsKept)
                 .with_default()});
  audit.add("show", "Show an audit record.", {show_record, options},
            {{"REVISION", options.revision, "the record's revision, from audit list"}});
}

}  // namespace patronus::ctl
