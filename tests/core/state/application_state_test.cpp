// Applications in the replicated state: ownership, the common quota, tokens, removal and restores.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/store_copies.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::application_state_test {
namespace {

// What a key with a name of one byte and a value of 807 counts.
constexpr size_t kValue = 807;
constexpr uint64_t kKey = 1'000;

NamedToken token_of(const std::string& id, const std::string& application) {
  return {id, {application, UserRole::kOperator, {}, 0, 0, "", application}};
}

ApplicationOp put_application(const Store& store, const std::string& name, const Application& application) {
  const Index revision = store.get(kApplicationNamespace, name).value_or(KeyView{}).mod_revision;
  return PutApplicationOp{name, application, revision};
}

class Applications : public Tenants {
 protected:
  Applications() { write(RaiseVersionOp{protocol::kApplications}); }

  Outcome store_application(const std::string& name, const Application& application) {
    return write(put_application(store, name, application)).outcome;
  }
  Outcome rotate(const std::string& id, Texts replaced, int64_t overlap_ms) {
    return write(ApplicationOp{
                     RotateApplicationOp{"shop", token_of(id, "shop"), std::move(replaced), overlap_ms}})
        .outcome;
  }
  static Authority as(const std::string& token) { return {"", token, UserRole::kOperator}; }
  void restore(const std::string& snapshot, const RestoreSelection& selection) {
    RestoreSource source(true, 3, {.version = store.version(), .selection = selection});
    ASSERT_TRUE(source.feed(snapshot).ok() && source.finish().ok());
    const SnapshotContent content = source.content();
    const std::string id = std::to_string(store.applied().value);
    write(RestoreOp{BeginRestoreOp{id, store.applied(), 2, {{1, 2}}, content.rows, selection}});
    for (uint64_t number = 1; auto piece = source.take(); ++number)
      write(RestoreOp{StageRowsOp{id, number, Blob(std::move(piece->rows))}});
    ASSERT_EQ(write(RestoreOp{FinishRestoreOp{id, content.rows, content.rows_hash, true}}).outcome,
              Outcome::kOk);
    write(RestoreOp{DropStagedOp{id, false}});
  }
};
INSTANTIATE_TEST_SUITE_P(Restarts, Applications, testing::Bool());

TEST_P(Applications, AllItsNamespacesArePrivateUnlessTheirOwnSettingsSayOtherwise) {
  const Authority person = user("op", UserRole::kOperator);
  set("shop-2", {.history_bytes = 5'000});
  ASSERT_EQ(
      write(ApplicationOp{PutApplicationOp{"shop", {true, "shop.etcd"}, Index{}, token_of("t", "shop")}})
          .outcome,
      Outcome::kOk);
  for (const char* ns : {"shop", "shop-15", "shop.etcd"})
    EXPECT_EQ(put(ns, "k", 1, 0, person), Outcome::kForbidden) << ns;
  for (const char* ns : {"shop-2", "shop-16", "shops"})
    EXPECT_EQ(put(ns, "k", 1, 0, person), Outcome::kOk) << ns;
  EXPECT_EQ(put("shop-15", "k", 1, 0, as("t")), Outcome::kOk);
  EXPECT_EQ(store.registry().configured().size(), 1U);
}

TEST_P(Applications, NoTwoHaveTheSameNamespaceOrHost) {
  ASSERT_EQ(store_application("shop", {.has_redis = true, .hosts = {{"shop.example"}}}), Outcome::kOk);
  EXPECT_EQ(store_application("shop-3", {}), Outcome::kNameTaken);
  EXPECT_EQ(store_application("other", {.etcd_namespace = "shop"}), Outcome::kNameTaken);
  EXPECT_EQ(store_application("other", {.hosts = {{"shop.example"}}}), Outcome::kNameTaken);
  EXPECT_EQ(store_application("_tokens", {}), Outcome::kRefused);
  EXPECT_EQ(write(ApplicationOp{PutApplicationOp{"shop", {}, Index{}}}).outcome,
            Outcome::kPreconditionFailed);
  ASSERT_EQ(store_application("shop", {.has_redis = true}), Outcome::kOk);
  EXPECT_EQ(store_application("other", {.hosts = {{"shop.example"}}}), Outcome::kOk);
  EXPECT_EQ(store.registry().application_at("shop.example"), "other");
}

TEST_P(Applications, ItsDatabasesShareOneQuotaExceptThoseWithTheirOwn) {
  set("shop-9", {.quota_bytes = 2 * kKey});
  ASSERT_EQ(store_application("shop", {.has_redis = true, .quota_bytes = 3 * kKey}), Outcome::kOk);
  for (const char* ns : {"shop-100", "shop-9", "shop", "shop-10", "shop-2"})
    EXPECT_EQ(put(ns, "a", kValue), Outcome::kOk) << ns;
  EXPECT_EQ(put("shop-3", "a", 1), Outcome::kQuotaExceeded);
  EXPECT_EQ(put("shop-9", "b", kValue), Outcome::kOk);
  EXPECT_EQ(put("shop-9", "c", 1), Outcome::kQuotaExceeded);
  // A move adds nothing, so it works also above a quota that was lowered.
  ASSERT_EQ(store_application("shop", {.has_redis = true, .quota_bytes = kKey}), Outcome::kOk);
  RedisOp move{"shop"};
  move.units.push_back(unit_of("MOVE a 5"));
  EXPECT_EQ(write(move).units.at(0).reply, ":1\r\n");
}

TEST_P(Applications, AWriteEvictsTheOldestKeysOfAllDatabasesExceptThoseThatNeverEvict) {
  set("shop-1", {.eviction = Eviction::kNever});
  ASSERT_EQ(
      store_application("shop", {.has_redis = true, .quota_bytes = 4 * kKey, .eviction = Eviction::kOldest}),
      Outcome::kOk);
  for (const char* ns : {"shop-1", "shop-7", "shop", "shop-3"}) ASSERT_EQ(put(ns, "a", kValue), Outcome::kOk);
  EXPECT_EQ(put("shop-1", "b", kValue + kKey), Outcome::kOk);
  EXPECT_EQ(keys_in("shop-7"), Texts{});
  EXPECT_EQ(keys_in("shop"), Texts{});
  EXPECT_EQ(keys_in("shop-3"), Texts{"a"});
  EXPECT_EQ(keys_in("shop-1"), (Texts{"a", "b"}));
  EXPECT_EQ(put("shop-1", "c", kValue + kKey), Outcome::kQuotaExceeded);
  EXPECT_EQ(keys_in("shop-3"), Texts{"a"});
}

TEST_P(Applications, ALowerQuotaEvictsInLaterEntriesByTheNearestExpiry) {
  ASSERT_EQ(put("shop-1", "a", kValue, 9'000), Outcome::kOk);
  ASSERT_EQ(put("shop-2", "a", kValue, 5'000), Outcome::kOk);
  ASSERT_EQ(put("shop", "a", kValue), Outcome::kOk);
  ASSERT_EQ(store_application(
                "shop", {.has_redis = true, .quota_bytes = 2 * kKey + 100, .eviction = Eviction::kExpiring}),
            Outcome::kOk);
  EXPECT_EQ(tidy(), 1U);
  EXPECT_EQ(keys_in("shop-2"), Texts{});
  EXPECT_EQ(keys_in("shop-1"), Texts{"a"});
}

TEST_P(Applications, ItsHistoryBudgetIsForEachNamespaceWithoutOneOfItsOwn) {
  set("shop-1", {.history_bytes = 100'000});
  ASSERT_EQ(store_application("shop", {.has_redis = true, .history_bytes = 0}), Outcome::kOk);
  const Index before = store.applied();
  for (const char* ns : {"shop", "shop-1"}) put(ns, "a");
  EXPECT_EQ(changes_in("shop", before), Texts{"compacted"});
  EXPECT_EQ(changes_in("shop-1", before), Texts{"a"});
}

TEST_P(Applications, ARotationEndsOnlyTheReplacedTokensAndNeverLater) {
  write(ApplicationOp{PutApplicationOp{"shop", {true}, Index{}, token_of("first", "shop")}});
  token("reader", UserRole::kViewer, {}, "shop");
  token("foreign", UserRole::kOperator, {}, "other");
  ASSERT_EQ(rotate("second", {"first", "foreign"}, 1'000), Outcome::kOk);
  ASSERT_EQ(rotate("third", {"first", "second"}, 5'000), Outcome::kOk);
  EXPECT_EQ(put("shop", "k", 1, 0, as("first")), Outcome::kOk);
  pass(1'000);
  EXPECT_EQ(put("shop", "k", 1, 0, as("first")), Outcome::kUnauthorized);
  EXPECT_EQ(put("shop", "k", 1, 0, as("second")), Outcome::kOk);
  EXPECT_EQ(put("other", "k", 1, 0, as("foreign")), Outcome::kOk);
  ASSERT_EQ(rotate("fourth", {"third"}, 0), Outcome::kOk);
  EXPECT_EQ(store.registry().tokens_of("shop"), (Texts{"fourth", "reader", "second"}));
}

TEST_P(Applications, ARemovalLeavesNoKeyHistorySettingOrToken) {
  write(ApplicationOp{PutApplicationOp{"shop", {true}, Index{}, token_of("own", "shop")}});
  token("single", UserRole::kViewer, {"shop-1"});
  token("wider", UserRole::kViewer, {"shop-1", "other"});
  set("shop-1", {.quota_bytes = 5'000, .is_private = true});
  put_system(kScriptsNamespace, "shop/1", "return 1");
  put_system(kScriptsNamespace, "shops/1", "return 1");
  const Index before = store.applied();
  for (const char* ns : {"shop", "shop-1", "shop-2", "shops"}) put(ns, "secret");
  write(DeleteOp{"shop-2", "secret", {}});
  EXPECT_EQ(write(ApplicationOp{RemoveApplicationOp{"shop", Index{1}}}).outcome,
            Outcome::kPreconditionFailed);
  EXPECT_EQ(write(ApplicationOp{RemoveApplicationOp{"shop"}}).number, 2U);
  for (const char* ns : {"shop", "shop-1", "shop-2"}) {
    EXPECT_EQ(keys_in(ns), Texts{}) << ns;
    EXPECT_EQ(changes_in(ns, before), Texts{"compacted"}) << ns;
    EXPECT_FALSE(store.registry().has_settings(ns)) << ns;
  }
  EXPECT_EQ(keys_in("shops"), Texts{"secret"});
  EXPECT_EQ(store.kv().count(kScriptsNamespace), 1U);
  EXPECT_EQ(store.registry().tokens().size(), 1U);
  EXPECT_EQ(write(ApplicationOp{RemoveApplicationOp{"shop"}}).outcome, Outcome::kNotFound);
}

TEST_P(Applications, KeysThatARestoreBringsWithoutTheirApplicationArePrivate) {
  ASSERT_EQ(store_application("shop", {true}), Outcome::kOk);
  put("shop-1", "a");
  const std::string snapshot = snapshot_of(store);
  restore(snapshot, {});
  EXPECT_TRUE(store.registry().configured().empty());
  write(ApplicationOp{RemoveApplicationOp{"shop"}});
  for (const RestoreSelection& selection :
       {RestoreSelection{}, RestoreSelection{{"shop-1", "shop-1"}}, RestoreSelection{{"shop-1", "copy"}}}) {
    const std::string ns = selection.empty() ? "shop-1" : selection.front().to;
    restore(snapshot, selection);
    EXPECT_EQ(keys_in(ns), Texts{"a"});
    EXPECT_TRUE(store.registry().settings(ns).is_private);
    EXPECT_EQ(store.registry().configured().size(), 1U);
    write(ClearOp{ns, true});
  }
}

WriteOp random_write(Dice& dice, const Store& store) {
  // "A" comes before the system's namespaces, and "a" after them.
  const std::string name = dice.percent(50) ? "A" : "a";
  const std::string ns = redis_database(name, static_cast<int64_t>(dice.below(3)));
  const auto quota = [&] { return dice.percent(70) ? std::optional(500 + dice.below(3'000)) : std::nullopt; };
  switch (dice.below(14)) {
    case 0:
    case 1:
      return put_application(store, name,
                             {true, "", quota(), quota(), static_cast<Eviction>(1 + dice.below(3))});
    case 2: {
      const NamespaceSettings own{
          dice.percent(30) ? quota() : std::nullopt, {}, static_cast<Eviction>(1 + dice.below(4))};
      return BatchOp{
          std::string(kSettingsNamespace), {}, {{StepKind::kPut, ns, Blob(serialized(own)), ""}}, {}};
    }
    case 3:
      return dice.percent(20) ? WriteOp(ApplicationOp{RemoveApplicationOp{name}})
                              : ClearOp{ns, dice.percent(70)};
    case 4:
      return AccountOp{ExpireSessionsOp{}};
    case 5:
      return DeleteOp{ns, std::to_string(dice.below(6)), {}};
    default:
      return PutOp{ns, std::to_string(dice.below(6)),           Blob(std::string(dice.below(300), 'v')), "",
                   {}, dice.percent(50) ? dice.pause_ms(20) : 0};
  }
}

RC_GTEST_PROP(ApplicationBudgets, ARestartedNodeEvictsTheSameKeys, (uint64_t seed)) {
  Dice dice(seed);
  std::array<RestartedState, 2> states;
  states[1].restarts_after_each_entry = true;
  for (RestartedState& state : states) state.write(RaiseVersionOp{protocol::kApplications});
  for (int i = 0; i < 100; ++i) {
    const WriteOp op = random_write(dice, states[0].store);
    const int64_t pause_ms = dice.pause_ms(1);
    for (RestartedState& state : states) {
      state.pass(pause_ms);
      state.write(op);
    }
    require(states[0].store.hash() == states[1].store.hash(), "the states are equal");
    require(states[0].store.kv().due() == states[1].store.kv().due(), "the same namespaces are due");
  }
}

}  // namespace
}  // namespace patronus::test::application_state_test
