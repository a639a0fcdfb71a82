// The audit log: who changed what.
#include <charconv>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/contract/accounts/users.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/tables.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

Step audit_response(AccountService& node, const http::Request& request, const ReadResult& read, Now) {
  const PageWanted wanted = page_in(request);
  Pager<contract::AuditRecord> page(wanted, read);
  uint64_t below = UINT64_MAX;
  if (!wanted.after.empty())
    std::from_chars(wanted.after.data(), wanted.after.data() + wanted.after.size(), below);
  const auto& records = node.state.tables().audit();
  for (auto at = records.rbegin(); at != records.rend(); ++at) {
    const AuditRecord& record = at->second;
    if (record.index.value >= below + (MUTANT(kRepeatLastOfPage) && below != UINT64_MAX ? 1 : 0)) continue;
    if (!matches(request.param("user"), record.user) || !matches(request.param("action"), record.action))
      continue;
    if (!page.add(std::to_string(record.index.value), {record.index,
                                                       {record.wall_ms},
                                                       record.user,
                                                       record.action,
                                                       record.object,
                                                       record.detail_text()}))
      break;
  }
  return page.response();
}

const Operation kAuditOperations[] = {
    {.route = contract::kListAudit,
     .id = "audit",
     .summary = "Who changed what, the latest first; the latest 20,000 records are kept",
     .need = Need::kAdmin,
     .query = {kConsistency,
               kMinRevision,
               kMaxStaleness,
               kLimit,
               kCursor,
               {"user", kText, "Only changes by this user, by id."},
               {"action", kText, "Only this action, for example site.create."}},
     .results = {{200, "A page.", {kStaleness}}},
     .handler = reading(Consistency::kStale, audit_response)},
};

}  // namespace

std::span<const Operation> audit_operations() { return kAuditOperations; }

}  // namespace patronus::api
