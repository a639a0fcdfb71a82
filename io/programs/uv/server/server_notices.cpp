// Logs the core's notices. Each kind has a fixed event name, so that it can be found.
#include <utility>

#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"

namespace patronus::uv {
namespace {

std::pair<LogLevel, std::string_view> event_of(NoticeKind kind) {
  switch (kind) {
    case NoticeKind::kBootstrapped:
      return {LogLevel::kInfo, "founded"};
    case NoticeKind::kRole:
      return {LogLevel::kInfo, "leader"};
    case NoticeKind::kLeaderKnown:
      return {LogLevel::kInfo, "follower"};
    case NoticeKind::kLeaderLost:
      return {LogLevel::kWarn, "leader_lost"};
    case NoticeKind::kTransferLeadership:
      return {LogLevel::kInfo, "hand_over"};
    case NoticeKind::kOperator:
      return {LogLevel::kInfo, "operator"};
    case NoticeKind::kSetupToken:
      return {LogLevel::kInfo, "setup_token"};
    case NoticeKind::kStateTransfer:
      return {LogLevel::kInfo, "state"};
    case NoticeKind::kName:
      return {LogLevel::kInfo, "names"};
    case NoticeKind::kNameFault:
      return {LogLevel::kWarn, "names"};
    case NoticeKind::kCheckpointFault:
      return {LogLevel::kError, "checkpoint"};
    case NoticeKind::kVersion:
      return {LogLevel::kInfo, "version"};
    case NoticeKind::kDivergence:
      return {LogLevel::kError, "divergence"};
    case NoticeKind::kDatabase:
      return {LogLevel::kInfo, "database"};
    case NoticeKind::kUnreached:
      return {LogLevel::kWarn, "unreached"};
    case NoticeKind::kReached:
      return {LogLevel::kInfo, "reached"};
    case NoticeKind::kLoginFailed:
      return {LogLevel::kWarn, "login_failed"};
    case NoticeKind::kFaultyPeer:
      return {LogLevel::kWarn, "refused"};
    case NoticeKind::kAudit:
      return {LogLevel::kInfo, "audit"};
    case NoticeKind::kFailed:
      return {LogLevel::kWarn, "request_failed"};
    case NoticeKind::kSettings:
      return {LogLevel::kInfo, "settings"};
    case NoticeKind::kScripts:
      return {LogLevel::kWarn, "scripts"};
    case NoticeKind::kSlow:
      return {LogLevel::kWarn, "request_slow"};
  }
  return {LogLevel::kInfo, "notice"};
}

}  // namespace

void Server::log(const Notice& notice) {
  const auto [level, event] = event_of(notice.kind);
  log_line(level, event, notice.text, notice.x_request_id);
  if (notice.kind == NoticeKind::kNameFault)
    errors_.set(findings::kPeersUnresolved, notice.text, monotonic());
  if (notice.kind == NoticeKind::kName) errors_.set(findings::kPeersUnresolved, "", monotonic());
}

}  // namespace patronus::uv
