// The audit log: who changed what.
#include <charconv>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/contract/accounts/users.h"
#include "io/node/operations/objects.h"
#include "io/node/operations/operations.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

// Finds the names of users and tokens. For those that are gone, it searches the records of tokens and of
// removed users, whose details begin with the name.
class AuditNames {
 public:
  explicit AuditNames(const StateView& store) : store_(store) {}

  // `recorded` is the name that the record itself has for this id, if any.
  std::string of(const std::string& id, const std::string& recorded = {}) {
    if (id.empty()) return {};
    if (std::string name = principal_name(store_, id); !name.empty()) return name;
    if (!recorded.empty()) return recorded;
    if (!removed_) find_removed();
    const auto found = removed_->find(id);
    return found == removed_->end() ? "" : std::string(found->second.substr(0, found->second.find(", ")));
  }

 private:
  void find_removed() {
    removed_.emplace();
    store_.meter().add(store_.audit().size() * limits::kLookedKeyWork);
    for (const auto& [index, record] : store_.audit()) {
      if (!record.detail.empty() && (record.action == "user.delete" || record.action.starts_with("token.")))
        removed_->emplace(record.object, record.detail);
    }
  }

  const StateView& store_;
  std::optional<std::map<std::string_view, std::string_view>> removed_;  // details by id
};

bool is_about_an_account(std::string_view action) {
  return action.starts_with("user.") || action.starts_with("token.") || action.starts_with("factor.") ||
         action.starts_with("personal_token.") || action == "session.end";
}

Step audit_response(AccountService& node, const http::Request& request, const ReadResult& read, Now) {
  const PageWanted wanted = page_in(request);
  Pager<contract::AuditRecord> page(wanted, read);
  AuditNames names(node.state);
  uint64_t below = UINT64_MAX;
  if (!wanted.after.empty())
    std::from_chars(wanted.after.data(), wanted.after.data() + wanted.after.size(), below);
  const auto& records = node.state.audit();
  for (auto at = records.rbegin(); at != records.rend(); ++at) {
    const AuditRecord& record = at->second;
    if (record.index.value >= below + (MUTANT(kRepeatLastOfPage) && below != UINT64_MAX ? 1 : 0)) continue;
    if (!matches(request.param("user"), record.user) || !matches(request.param("action"), record.action))
      continue;
    if (!page.add(std::to_string(record.index.value),
                  {record.index,
                   {record.wall_ms},
                   record.user,
                   record.action,
                   record.object,
                   record.detail_text(),
                   names.of(record.user, record.user_name),
                   is_about_an_account(record.action) ? names.of(record.object) : ""}))
      break;
  }
  return page.response();
}

const Operation kAuditOperations[] = {
    {.route = contract::kListAudit,
     .id = "audit",
     .summary = "List the audit log, newest first; the last 20,000 records and 10,000 application logins are "
                "retained",
     .freshness = Freshness::kAny,
     .query = {kConsistency,
               kMinRevision,
               kMaxStaleness,
               kLimit,
               kCursor,
               {"user", kText, "Filter by user id."},
               {"action", kText, "Filter by action, for example site.create."}},
     .results = {{200, "A page of audit records.", {kStaleness}}},
     .handler = reading(Consistency::kLinearizable, audit_response)},
};

}  // namespace

std::span<const Operation> audit_operations() { return kAuditOperations; }

}  // namespace patronus::api
