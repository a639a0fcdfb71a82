// Merges the dashboard's database with an older state snapshot: the result has the database's rows from the
// time of the database, and everything else from the time of the snapshot.
#include "io/storage/directory/restore_merge.h"
#include "core/base/result.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <filesystem>

#include "io/storage/directory/data_directory.h"
#include "io/storage/directory/restore.h"
#include "io/storage/limits.h"
#include "tests/core/formats/samples.h"
#include "tests/core/state/feeder.h"
#include "tests/core/state/restarted_state.h"
#include "tests/core/state/table_life.h"

namespace patronus::restore_merge_test {
namespace {

StateRows rows_of(const Store& store) {
  StateRows rows;
  store.for_each_row(
      [&](std::string_view key, const RowValue& value) { rows.emplace_back(key, value.text()); });
  return rows;
}

StateContent transfer_copy_of(const Store& store) { return {{store.base(), store.hash()}, rows_of(store)}; }

DatabaseContent database_of(const Store& store) {
  DatabaseContent content{
      store.base().configuration->cluster_id, store.applied(), store.base().term, store.base().stamp, {}};
  for (auto& [key, value] : test::projected_rows(store)) content.rows.emplace_back(key, value);
  return content;
}

Store build(const StateContent& content) {
  StoreLoader loader(content.end.base);
  for (const auto& [key, value] : content.rows) RC_ASSERT(loader.add(key, value).ok());
  Result<Store> store = std::move(loader).finish(content.end.state_hash);
  RC_ASSERT(store.ok());
  return std::move(*store);
}

RC_GTEST_PROP(RestoreMerge, TakesTheDatabasesRowsAndTheOthersFromTheSnapshot, (uint64_t seed)) {
  test::TableLife life(seed);
  Store store;
  life.live(store, 2 + life.pick(200));
  StateContent snapshot = transfer_copy_of(store);
  const Index key_then = store.get("ns", "key1").value_or(KeyView{}).mod_revision;
  const size_t keys_then = store.keys();
  life.live(store, life.pick(200));
  Result<StateContent> merged = merge_states(database_of(store), std::move(snapshot), "a", Incarnation{9});
  if (!merged.ok()) RC_FAIL(merged.message());
  const Store twin = build(*merged);
  RC_ASSERT(twin.applied() == store.applied());
  RC_ASSERT(twin.base().stamp == store.base().stamp);
  RC_ASSERT(twin.tables().hash() == store.tables().hash());
  const bool same = test::projected_rows(twin) == test::projected_rows(store);
  RC_ASSERT(same);
  RC_ASSERT(twin.accounts().session_count() == 0U);
  RC_ASSERT(twin.keys() == keys_then);
  RC_ASSERT(twin.get("ns", "key1").value_or(KeyView{}).mod_revision == key_then);
  RC_ASSERT(twin.members().wanted() == store.members().wanted());
}

TEST(RestoreMerge, TakesTokensFromTheDatabaseIfItsVersionHasThem) {
  for (const bool is_upgraded : {false, true}) {
    feeder::Feeder state;
    const auto write_token = [&](StepKind kind, const std::string& id) {
      state.write(BatchOp{std::string(kApiTokenNamespace), {}, {feeder::step(kind, id)}, {}});
    };
    write_token(StepKind::kPut, "revoked");
    StateContent snapshot = transfer_copy_of(state.store);
    if (is_upgraded) state.write(RaiseVersionOp{});
    write_token(StepKind::kDelete, "revoked");
    write_token(StepKind::kPut, "new");
    const auto merged = *merge_states(database_of(state.store), std::move(snapshot), "a", Incarnation{9});
    const auto has = [&](const std::string& id) {
      return std::ranges::any_of(merged.rows, [&](const auto& row) { return row.first.ends_with(id); });
    };
    EXPECT_EQ(has("revoked"), !is_upgraded);
    EXPECT_EQ(has("new"), is_upgraded);
    EXPECT_EQ(merged.end.version, state.store.version());
  }
}

RC_GTEST_PROP(RestoreMerge, WithoutASnapshotTakesOnlyTheDatabase, (uint64_t seed)) {
  test::TableLife life(seed);
  Store store;
  life.live(store, 2 + life.pick(200));
  Result<StateContent> merged = merge_states(database_of(store), std::nullopt, "a", Incarnation{9});
  if (!merged.ok()) RC_FAIL(merged.message());
  const Store twin = build(*merged);
  RC_ASSERT(twin.tables().hash() == store.tables().hash());
  RC_ASSERT(twin.accounts().user_count() == store.accounts().user_count());
  RC_ASSERT(twin.keys() == 0U);
  const Configuration alone{{{1, 2}}, {{"a", Incarnation{9}, "", "", MemberState::kVoter}}};
  RC_ASSERT(twin.base() ==
            (Base{store.applied(), store.base().term, store.base().stamp, store.applied(), alone}));
}

class MergingStates : public ::testing::Test {
 protected:
  MergingStates() {
    life.live(store, 100);
    snapshot = transfer_copy_of(store);
    life.live(store, 100);
  }
  std::string fault() {
    Result<StateContent> merged = merge_states(
        std::move(database), std::optional<StateContent>(std::move(snapshot)), "a", Incarnation{9});
    return merged.message();
  }
  test::TableLife life{7};
  Store store;
  StateContent snapshot;
  DatabaseContent database;
};

// A clock may have been corrected between the two copies.
TEST_F(MergingStates, TakesTheLaterTermAndTimes) {
  Base expected = snapshot.end.base;
  database = database_of(store);
  expected.index = database.index;
  database.term = expected.term = expected.term.next();
  database.stamp = {expected.stamp.lease_ms - 1, expected.stamp.wall_ms - 1};
  const auto merged = merge_states(std::move(database), std::move(snapshot), "a", Incarnation{9});
  EXPECT_EQ(merged->end.base, expected);
}

TEST_F(MergingStates, RefusesALaterSnapshot) {
  database = database_of(store);
  snapshot.end.base.index = store.applied().next();
  EXPECT_NE(fault().find("newer than the database"), std::string::npos);
}

TEST_F(MergingStates, RefusesAnotherClusters) {
  database = database_of(store);
  database.cluster = ClusterId{{8, 8}};
  EXPECT_NE(fault().find("different clusters"), std::string::npos);
}

TEST_F(MergingStates, RefusesRowsThatAreNotTheDatabases) {
  database = database_of(store);
  database.rows.emplace_back(row_key(RowKind::kSession, std::string_view("s1")), "anything");
  EXPECT_NE(fault().find("unexpected state row"), std::string::npos);
}

TEST_F(MergingStates, NeedsAFirstNodeWithoutASnapshot) {
  Result<StateContent> merged = merge_states(database_of(store), std::nullopt, "", Incarnation{9});
  EXPECT_TRUE(!merged.ok());
  merged = merge_states(database_of(store), std::nullopt, "a", Incarnation{});
  EXPECT_TRUE(!merged.ok());
}

TEST_F(MergingStates, RefusesDamagedRows) {
  database = database_of(store);
  ASSERT_FALSE(database.rows.empty());
  database.rows.back().second.resize(database.rows.back().second.size() / 2);
  EXPECT_NE(fault(), "");
}

// The result is a data directory that a node can start from. If it can't be made, nothing is left behind.
TEST_F(MergingStates, CreatesADataDirectory) {
  namespace fs = std::filesystem;
  const fs::path place = fs::path(testing::TempDir()) / "restore-merge";
  fs::remove_all(place);
  RestoreOptions options;
  options.directory = place.string();
  options.incarnation = Incarnation{9};
  options.cluster = ClusterId{{3, 4}};
  options.file = place.string() + ".snapshot";
  ASSERT_TRUE(write_merged_snapshot(database_of(store), "", "a", options.file).ok());
  const Result<SnapshotSummary> done = restore_snapshot(options);
  ASSERT_TRUE(done.ok()) << done.message();
  EXPECT_EQ(done->sites, store.tables().sites().size());
  const Result<SnapshotSummary> again = restore_snapshot(options);
  ASSERT_TRUE(!again.ok());
  EXPECT_NE(again.message().find("is not empty"), std::string::npos);
  OpenData how;
  how.path = options.directory;
  how.map_bytes = limits::kCheckpointMapBytes;
  how.incarnation = [] { return Incarnation{1}; };
  how.progress = [](uint64_t, uint64_t) {};
  how.say = [](const std::string&) {};
  Result<OpenedData> opened = open_data(how);
  ASSERT_TRUE(opened.ok()) << opened.message();
  const auto& data = *opened;
  EXPECT_EQ(data.forces_new_cluster, options.cluster);
  EXPECT_EQ(data.state.store.applied().value, store.applied().value + kRevisionsSkipped);
  EXPECT_EQ(data.state.store.change_log().of("n").compacted(), data.state.store.applied())
      << "no watch may resume from before the restore";
  EXPECT_EQ(data.state.store.tables().hash(), store.tables().hash());
  fs::remove_all(place);
}

TEST(RestoreMerge, LeavesOutTheSelectedPathOfADeletedPolicy) {
  feeder::Feeder state;
  state.write(RaiseVersionOp{2});
  for (const char* id : {"s1", "s2"}) state.write(TableOp{PutSiteOp{id, true, formats::site(id), {}}});
  for (const char* id : {"kept", "gone"}) {
    PolicyFields fields = formats::policy();
    fields.name = id;
    state.write(TableOp{PutPolicyOp{id, true, fields, {}}});
  }
  state.write(TableOp{formats::verdicts()});
  ASSERT_NE(state.store.tables().selection(state.store.tables().pair_by_key("gone").value()), nullptr);
  StateContent snapshot = transfer_copy_of(state.store);
  state.write(TableOp{DeletePolicyOp{"gone", {}}});
  const auto merged = merge_states(database_of(state.store), std::move(snapshot), "a", Incarnation{9});
  const Store store = build(*merged);
  EXPECT_NE(store.tables().selection(store.tables().pair_by_key("kept").value()), nullptr);
}

TEST(RestoreMerge, KeepsNetworksAndLeavesOutTheSelectedPathOfASiteThatHasLostItsTag) {
  feeder::Feeder state;
  state.write(RaiseVersionOp{2});
  state.write(RaiseVersionOp{3});
  for (const char* id : {"s1", "s2", "s3"})
    state.write(TableOp{PutSiteOp{id, true, formats::site(id), {}, formats::routing_details()}});
  state.write(TableOp{PutPolicyOp{"p", true, formats::policy_from_tag(), {}}});
  StateContent snapshot = transfer_copy_of(state.store);
  state.write(TableOp{ChangeSitesOp{{"s3"}, {}, {"tag"}}});
  const auto merged = merge_states(database_of(state.store), std::move(snapshot), "a", Incarnation{9});
  const Store store = build(*merged);
  EXPECT_EQ(store.tables().sites(), state.store.tables().sites());
  EXPECT_EQ(store.tables().policies(), state.store.tables().policies());
  ASSERT_EQ(store.tables().pair_count(), 1U);
  EXPECT_NE(store.tables().selection(store.tables().pairs().front()), nullptr);
}

TEST(RestoreMerge, AnAgentThatWasRevokedAfterTheSnapshotDoesNotReturn) {
  feeder::Feeder state;
  state.write(RaiseVersionOp{2});
  state.write(RaiseVersionOp{3});
  const std::vector<std::string> sites{"deleted", "kept", "revoked"};
  for (const std::string& id : sites) state.write(TableOp{PutSiteOp{id, true, formats::site(id), {}}});
  state.write(SiteAgentOp{InviteSitesOp{"i", "hash", sites, 3'600'000}});
  for (const std::string& id : sites) state.write(SiteAgentOp{ClaimSiteOp{"i", id, "credential"}});
  ASSERT_EQ(state.store.tables().agents().agents.size(), 3U);
  StateContent snapshot = transfer_copy_of(state.store);
  state.write(TableOp{DeleteSiteOp{"deleted", {}}});
  state.write(SiteAgentOp{RevokeAgentOp{"revoked"}});
  const auto merged = merge_states(database_of(state.store), std::move(snapshot), "a", Incarnation{9});
  const Store store = build(*merged);
  EXPECT_NE(store.tables().agents().active("kept"), nullptr);
  EXPECT_EQ(store.tables().agents().active("revoked"), nullptr);
  EXPECT_EQ(store.tables().agents().invitations.size(), 0U);
}

TEST(RestoreMerge, KeysOfARemovedNamespaceReturnWithItsSettings) {
  test::RestartedState state;
  state.write(RaiseVersionOp{2});
  state.write(BatchOp{std::string(kSettingsNamespace),
                      {},
                      {{StepKind::kPut, "n", Blob(serialized(NamespaceSettings{.is_private = true})), ""}},
                      {}});
  StateContent snapshot = transfer_copy_of(state.store);
  state.write(ClearOp{"n", true});
  const auto merged = merge_states(database_of(state.store), std::move(snapshot), "a", Incarnation{9});
  EXPECT_TRUE(build(*merged).registry().settings("n").is_private);
}

TEST(RestoreMerge, KeysOfARemovedApplicationReturnPrivateAndWithoutIt) {
  test::RestartedState state;
  state.write(RaiseVersionOp{protocol::kApplications});
  for (const std::string name : {"kept", "removed"}) {
    state.write(ApplicationOp{PutApplicationOp{name, {true}, Index{}}});
    state.write(PutOp{name + "-1", "k", Blob("v"), "", {}});
  }
  const BatchStep open{StepKind::kPut, "kept", Blob(serialized(NamespaceSettings{})), ""};
  state.write(BatchOp{std::string(kSettingsNamespace), {}, {open}, {}});
  StateContent snapshot = transfer_copy_of(state.store);
  state.write(ClearOp{"kept", true});
  state.write(ApplicationOp{RemoveApplicationOp{"removed"}});
  const auto merged = merge_states(database_of(state.store), std::move(snapshot), "a", Incarnation{9});
  const Store store = build(*merged);
  EXPECT_EQ(store.registry().applications().size(), 1U);
  EXPECT_EQ(store.registry().configured().size(), 1U);
  EXPECT_TRUE(store.registry().settings("removed-1").is_private);
}

}  // namespace
}  // namespace patronus::restore_merge_test
