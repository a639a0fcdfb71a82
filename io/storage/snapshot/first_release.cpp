#include "io/storage/snapshot/first_release.h"

#include <algorithm>
#include <cstdint>

#include "core/base/archive.h"
#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/state/accounts/account_ops.h"
#include "core/state/accounts/session.h"
#include "core/state/rows.h"

namespace patronus::first_release {
namespace {

// Row kinds of the first release whose numbers have another meaning in later releases.
constexpr RowKind kItsRestore{14};
constexpr RowKind kItsStagedPiece{15};
constexpr RowKind kItsTableSchema{16};

using Converted = std::optional<std::string>;

RowKind kind_of(std::string_view key) { return key.empty() ? RowKind{} : static_cast<RowKind>(key.front()); }

// In the first release, the result began with a version byte.
Converted stored_response(std::string_view value) {
  constexpr char kResultVersion = 2;
  Reader in(value);
  std::string bytes;
  Writer out(bytes);
  out.bytes(in.bytes(limits::kIdempotencyKeyBytesMax));
  out.bytes(in.bytes(limits::kIdempotencyKeyBytesMax));
  out.u64(in.u64());
  out.i64(in.i64());
  const std::string_view result = in.bytes(limits::kEntryBytesMax);
  if (!in.done() || !result.starts_with(kResultVersion)) return std::nullopt;
  out.bytes(result.substr(1));
  return bytes;
}

// In the first release, each number had eight bytes, and the expiry was a wall time.
Converted login_session(std::string_view value, const Stamp& now) {
  Reader in(value);
  InputArchive ar(in);
  Session session;
  ar(session.user_id, limits::kAccountIdBytesMax);
  ar(session.generation);
  for (int64_t& began : session.began_lease_ms) ar.time(began);
  for (int64_t* time : {&session.created_wall_ms, &session.expires_wall_ms, &session.idle_ms,
                        &session.seen_lease_ms, &session.seen_wall_ms})
    ar.time(*time);
  ar(session.address, limits::kSessionAddressBytesMax);
  ar(session.agent, limits::kSessionAgentBytesMax);
  if (!in.done()) return std::nullopt;
  session.expires_lease_ms = now.lease_ms + std::max<int64_t>(session.expires_wall_ms - now.wall_ms, 0);
  return serialized(session);
}

// In the first release, leader and cause were a nested record with its own length. A later row, which has a
// plain node id there, never parses as such a record.
Converted leader_change(std::string_view value) {
  Reader in(value);
  std::string bytes;
  Writer out(bytes);
  out.u64(in.u64());
  const std::string_view record = in.bytes(limits::kEntryBytesMax);
  out.raw(record);
  out.i64(in.i64());
  out.i64(in.i64());
  Reader within(record);
  (void)within.bytes(limits::kNodeIdBytesMax);
  (void)within.u8();
  return in.done() && within.done() ? Converted(bytes) : std::nullopt;
}

// The first release stored no role, so derive it from the action.
Converted audit_record(std::string_view value) {
  Reader in(value);
  (void)in.i64();
  (void)in.bytes(limits::kAccountIdBytesMax);
  const std::string_view action = in.bytes(limits::kAuditActionBytesMax);
  UserRole role = UserRole::kAdmin;
  if (action.starts_with("site.") || action.starts_with("policy.")) role = UserRole::kOperator;
  if (action.starts_with("session.") || action == "user.password") role = UserRole::kViewer;
  return std::string(value) + static_cast<char>(role);
}

Converted converted(RowKind kind, const std::string& value, const Stamp& now) {
  switch (kind) {
    case RowKind::kStoredResponse:
      return stored_response(value);
    case RowKind::kSession:
      return login_session(value, now);
    case RowKind::kLeader:
      return leader_change(value);
    case RowKind::kWanted:
      return value + '\0';  // is_announced
    case RowKind::kAudit:
      return audit_record(value);
    default:
      return value;
  }
}

}  // namespace

bool wrote(std::string_view key, std::string_view value) {
  return (kind_of(key) == RowKind::kLeader && leader_change(value)) ||
         (kind_of(key) == kItsTableSchema && key.size() == 1);
}

Result<> convert(Rows& rows, const Stamp& now) {
  if (std::ranges::none_of(rows, [](const auto& row) { return wrote(row.first, row.second); })) return {};
  std::erase_if(rows, [](const auto& row) {
    const RowKind kind = kind_of(row.first);
    return kind == kItsRestore || kind == kItsStagedPiece || kind == kItsTableSchema;
  });
  for (auto& [key, value] : rows) {
    Converted bytes = converted(kind_of(key), value, now);
    if (!bytes)
      return Error::corrupt("invalid row of kind " + std::to_string(static_cast<int>(kind_of(key))) +
                            " in data from the first release");
    value = std::move(*bytes);
  }
  return {};
}

}  // namespace patronus::first_release
