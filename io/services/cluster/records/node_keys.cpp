#include "io/services/cluster/records/node_keys.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/state/kv/access_keys.h"
#include "core/state/state_view.h"
#include "io/services/stored_records.h"

namespace patronus::api {
namespace {

// In kJoinNamespace, so that backups of the dashboard's database have it.
constexpr std::string_view kUsedPrefix = "key.";

struct UsedKey {
  NodeId node;
  int64_t not_after = 0;

  void serialize(auto& ar) {
    ar(node, limits::kNodeIdBytesMax);
    ar(not_after);
  }
};
struct RevokedKey {
  NodeId node;
  Incarnation incarnation;  // the incarnation that was being removed; 0 if the node had already left

  void serialize(auto& ar) {
    ar(node, limits::kNodeIdBytesMax);
    ar(incarnation);
  }
};

// Certificates that were made by hand may share a key.
std::string key_of_node(const NodeId& id, const std::string& key) { return id + "/" + key; }
std::string used_name(const std::string& key) { return std::string(kUsedPrefix) + key; }
std::string revoked_name(const std::string& key) { return std::string(kRevokedNodeKeyPrefix) + key; }

std::map<std::string, UsedKey> used_keys(const StateView& store) {
  return stored_records<UsedKey>(store, kJoinNamespace, kUsedPrefix);
}

}  // namespace

std::optional<BatchOp> missing_node_key(const StateView& store, const NodeId& id, const std::string& key,
                                        int64_t not_after, int64_t now_s) {
  const std::string own = key_of_node(id, key);
  const auto known = stored_record<UsedKey>(store, kJoinNamespace, used_name(own));
  if (not_after <= now_s || (known && known->not_after >= not_after)) return std::nullopt;
  BatchOp op{std::string(kJoinNamespace), {}, {}, std::nullopt};
  op.then.push_back({StepKind::kPut, used_name(own), Blob(serialized(UsedKey{id, not_after})), ""});
  for (const auto& [other, used] : used_keys(store)) {
    if (other != own && used.not_after <= now_s && op.then.size() < limits::kBatchOpsMax)
      op.then.push_back({StepKind::kDelete, used_name(other), Blob(), ""});
  }
  return op;
}

BatchOp revoke_node_keys(const StateView& store, const NodeId& id) {
  const auto leaving = store.members().leaving().find(id);
  const Blob revoked(serialized(RevokedKey{
      id, leaving == store.members().leaving().end() ? Incarnation{} : leaving->second.incarnation}));
  BatchOp op{std::string(kJoinNamespace), {}, {}, std::nullopt};
  for (const auto& [key, used] : used_keys(store)) {
    // The first one is written in any case, so that a repeated request has something to write.
    const bool is_listed = !op.then.empty() && store.get(kJoinNamespace, revoked_name(key)).has_value();
    if (used.node == id && !is_listed && op.then.size() < limits::kBatchOpsMax)
      op.then.push_back({StepKind::kPut, revoked_name(key), revoked, ""});
  }
  if (op.then.empty()) op.then.push_back({StepKind::kPut, revoked_name(key_of_node(id, "")), revoked, ""});
  return op;
}

BatchOp allow_node_keys(const StateView& store, const NodeId& id) {
  BatchOp op{std::string(kJoinNamespace), {}, {}, std::nullopt};
  const std::string prefix = revoked_name(key_of_node(id, ""));
  store.kv().for_each(kJoinNamespace, {prefix, end_of_prefix(prefix)}, limits::kBatchOpsMax,
                      [&](const KeyView& record) {
                        op.then.push_back({StepKind::kDelete, std::string(record.key), Blob(), ""});
                        return true;
                      });
  return op;
}

bool has_node_keys(const StateView& store, const NodeId& id) {
  return std::ranges::any_of(used_keys(store), [&](const auto& key) { return key.second.node == id; });
}

bool is_revoked_key(const StateView& store, const Configuration& latest, const NodeId& id,
                    const std::string& key) {
  const std::optional<KeyView> record = store.get(kJoinNamespace, revoked_name(key_of_node(id, key)));
  if (!record || (key.empty() && store.members().wanted(id) != nullptr)) return false;
  const RevokedKey revoked = deserialized<RevokedKey>(record->value).value_or(RevokedKey{});
  return !latest.is_member(revoked.node, revoked.incarnation) &&
         !store.members().configuration().is_member(revoked.node, revoked.incarnation);
}

std::vector<NodeId> removed_with_valid_keys(const StateView& store, int64_t now_s) {
  std::vector<NodeId> nodes;
  for (const auto& [key, used] : used_keys(store)) {
    const bool is_valid = used.not_after > now_s && !store.get(kJoinNamespace, revoked_name(key));
    if (is_valid && store.members().wanted(used.node) == nullptr && !std::ranges::contains(nodes, used.node))
      nodes.push_back(used.node);
  }
  return nodes;
}

}  // namespace patronus::api
