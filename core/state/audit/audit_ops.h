// The log operation that only adds a record to the audit log.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/limits.h"
#include "core/base/protocol.h"

namespace patronus {

namespace protocol {
// From this version on, the audit log has RecordActionOp, the locks and leases that were ended by force, the
// name of each record's user, and exact records of FLUSHALL, of changed users and of ended sessions.
inline constexpr Version kExactAudit = 5;
}  // namespace protocol

// Records an action that changes no replicated state, such as draining a node. The node that has carried out
// the action submits this afterwards. It has no Authority: the action has happened, even if the user's
// session has ended since.
struct RecordActionOp {
  static constexpr uint8_t kTag = 21;
  std::string user;  // the id of a user or token
  std::string action;
  std::string object;
  std::string detail = {};

  void serialize(auto& ar) {
    ar(user, limits::kAccountIdBytesMax);
    ar(action, limits::kAuditActionBytesMax);
    ar(object, limits::kAuditObjectBytesMax);
    ar(detail, limits::kAuditDetailBytesMax);
    ar.check(action.contains('.'));
    ar.needs(protocol::kExactAudit);
  }
  friend bool operator==(const RecordActionOp&, const RecordActionOp&) = default;
};

}  // namespace patronus
