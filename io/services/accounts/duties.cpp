// The background work of accounts: maintains the token signing key, logs the setup token, and records when
// API tokens were last used.
#include <optional>
#include <string>
#include <utility>

#include "core/node/node.h"
#include "io/base/limits.h"
#include "io/node/operations/duties.h"
#include "io/node/operations/no_password.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

// The leader creates the first signing key. If two leaders try, the state accepts only one key.
void keep_signing_key(AccountService& node, DutyHost& host) {
  const bool opens = !node.logins.keys_are_locked() && !node.crypto.lacks_active();
  host.report(ComponentReport{"keys", opens,
                              opens ? ""
                                    : "can't decrypt the cluster's signing key; PATRONUS_CLUSTER_SECRET does "
                                      "not match the cluster secret"});
  if (!host.node().raft().is_leader()) return;
  if (std::optional<AddSigningKeyOp> key = node.logins.missing_key())
    host.write_own(AccountOp{std::move(*key)});
  if (!opens || node.crypto.record().previous.empty() || !host.node().knows_as_leader()) return;
  // Replace the signing key: anyone with the previous cluster secret and a backup can decrypt it.
  if (!auth::opens_signing_key(node.crypto.active(), node.state.accounts()))
    host.write_own(AccountOp{node.logins.next_key()});
}

// Returns false if there is no setup token to log.
bool log_setup_token(AccountService& node) {
  const std::optional<std::string> token = node.logins.setup_token();
  if (token) {
    node.ports.log({NoticeKind::kSetupToken,
                    "no users exist yet; create the first administrator with the setup token " + *token});
  }
  return token.has_value();
}

void keep_api_tokens(AccountService& node, DutyHost& host, Now now) {
  const int64_t wall_ms = node.cluster_stamp(now).wall_ms;
  if (node.needs_no_password) host.write_if_any(missing_no_password_token(host.node().store(), wall_ms));
  host.write_if_any(node.gateway.token_uses().take_write(host.node().store(), wall_ms));
}

}  // namespace

void add_duties(AccountService& node, Duties& duties) {
  duties.every(limits::kKeyCheckInterval, [&node](DutyHost& host, Now) { keep_signing_key(node, host); });
  duties.every(limits::kKeyCheckInterval, [&node, is_logged = false](DutyHost&, Now) mutable {
    is_logged = is_logged || log_setup_token(node);
  });
  duties.every(limits::kKeyCheckInterval,
               [&node](DutyHost& host, Now now) { keep_api_tokens(node, host, now); });
}

}  // namespace patronus::api
