// The audit log: who did what. Its size is limited. When it is full, the oldest record of the most numerous
// kind is removed. So each kind keeps at least a third, and nobody can push out administrators' actions by
// logging in and out, or by editing sites. Logins to applications, which have the role kMember, push out only
// each other.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"
#include "core/raft/entry.h"
#include "core/state/accounts/account_ops.h"
#include "core/state/audit/audit_ops.h"
#include "core/state/result.h"
#include "core/state/row_table.h"

namespace patronus {

struct AuditRecord {
  Index index;
  int64_t wall_ms = 0;
  std::string user;                  // an id; empty: the cluster itself
  std::string action;                // such as site.create
  std::string object;                // what it was done to
  std::string detail;                // in words, for people
  UserRole role = UserRole::kAdmin;  // that the action needs; this is its kind
  std::string user_name = {};        // principal_name() at that time; empty before protocol::kExactAudit

  // That of a changed site or policy has its name, and old and new values in a second line.
  void add_changes(const std::string& changes);
  [[nodiscard]] std::string subject() const { return detail.substr(0, detail.find('\n')); }
  [[nodiscard]] std::string detail_text() const;

  // Everything but the index, which is the row's key.
  void serialize(auto& ar) {
    ar(wall_ms);
    ar(user, limits::kAccountIdBytesMax);
    ar(action, limits::kAuditActionBytesMax);
    ar(object, limits::kAuditObjectBytesMax);
    ar(detail, limits::kAuditDetailBytesMax);
    ar(role, ar.has(protocol::kAuditedAccess) ? UserRole::kMember : UserRole::kAdmin);
    if (!ar.has(protocol::kExactAudit) || !ar.continues(!user_name.empty())) return;
    ar(user_name, limits::kEmailBytesMax);
    ar.check(!user_name.empty());
  }
  friend bool operator==(const AuditRecord&, const AuditRecord&) = default;
};

inline constexpr std::string_view kKeysWritten = "keys.write";  // an action

class AuditLog : public TableComponent<AuditLog> {
 public:
  using Records = std::map<Index, AuditRecord>;
  using Table = RowTable<RowKind::kAudit, Records>;
  static auto tables(auto& log) { return std::tie(log.records_); }

  const Records& records() const { return records_.rows(); }
  size_t bytes() const { return records_.bytes(); }
  // Store adds its record, as for every other operation.
  static WriteResult apply(const RecordActionOp&, Index, const Stamp&) { return {}; }
  // Makes room if the log is full. Records must come in ascending order of their indexes.
  void add(AuditRecord record);
  // The latest record of this user's writes to keys of the namespace. Null if the log has none.
  const AuditRecord* latest_of_keys(std::string_view user, std::string_view ns) const;
  bool load(Index index, AuditRecord record, const Loading& how);

 private:
  // Whether a record of this kind would push another one out.
  [[nodiscard]] bool is_full(UserRole kind) const;

  using Names = std::pair<std::string_view, std::string_view>;  // of a user and a namespace
  struct ByNames {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard library's name
    bool operator()(Names a, Names b) const { return a < b; }
  };

  Table records_;
  std::map<std::pair<std::string, std::string>, Index, ByNames> of_keys_;
  std::array<std::deque<Index>, 4> kinds_;  // the records by role, the oldest first
};

}  // namespace patronus
