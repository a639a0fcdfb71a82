// The keys of the nodes' certificates, and the deny list. Each member records the key that it uses. When a
// node is removed, its keys go on the deny list, and all nodes refuse them in the handshake.
// That needs no key of the authority. A key is named by the SHA-256 of its public part, in hexadecimal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/types.h"
#include "core/state/kv/key_ops.h"

namespace patronus {
class StateView;
struct Configuration;
}  // namespace patronus

namespace patronus::api {

// The key prefix of the deny list in kJoinNamespace, followed by NODE_ID/KEY.
inline constexpr std::string_view kRevokedNodeKeyPrefix = "revoked.";

// A write that records this key of the node, and forgets expired ones; nullopt if it is recorded. Times are
// in Unix seconds.
[[nodiscard]] std::optional<BatchOp> missing_node_key(const StateView& store, const NodeId& id,
                                                      const std::string& key, int64_t not_after,
                                                      int64_t now_s);

[[nodiscard]] bool has_node_keys(const StateView& store, const NodeId& id);
// A write that puts all recorded keys of the node on the deny list. A node without a certificate has the
// empty key, which is refused until an administrator adds the node again.
[[nodiscard]] BatchOp revoke_node_keys(const StateView& store, const NodeId& id);
// A write that removes the node's keys from the deny list. It has no steps if none are listed.
[[nodiscard]] BatchOp allow_node_keys(const StateView& store, const NodeId& id);

// A key stays usable while its node is still being removed, because the removal may need that node's vote.
// `latest` is the last configuration in the log.
[[nodiscard]] bool is_revoked_key(const StateView& store, const Configuration& latest, const NodeId& id,
                                  const std::string& key);

// Removed nodes with a key that is neither expired nor on the deny list.
[[nodiscard]] std::vector<NodeId> removed_with_valid_keys(const StateView& store, int64_t now_s);

}  // namespace patronus::api
