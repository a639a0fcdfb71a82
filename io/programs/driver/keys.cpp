// Records that a node writes into the state by itself: the key that signs tokens, the authority that
// signs certificates of joining nodes, the key of its own certificate, its zone, and when tokens were used.
#include <utility>

#include "core/base/limits.h"
#include "core/state/kv/access_keys.h"
#include "io/base/limits.h"
#include "io/node/operations/no_password.h"
#include "io/programs/driver/driver.h"
#include "io/services/accounts/provider.h"
#include "io/services/backups/archive_targets.h"
#include "io/services/cluster/joins.h"
#include "io/services/cluster/node_keys.h"
#include "io/services/cluster/placement.h"
#include "io/services/cluster/shared_certificate.h"
#include "io/services/notifications/records.h"

namespace patronus {

// The leader creates the first signing key. If two leaders try, the state accepts only one key.
void Driver::keep_signing_key() {
  if (now_.mono < next_key_check_ || !node_.vouches(now_)) return;
  next_key_check_ = now_.mono + limits::kKeyCheckInterval;
  const bool opens = !services_.accounts.logins.keys_are_locked() && !secrets_.lacks_active();
  report(ComponentReport{
      "keys", opens,
      opens ? ""
            : "the cluster's signing key can't be opened; PATRONUS_CLUSTER_SECRET is not the cluster's"});
  if (!told_setup_token_) {
    if (const std::optional<std::string> token = services_.accounts.logins.setup_token()) {
      ports_.log({NoticeKind::kSetupToken,
                  "there is no user yet; make the first administrator with the setup token " + *token});
      told_setup_token_ = true;
    }
  }
  keep_node_authority();
  keep_node_key();
  keep_placement();
  if (needs_no_password_) {
    if (auto token = api::missing_no_password_token(node_.store(), node_.cluster_stamp(now_).wall_ms))
      write_own(std::move(*token));
  }
  if (std::optional<BatchOp> uses =
          gateway_.token_uses().take_write(node_.store(), node_.cluster_stamp(now_).wall_ms))
    write_own(std::move(*uses));
  deny_list_version_ = {};
  if (!node_.raft().is_leader()) return;
  if (std::optional<AddSigningKeyOp> key = services_.accounts.logins.missing_key())
    write_own(AccountOp{std::move(*key)});
  if (!opens || secrets_.record().previous.empty() || !node_.knows_as_leader()) return;
  // Whoever has the previous secret and a backup knows the signing key, so that is replaced.
  if (!auth::opens_signing_key(secrets_.active(), node_.store().accounts()))
    write_own(AccountOp{services_.accounts.logins.next_key()});
  if (std::optional<BatchOp> authority = api::rewrapped_authority(node_.store(), secrets_))
    write_own(std::move(*authority));
  if (std::optional<BatchOp> certificate = api::rewrapped_shared_certificate(node_.store(), secrets_))
    write_own(std::move(*certificate));
  if (std::optional<BatchOp> notified = notify::rewrapped_targets(node_.store(), secrets_))
    write_own(std::move(*notified));
  if (std::optional<BatchOp> provider = api::rewrapped_client_secret(node_.store(), secrets_))
    write_own(std::move(*provider));
  if (std::optional<BatchOp> targets = api::rewrapped_backup_credentials(node_.store(), secrets_))
    write_own(std::move(*targets));
}

void Driver::write_own(WriteOp&& op) {
  step(ClientWrite{RequestId{}, std::move(op), std::nullopt, now_.mono + limits::kExpiryRetry, std::nullopt});
}

// Every node checks this, because the one that has the authority in a file may never become the leader.
void Driver::keep_node_authority() {
  if (std::optional<BatchOp> authority =
          api::missing_authority(services_.cluster.joins, node_.store(), services_.view.crypto)) {
    write_own(std::move(*authority));
  }
}

void Driver::keep_node_key() {
  if (!process_.peer_key || !node_.context().is_member()) return;
  if (std::optional<BatchOp> record =
          api::missing_node_key(node_.store(), node_.context().boot.id, process_.peer_key->name,
                                process_.peer_key->not_after, node_.cluster_stamp(now_).wall_ms / 1000)) {
    write_own(std::move(*record));
  }
}

void Driver::keep_placement() {
  const Store& store = node_.store();
  const NodeId& self = services_.view.self;
  if (!store.members().is_wanted(self, node_.context().boot.incarnation)) return;
  std::optional<BatchOp> change =
      api::missing_record(store, api::kZoneNamespace, self, services_.cluster.zone);
  if (!change) change = api::missing_record(store, api::kEtcdAddressNamespace, self, etcd_address_);
  // Without waiting for its turn: a script may add an application as soon as the node is ready.
  if (auto address = api::missing_record(store, kRedisAddressNamespace, self, redis_.address()))
    write_own(std::move(*address));
  if (!change && node_.knows_as_leader()) change = api::outdated_placement(store);
  if (change) write_own(std::move(*change));
}

bool Driver::is_revoked(const NodeId& id, const std::string& key) const {
  return api::is_revoked_key(node_.store(), node_.raft().log().configuration(), id, key);
}

void Driver::follow_deny_list() {
  if (!process_.peer_key) return;
  const std::pair version{node_.store().kv().count(kJoinNamespace), node_.store().members().version()};
  if (std::exchange(deny_list_version_, version) != version) links_.refuse_revoked(now_.mono);
}

}  // namespace patronus
