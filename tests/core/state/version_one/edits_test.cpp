// Edits: changes that depend on what is there, each done or refused by itself.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/raft/configuration.h"
#include "core/state/store.h"
#include "tests/mutant_guard.h"

namespace patronus::edits_test {
namespace {

struct Edits : ::testing::Test {
  // Only members may write.
  Edits() {
    const Configuration configuration{{{1, 2}}, {{"a", Incarnation{1}, "a:1", "a:2", MemberState::kVoter}}};
    store.apply(
        {Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(configuration))});
  }

  // Applies edits of one operation, and returns their results.
  std::vector<EditResult> edit(std::vector<Edit> edits) {
    const Command command{{Incarnation{1}, ++sequence, sequence}, {}, EditOp{"n", std::move(edits)}};
    const Entry entry{
        store.applied().next(), Term{1}, EntryKind::kCommand, {lease_ms, 1}, Blob(encode_command(command))};
    const Applied applied = store.apply(entry);
    EXPECT_EQ(applied.result.outcome, Outcome::kOk);
    return applied.result.edits;
  }
  EditResult one(Edit wanted) { return edit({std::move(wanted)}).at(0); }
  EditOutcome set(const std::string& key, const std::string& value, int64_t ttl_ms = 0) {
    Edit wanted{EditKind::kSet, key, Blob(value)};
    if (ttl_ms > 0) wanted.life = EditLife::kLimited;
    wanted.ttl_ms = ttl_ms;
    return one(wanted).outcome;
  }
  std::string value(const std::string& key) const {
    const std::optional<KeyView> record = store.get("n", key);
    return record ? std::string(record->value) : "none";
  }
  int64_t end(const std::string& key) const { return store.leases().end_of(*store.get("n", key)); }

  Store store;
  int64_t lease_ms = 1'000;
  uint64_t sequence = 0;
};

Edit add(const std::string& key, int64_t number) {
  return {EditKind::kAdd, key, {}, number, EditIf::kAlways, EditLife::kKeep};
}

// Short commands, but each stores the whole value again.
TEST_F(Edits, StoreLongValuesAgainOnlySoOften) {
  EXPECT_EQ(set("k", std::string(limits::kValueBytesMax / 2, 'v')), EditOutcome::kDone);
  constexpr size_t kDone = 2 * limits::kEditsKeptBytesMax / limits::kValueBytesMax - 1;
  std::vector<Edit> edits(kDone + 5, Edit{EditKind::kAppend, "k", Blob(std::string("x"))});
  edits.push_back({EditKind::kSet, "other", Blob(std::string("v"))});
  const std::vector<EditResult> results = edit(edits);
  EXPECT_EQ(results[kDone - 1].outcome, EditOutcome::kDone);
  EXPECT_EQ(results[kDone + 4].outcome, EditOutcome::kTooLarge);
  EXPECT_EQ(results.back().outcome, EditOutcome::kDone);
}

TEST_F(Edits, AddToNumbers) {
  EXPECT_EQ(one(add("k", 5)).number, 5);
  const std::vector<EditResult> results = edit({add("k", 1), add("k", -10), add("k", 1)});
  EXPECT_EQ(results[0].number, 6);
  EXPECT_EQ(results[1].number, -4);
  EXPECT_EQ(results[2].number, -3);
  EXPECT_EQ(value("k"), "-3");
  for (const char* text : {"", "x", "1.5", " 1", "01", "-0", "+1", "9223372036854775808"}) {
    EXPECT_EQ(set("k", text), EditOutcome::kDone);
    EXPECT_EQ(one(add("k", 1)).outcome, EditOutcome::kNoNumber) << text;
    EXPECT_EQ(value("k"), text);
  }
  EXPECT_EQ(set("k", "9223372036854775807"), EditOutcome::kDone);
  EXPECT_EQ(one(add("k", 1)).outcome, EditOutcome::kOverflow);
  EXPECT_EQ(one(add("k", -1)).number, INT64_MAX - 1);
}

// One that is refused doesn't stop the others.
TEST_F(Edits, EachIsDoneByItself) {
  EXPECT_EQ(set("text", "x"), EditOutcome::kDone);
  const std::vector<EditResult> results = edit(
      {add("a", 1), add("text", 1), {EditKind::kDelete, "missing"}, {EditKind::kDelete, "a"}, add("a", 7)});
  EXPECT_EQ(results[1].outcome, EditOutcome::kNoNumber);
  EXPECT_EQ(results[2].outcome, EditOutcome::kUnmet);
  EXPECT_EQ(results[3].outcome, EditOutcome::kDone);
  EXPECT_EQ(results[4].number, 7);
}

TEST_F(Edits, AppendToValues) {
  const Edit more{EditKind::kAppend, "k", Blob("ab"), 0, EditIf::kAlways, EditLife::kKeep};
  EXPECT_EQ(one(more).number, 2);
  EXPECT_EQ(one(more).number, 4);
  EXPECT_EQ(value("k"), "abab");
  EXPECT_EQ(set("k", std::string(limits::kValueBytesMax - 1, 'x')), EditOutcome::kDone);
  EXPECT_EQ(one(more).outcome, EditOutcome::kTooLarge);
}

TEST_F(Edits, ConditionsHoldOrNothingHappens) {
  Edit first{EditKind::kSet, "k", Blob("1"), 0, EditIf::kMissing};
  first.returns_old = true;
  EXPECT_EQ(one({EditKind::kSet, "k", Blob("0"), 0, EditIf::kExists}).outcome, EditOutcome::kUnmet);
  EXPECT_EQ(one(first), (EditResult{EditOutcome::kDone, 0, std::nullopt}));
  first.value = Blob("2");
  EXPECT_EQ(one(first), (EditResult{EditOutcome::kUnmet, 0, Blob("1")}));
  EXPECT_EQ(value("k"), "1");
  const test::MutantGuard guard("kSetExisting");
  EXPECT_EQ(one(first).outcome, EditOutcome::kDone);
}

TEST_F(Edits, KeysExpireAsTheyAreTold) {
  const auto keep = [&](EditIf condition, EditLife life, int64_t ttl_ms) {
    return one({EditKind::kKeep, "k", {}, 0, condition, life, ttl_ms}).outcome == EditOutcome::kDone;
  };
  const auto ttl = [&] { return one({EditKind::kKeep, "k", {}, 0, EditIf::kMissing}).number; };
  EXPECT_EQ(ttl(), -2);
  EXPECT_FALSE(keep(EditIf::kAlways, EditLife::kLimited, 50)) << "there is no key";
  EXPECT_EQ(set("k", "v"), EditOutcome::kDone);
  EXPECT_EQ(ttl(), -1);
  EXPECT_FALSE(keep(EditIf::kEnding, EditLife::kLimited, 50));
  EXPECT_FALSE(keep(EditIf::kLater, EditLife::kLimited, 50));
  EXPECT_FALSE(keep(EditIf::kEndingAndSooner, EditLife::kLimited, 50));
  EXPECT_TRUE(keep(EditIf::kSooner, EditLife::kLimited, 50));
  EXPECT_EQ(end("k"), lease_ms + 50);
  EXPECT_EQ(ttl(), 50);
  EXPECT_FALSE(keep(EditIf::kEndless, EditLife::kLimited, 90));
  EXPECT_FALSE(keep(EditIf::kSooner, EditLife::kLimited, 90));
  EXPECT_TRUE(keep(EditIf::kLater, EditLife::kLimited, 90));
  EXPECT_EQ(one(add("k", 1)).outcome, EditOutcome::kNoNumber);
  EXPECT_EQ(one({EditKind::kSet, "k", Blob("1"), 0, EditIf::kAlways, EditLife::kKeep}).outcome,
            EditOutcome::kDone);
  EXPECT_EQ(one(add("k", 1)).number, 2);
  EXPECT_EQ(end("k"), lease_ms + 90);
  EXPECT_TRUE(keep(EditIf::kEnding, EditLife::kEndless, 0));
  EXPECT_EQ(end("k"), 0);
  EXPECT_TRUE(keep(EditIf::kAlways, EditLife::kLimited, 0)) << "a time that is over deletes the key";
  EXPECT_EQ(value("k"), "none");
  EXPECT_EQ(set("k", "v", 10), EditOutcome::kDone);
  lease_ms += 10;
  EXPECT_EQ(one(add("k", 1)).number, 1) << "a key that has expired doesn't exist";
  EXPECT_EQ(end("k"), 0);
}

TEST_F(Edits, RefuseValuesThatCantBeStored) {
  const auto outcome = [&](EditOp op) {
    const Command command{{Incarnation{1}, ++sequence, sequence}, {}, std::move(op)};
    return store
        .apply({store.applied().next(),
                Term{1},
                EntryKind::kCommand,
                {lease_ms, 1},
                Blob(encode_command(command))})
        .result.outcome;
  };
  Edit returns{EditKind::kDelete, "k"};
  returns.returns_old = true;
  EXPECT_EQ(outcome({"_own", {add("k", 1)}}), Outcome::kRefused);
  EXPECT_EQ(outcome({"n", {add("", 1)}}), Outcome::kRefused);
  EXPECT_EQ(outcome({"n", {returns, returns}}), Outcome::kRefused);
  EXPECT_EQ(store.keys(), 0U);
}

}  // namespace
}  // namespace patronus::edits_test
