// The change log of version 1: what is listed, when they are compacted, and that rows bring them back.
#include "core/state/history/change_log.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/ceiling.h"
#include "core/state/store.h"

namespace patronus::history_version_one_test {
namespace {

class Changed {
 public:
  // The first entry makes the test's node a member, since writes of others are refused.
  Changed() {
    const Configuration alone{{{1, 2}}, {{"a", Incarnation{1}, "", "", MemberState::kVoter}}};
    (void)store.apply({Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(alone))});
  }

  Store store;

  Index apply(WriteOp op) {
    const Index at = store.applied().next();
    const Command command{{Incarnation{1}, at.value, 0}, {}, std::move(op), {}};
    (void)store.apply({at, Term{1}, EntryKind::kCommand, {}, Blob(encode_command(command))});
    return at;
  }
  Index put(const std::string& ns, const std::string& key, const std::string& value = "v") {
    return apply(PutOp{ns, key, Blob(value), "text/plain", {}});
  }
  // As "3 a" for a put at revision 3, and "4 -a" for a deletion.
  std::vector<std::string> after(Index revision) const {
    std::vector<std::string> texts;
    const ChangeList log = store.change_log().of("demo");
    for (auto at = log.after(revision); at != log.end(); ++at)
      texts.push_back(std::to_string(at->revision.value) + (at->after ? " " : " -") + std::string(at->key()));
    return texts;
  }
};
using Texts = std::vector<std::string>;

TEST(ChangeLog, ListsWhatEntriesChanged) {
  Changed changed;
  changed.put("demo", "a");
  changed.put("demo", "b");
  changed.apply(DeleteOp{"demo", "a", {}});
  changed.apply(DeleteOp{"demo", "a", {}});
  EXPECT_EQ(changed.after(Index{}), (Texts{"2 a", "3 b", "4 -a"})) << "what changes nothing is no change";
  EXPECT_EQ(changed.after(Index{3}), (Texts{"4 -a"}));
  changed.apply(BatchOp{"_system", {}, {{StepKind::kPut, "x", {}, ""}}, {}});
  const ChangeList system = changed.store.change_log().of("_system");
  EXPECT_EQ(system.begin(), system.end()) << "the system's own keys concern nobody";
}

TEST(ChangeLog, HasAllChangesOfABatchUnderOneRevision) {
  Changed changed;
  BatchOp batch;
  batch.ns = "demo";
  batch.then = {{StepKind::kPut, "a", Blob(std::string("1")), "text/plain"},
                {StepKind::kPut, "b", Blob(std::string("2")), "text/plain"},
                {StepKind::kDeletePrefix, "a", {}, ""}};
  changed.apply(batch);
  EXPECT_EQ(changed.after(Index{}), (Texts{"2 a", "2 b", "2 -a"}));
}

// An entry is there whole or not at all.
TEST(ChangeLog, CompactsTheOldest) {
  Ceilings low{};
  low[static_cast<size_t>(Ceiling::kChangeLogBytes)] = 1'000;
  ceilings.set(&low);
  Changed changed;
  for (int i = 0; i < 10; ++i) changed.put("demo", "k" + std::to_string(i));
  const Index compacted = changed.store.change_log().of("demo").compacted();
  EXPECT_GT(compacted, Index{4});
  EXPECT_LT(compacted, Index{11});
  EXPECT_EQ(changed.after(Index{}).size(), 11 - compacted.value);
  BatchOp batch;
  batch.ns = "demo";
  for (int i = 0; i < 9; ++i)
    batch.then.push_back({StepKind::kPut, "b" + std::to_string(i), Blob(std::string("v")), "text/plain"});
  const Index last = changed.apply(batch);
  EXPECT_EQ(changed.store.change_log().of("demo").compacted(), last);
  EXPECT_EQ(changed.after(Index{}), Texts{});
  changed.put("demo", "after");
  EXPECT_EQ(changed.after(Index{}), Texts{"13 after"});
  ceilings.set(nullptr);
}

TEST(ChangeLog, ComesBackFromItsRows) {
  Changed changed;
  changed.put("demo", "a", "one");
  changed.put("demo", "b");
  changed.apply(DeleteOp{"demo", "b", {}});
  StoreLoader loader(changed.store.base());
  changed.store.for_each_row([&](std::string_view key, const RowValue& value) {
    EXPECT_EQ(loader.add(key, value.text()).message(), "");
  });
  Result<Store> loaded = std::move(loader).finish(changed.store.hash());
  ASSERT_TRUE(loaded.ok()) << loaded.message();
  const ChangeList log = loaded->change_log().of("demo");
  ASSERT_EQ(log.end() - log.begin(), 3);
  EXPECT_EQ(log.begin()->after.view().value, "one");
  EXPECT_FALSE(std::prev(log.end())->after);
}

}  // namespace
}  // namespace patronus::history_version_one_test
