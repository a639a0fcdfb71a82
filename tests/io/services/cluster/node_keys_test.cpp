// The keys of the nodes' certificates, and the deny list.
#include "io/services/cluster/records/node_keys.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/store.h"
#include "tests/core/node/node_a.h"

namespace patronus::api::node_keys_test {
namespace {

using namespace node_a;

constexpr int64_t kExpiry = 1'000;

// The state of a cluster of "a", "b" and "c".
class NodeKeys : public testing::Test {
 protected:
  NodeKeys() { configure(three()); }

  void configure(std::vector<Member> members) {
    (void)store.apply(configuration(store.applied().value + 1, std::move(members)));
  }
  void write(WriteOp op) {
    const uint64_t index = store.applied().value + 1;
    const Applied applied =
        store.apply(command(index, encode_command({{kB, index, index}, {}, std::move(op), {}})));
    EXPECT_EQ(applied.result.outcome, Outcome::kOk);
  }
  void write_if_any(const std::optional<BatchOp>& op) {
    if (op) write(*op);
  }
  void use(const NodeId& id, const std::string& key, int64_t now = 0) {
    write_if_any(missing_node_key(store, id, key, now + kExpiry, now));
  }
  [[nodiscard]] bool is_revoked(const NodeId& id, const std::string& key) const {
    return is_revoked_key(store, store.members().configuration(), id, key);
  }

  Store store;
};

TEST_F(NodeKeys, AreRefusedOnceTheRemovalIsComplete) {
  use("c", "first");
  use("c", "renewed");
  EXPECT_FALSE(missing_node_key(store, "c", "first", kExpiry, 0));
  write(MemberOp{RemoveNodeOp{"c"}});
  EXPECT_EQ(removed_with_valid_keys(store, 0), std::vector<NodeId>{"c"});
  EXPECT_TRUE(removed_with_valid_keys(store, kExpiry).empty());
  write_if_any(revoke_node_keys(store, "c"));
  EXPECT_TRUE(removed_with_valid_keys(store, 0).empty());
  EXPECT_FALSE(is_revoked("c", "first")) << "its vote may be needed";
  configure({three()[0], three()[1]});
  EXPECT_TRUE(is_revoked("c", "first") && is_revoked("c", "renewed"));
  configure({three()[0], three()[1], voter("c", Incarnation{33})});
  EXPECT_TRUE(is_revoked("c", "first")) << "another machine has its name";
  EXPECT_FALSE(is_revoked("c", "new"));
}

TEST_F(NodeKeys, ThatSeveralNodesShareAreRefusedOnlyForTheRemovedOne) {
  use("b", "shared");
  use("c", "shared");
  write_if_any(revoke_node_keys(store, "c"));
  EXPECT_TRUE(is_revoked("c", "shared"));
  EXPECT_FALSE(is_revoked("b", "shared"));
}

TEST_F(NodeKeys, AreForgottenWhenTheyHaveExpired) {
  use("c", "old");
  use("b", "later", kExpiry);
  EXPECT_FALSE(has_node_keys(store, "c"));
  EXPECT_TRUE(has_node_keys(store, "b"));
}

TEST_F(NodeKeys, ANodeWithoutOneIsRefusedUntilItIsAllowed) {
  write(MemberOp{RemoveNodeOp{"c"}});
  write(revoke_node_keys(store, "c"));
  configure({three()[0], three()[1]});
  EXPECT_TRUE(is_revoked("c", ""));
  EXPECT_FALSE(is_revoked("b", ""));
  write(allow_node_keys(store, "c"));
  EXPECT_FALSE(is_revoked("c", ""));
}

}  // namespace
}  // namespace patronus::api::node_keys_test
