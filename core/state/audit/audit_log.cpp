#include "core/state/audit/audit_log.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/ceiling.h"

namespace patronus {

bool AuditLog::is_full(UserRole kind) const {
  const size_t logins = kinds_.back().size();
  return kind == UserRole::kMember ? logins >= CEILING(kAuditRecords, limits::kAuditLoginsKept)
                                   : records_.size() - logins >= CEILING(kAuditRecords, limits::kAuditKept);
}

void AuditLog::add(AuditRecord record) {
  const Index index = record.index;
  PATRONUS_ASSERT(records().empty() || records().rbegin()->first < index, "one entry does one thing");
  record.object.resize(std::min(record.object.size(), limits::kAuditObjectBytesMax));
  record.detail.resize(std::min(record.detail.size(), limits::kAuditDetailBytesMax));
  if (is_full(record.role)) {
    const auto is_smaller = [](const auto& a, const auto& b) { return a.size() < b.size(); };
    std::deque<Index>& most = record.role == UserRole::kMember
                                  ? kinds_.back()
                                  : *std::max_element(kinds_.begin(), kinds_.end() - 1, is_smaller);
    PATRONUS_INVARIANT(!most.empty() && records_.contains(most.front()),
                       "the lists by role have only stored records");
    const AuditRecord* oldest = records_.find(most.front());
    if (latest_of_keys(oldest->user, oldest->object) == oldest)
      of_keys_.erase({oldest->user, oldest->object});
    records_.erase(most.front());
    most.pop_front();
  }
  kinds_[static_cast<size_t>(record.role) - 1].push_back(index);
  if (record.action == kKeysWritten) of_keys_[{record.user, record.object}] = index;
  records_.put(index, std::move(record));
  PATRONUS_INVARIANT(
      kinds_[0].size() + kinds_[1].size() + kinds_[2].size() + kinds_[3].size() == records_.size(),
      "each record is in the list of one role");
}

bool AuditLog::load(Index index, AuditRecord record, const Loading& how) {
  if (!index || index > how.applied || is_full(record.role)) return false;
  record.index = index;
  add(std::move(record));
  return true;
}

const AuditRecord* AuditLog::latest_of_keys(std::string_view user, std::string_view ns) const {
  const auto at = of_keys_.find(Names(user, ns));
  return at == of_keys_.end() ? nullptr : records_.find(at->second);
}

void AuditRecord::add_changes(const std::string& changes) {
  if (!changes.empty()) detail += '\n' + changes;
  if (detail.size() <= limits::kAuditDetailBytesMax) return;
  // At a blank, and so not within a character.
  detail.replace(detail.find_last_of(" \n", limits::kAuditDetailBytesMax - 4) + 1, std::string::npos, "...");
}

std::string AuditRecord::detail_text() const {
  const size_t end = detail.find('\n');
  const bool has_changes =
      end != std::string::npos && (action.starts_with("site") || action.starts_with("polic"));
  return has_changes ? std::string(detail).replace(end, 1, ": ") : detail;
}

}  // namespace patronus
