// A restore of some namespaces replaces their keys, and leaves everything else as it is.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <array>
#include <map>
#include <string>
#include <vector>

#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/restarted_state.h"
#include "tests/core/state/store_copies.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::partial_restore_test {
namespace {

using KeyTexts = std::map<std::string, std::string>;

RedisOp command(const std::string& application, const std::string& text) {
  RedisOp op{application};
  op.units.push_back(unit_of(text));
  return op;
}

// `staged` is what the rows are taken from, if a test wants others than those of the selection.
std::vector<RestoreOp> restore_of(const Store& store, const RestoreSelection& selection,
                                  size_t piece_rows = 2, const std::optional<RestoreSelection>& staged = {}) {
  RestoreSource source(true, piece_rows,
                       {.version = store.version(), .selection = staged.value_or(selection)});
  require(source.feed(snapshot_of(store)).ok() && source.finish().ok(), "the snapshot is read");
  const std::string id = std::to_string(store.applied().value);
  const SnapshotContent content = source.content();
  std::vector<RestoreOp> ops{BeginRestoreOp{id, store.applied(), 2, {{1, 2}}, content.rows, selection}};
  while (auto piece = source.take())
    ops.emplace_back(StageRowsOp{id, ops.size(), Blob(std::move(piece->rows))});
  ops.emplace_back(FinishRestoreOp{id, content.rows, content.rows_hash, true});
  return ops;
}

// The keys that clients see. Without `is_exact`, only those without a lease, and only what a restore keeps.
KeyTexts content_of(const Store& store, const std::string& ns, bool is_exact) {
  KeyTexts all;
  store.kv().for_each(ns, {"", kNoEnd}, SIZE_MAX, [&](const KeyView& view) {
    if (view.lease && !is_exact) return true;
    const int64_t left_ms = view.expires_lease_ms == 0 ? 0 : view.expires_lease_ms - store.kv().lease_ms();
    std::string& text = all[std::string(view.key)];
    text = is_exact ? encode_key_row(view).text() : std::string(view.value) + std::to_string(left_ms);
    const Tree& elements = store.kv().elements().of(CollectionHead::of(view.head).id).rows;
    for (size_t i = 0; i < elements.size(); ++i) text.append(elements.at(i).key).append(elements.at(i).value);
    return true;
  });
  return all;
}

// Keys, and the extent of the history.
auto all_about(const Store& store, const std::string& ns) {
  return std::tuple(content_of(store, ns, true), store.change_log().of(ns).compacted(),
                    store.change_log().bytes(ns));
}

// "1" comes before the system's namespaces, and the others after them.
const std::array<std::string, 4> kNames{"1", "r", "r-1", "s"};

WriteOp some_write(Dice& dice) {
  const std::string& ns = kNames.at(dice.below(kNames.size()));
  const std::string key = std::string(dice.percent(10) ? 600 : 1, 'k') + std::to_string(dice.below(4));
  const std::string value = std::string(dice.percent(10) ? 600 : 1, 'v') + std::to_string(dice.below(3));
  const LeaseId lease{1 + dice.below(2)};
  const std::vector<WriteOp> all{
      command(ns, "SET " + key + " " + value),
      command(ns, "ZADD " + key + " 1 " + value),
      command(ns, "SADD " + key + " " + value),
      command(ns, "RPUSH " + key + " " + value),
      command(ns, "XADD " + key + " MAXLEN 0 7-7 f v"),
      command(ns, "SETBIT " + key + " 99999 " + std::to_string(dice.below(2))),
      command(ns, "DEL " + key + "; SADD k1 " + value),
      command(ns, "RENAME " + key + " k0"),
      command("r", (dice.percent(50) ? "MOVE " + key + " 1" : "COPY " + key + " k2 DB 1 REPLACE")),
      command(ns, "EXPIRE " + key + " 5"),
      command(ns, dice.percent(30) ? "FLUSHDB" : "SPOP " + key + " 9"),
      BatchOp{ns, {}, {{StepKind::kPut, key, Blob(value), "", 0, lease}}, {}},
      AccountOp{ExpireSessionsOp{}},
      LeaseOp{GrantLeaseOp{lease, 4'000}}};
  return all[dice.below(all.size())];
}

// The second state restarts and does chores at random.
RC_GTEST_PROP(PartialRestore, ReplacesOnlyItsNamespacesWhateverIsWrittenMeanwhile, (uint64_t seed)) {
  Dice dice(seed);
  std::array<RestartedState, 2> states;
  const Store& store = states[0].store;
  const auto write = [&](const WriteOp& op, int64_t pause_ms = 0) {
    for (RestartedState& restarted : states) {
      restarted.pass(pause_ms);
      restarted.write(op);
    }
    require(store.hash() == states[1].store.hash(), "nodes agree");
    if (dice.percent(10)) states[1].restart();
    if (dice.percent(30) && states[1].store.has_chores()) states[1].store.do_chore();
  };
  const auto write_some = [&](uint64_t count_max) {
    for (uint64_t i = dice.below(count_max); i > 0; --i)
      write(some_write(dice), dice.percent(10) ? 1'000 : 0);
  };
  write(RaiseVersionOp{protocol::kPartialRestores});
  const std::vector<RestoreSelection> selections{
      {{"r", "r"}}, {{"r-1", "r-1"}, {"1", "1"}}, {{"r", "s"}}, {{"s", "1"}}, {{"r", "r-1"}, {"r-1", "s"}}};
  for (int round = 0; round < 3; ++round) {
    write_some(80);
    const RestoreSelection& selection = selections[dice.below(selections.size())];
    std::map<std::string, KeyTexts> expected;
    for (const auto& [from, to] : selection) expected[to] = content_of(store, from, false);
    const std::vector<RestoreOp> ops = restore_of(store, selection, 1 + dice.below(3));
    for (size_t i = 0; i + 1 < ops.size(); ++i) {
      write(ops[i]);
      write_some(12);
    }
    const Store before = store;
    write(ops.back());
    RC_ASSERT(store.staging().last()->stage == RestoreStage::kDone);
    for (const std::string& ns : kNames) {
      if (expected.contains(ns)) {
        require(content_of(store, ns, false) == expected[ns], "a restored namespace has the snapshot's keys");
        require(store.change_log().of(ns).compacted() == store.applied(), "its watches begin again");
      } else {
        require(all_about(store, ns) == all_about(before, ns), "another namespace is untouched");
      }
    }
    write(RestoreOp{DropStagedOp{store.staging().last()->begun.id, false}});
    states[0].restart();
  }
}

class SomeNamespaces : public Tenants {
 protected:
  SomeNamespaces() { write(RaiseVersionOp{protocol::kPartialRestores}); }

  // Returns the outcome of the last entry.
  Outcome run(const std::vector<RestoreOp>& ops) {
    for (size_t i = 0; i + 1 < ops.size(); ++i) EXPECT_EQ(write(ops[i]).outcome, Outcome::kOk);
    const Outcome outcome = write(ops.back()).outcome;
    write(RestoreOp{DropStagedOp{std::get<BeginRestoreOp>(ops.front()).id, false}});
    return outcome;
  }
  Outcome copy(const std::string& from, const std::string& to) {
    return run(restore_of(store, {{from, to}}));
  }
  const NamespaceSettings& settings(const std::string& ns) const { return store.registry().settings(ns); }
};
INSTANTIATE_TEST_SUITE_P(Restarts, SomeNamespaces, testing::Bool());

TEST_P(SomeNamespaces, AreCountedAndAuditedAndNoSessionEnds) {
  user("u", UserRole::kViewer);
  for (const char* key : {"same", "changed", "lost"}) put("a", key);
  put("b", "k");
  const std::vector<RestoreOp> ops = restore_of(store, {{"a", "a"}, {"b", "c"}});
  put("a", "changed", 2);
  put("a", "new");
  write(DeleteOp{"a", "lost", {}});
  const Index watched = store.applied();
  put("b", "later");
  EXPECT_EQ(run(ops), Outcome::kOk);
  EXPECT_EQ(store.staging().last()->counts, (RestoreCounts{3, 1, 1, 0}));
  EXPECT_EQ(store.accounts().session_count(), 1U);
  EXPECT_EQ(store.audit().rbegin()->second.detail, "4 rows of a, b as c");
  EXPECT_EQ(changes_in("a", watched), Texts{"compacted"});
  EXPECT_EQ(changes_in("b", watched), Texts{"later"});
  EXPECT_EQ(store.get("a", "changed")->mod_revision, store.staging().last()->revision);
}

TEST_P(SomeNamespaces, GetTheSnapshotsSettingsIfTheyHaveNone) {
  for (const char* ns : {"a", "other"}) {
    set(ns, {.is_private = true});
    put(ns, "k");
  }
  const std::vector<RestoreOp> ops = restore_of(store, {{"a", "a"}});
  for (const char* ns : {"a", "other"}) write(ClearOp{ns, true});
  EXPECT_EQ(run(ops), Outcome::kOk);
  EXPECT_TRUE(settings("a").is_private);
  EXPECT_FALSE(store.registry().configured().contains("other"));
}

TEST_P(SomeNamespaces, ACopyHasThePresentGrantsAndStaysPrivate) {
  set("a", {.is_private = true, .grants = {{Grantee::kGroup, "revoked", Action::kRead}}});
  put("a", "k");
  const std::vector<RestoreOp> ops = restore_of(store, {{"a", "copy"}});
  const std::vector<Grant> grants{{Grantee::kGroup, "staff", Action::kRead}};
  set("a", {.quota_bytes = 9'000, .grants = grants});
  EXPECT_EQ(run(ops), Outcome::kOk);
  EXPECT_EQ(settings("copy"),
            (NamespaceSettings{.quota_bytes = 9'000, .is_private = true, .grants = grants}));
  EXPECT_EQ(copy("a", "copy"), Outcome::kOk) << "once more";
}

TEST_P(SomeNamespaces, ACopyOfATokensNamespaceIsPrivate) {
  token("t", UserRole::kOperator, {}, "shop");
  for (const char* ns : {"shop-2", "open"}) put(ns, "k");
  EXPECT_EQ(copy("shop-2", "copy"), Outcome::kOk);
  EXPECT_TRUE(settings("copy").is_private);
  EXPECT_EQ(copy("open", "open-copy"), Outcome::kOk);
  EXPECT_FALSE(store.registry().configured().contains("open-copy"));
}

TEST_P(SomeNamespaces, ADestinationThatIsMoreOpenIsRefused) {
  set("a", {.is_private = true, .grants = {{Grantee::kGroup, "staff", Action::kRead}}});
  put("a", "secret");
  put("has-keys", "k");
  set("has-settings", {.quota_bytes = 9'000});
  set("has-writers", {.is_private = true, .grants = {{Grantee::kGroup, "staff", Action::kWrite}}});
  token("t", UserRole::kViewer, {}, "blog");
  for (const char* ns : {"has-keys", "has-settings", "has-writers", "blog-3"}) {
    EXPECT_EQ(copy("a", ns), Outcome::kExists) << ns;
    EXPECT_FALSE(store.get(ns, "secret")) << ns;
  }
}

TEST_P(SomeNamespaces, RowsOfOtherNamespacesAreRefused) {
  for (const char* ns : {"a", "b"}) put(ns, "k");
  EXPECT_EQ(run(restore_of(store, {{"a", "a"}}, 2, RestoreSelection{})), Outcome::kMismatch);
}

TEST_P(SomeNamespaces, ACopyMustFitTheQuota) {
  for (const char* key : {"1", "2", "3"}) put("a", key, 100'000);
  ClusterSettings cluster;
  cluster.values = {{std::string(kQuotaSetting), "590000"}};
  put_system(kConfigNamespace, std::string(kClusterSettingsKey), serialized(cluster));
  ASSERT_EQ(store.quota(), 590'000U);
  EXPECT_EQ(copy("a", "copy"), Outcome::kQuotaExceeded);
  EXPECT_EQ(copy("a", "a"), Outcome::kOk);
}

TEST_P(SomeNamespaces, RepeatingTheFirstEntryKeepsTheRestoreAlive) {
  put("a", "k");
  const RestoreOp begin = restore_of(store, {{"a", "a"}}).front();
  for (int i = 0; i < 2; ++i) {
    write(begin);
    pass(in_ms(limits::kRestoreIdle) - 1);
    EXPECT_FALSE(store.staging().is_idle(now.lease_ms));
  }
}

TEST(RestoreSelection, NeedsVersionThreeAndDistinctNamespacesOfClients) {
  const auto encoded = [](RestoreSelection selection) {
    return encode_command({{}, {}, RestoreOp{BeginRestoreOp{"id", {}, 0, {}, 0, std::move(selection)}}, {}});
  };
  EXPECT_EQ(protocol_of_command(encoded({})), protocol::kOldest);
  EXPECT_EQ(protocol_of_command(encoded({{"a", "b"}})), protocol::kPartialRestores);
  const std::vector<RestoreSelection> wrong{{{"a", "_tokens"}},
                                            {{"_tokens", "a"}},
                                            {{"", "a"}},
                                            {{"a", "b"}, {"a", "c"}},
                                            {{"a", "c"}, {"b", "c"}}};
  for (const RestoreSelection& selection : wrong) EXPECT_TRUE(selection_fault(selection));
}

TEST(PartialRestoreBesideALargeNamespace, HasNoLargeStep) {
  RestartedState state;
  Store& store = state.store;
  state.write(RaiseVersionOp{protocol::kPartialRestores});
  state.write(command("small", "SADD s a"));
  const std::vector<RestoreOp> ops = restore_of(store, {{"small", "small"}});
  std::string pairs;
  for (int i = 0; i < 20'000; ++i) pairs += " " + std::to_string(i) + " " + std::to_string(i);
  state.write(command("large", "MSET" + pairs + "; ZADD z" + pairs));
  const auto expect_small = [&](const auto& step) {
    const Work before = store.meter().done();
    step();
    EXPECT_LT(store.meter().done() - before, limits::kTurnWork);
  };
  for (size_t i = 0; i + 1 < ops.size(); ++i) expect_small([&] { state.write(ops[i]); });
  EXPECT_TRUE(store.is_restore_behind());
  while (store.is_restore_behind()) expect_small([&] { store.do_chore(); });
  expect_small([&] { state.write(ops.back()); });
  while (store.has_chores()) expect_small([&] { store.do_chore(); });
  state.restart();
  EXPECT_EQ(store.kv().count("large"), 20'001U);
  EXPECT_EQ(store.kv().elements().count(), 20'001U);
}

}  // namespace
}  // namespace patronus::test::partial_restore_test
