// The log in memory, above all which of its entries count as durable while writes and truncations overlap.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <deque>
#include <string>
#include <vector>

#include "core/raft/log.h"
#include "sim/hooks/hooks.h"

namespace patronus::log_test {
namespace {

Entry entry(uint64_t index, uint64_t term, std::string payload = "x") {
  return {Index{index}, Term{term}, EntryKind::kCommand, {}, Blob(std::move(payload))};
}

Entry configuration_entry(uint64_t index, uint64_t term, const NodeId& member) {
  const Configuration configuration{{{1, 2}}, {{member, Incarnation{1}, "a:1", "a:2", MemberState::kVoter}}};
  return {Index{index}, Term{term}, EntryKind::kConfiguration, {}, Blob(encode_configuration(configuration))};
}

void append(Log& log, std::vector<Entry> entries, uint64_t id) { log.append(entries, PersistId{id}); }

TEST(Log, BeginsWithNothing) {
  const Log log({});
  EXPECT_TRUE(log.empty());
  EXPECT_EQ(log.last_index(), Index{});
  EXPECT_EQ(log.last_term(), Term{});
  EXPECT_EQ(log.term_at(Index{}), Term{});
  EXPECT_EQ(log.term_at(Index{1}), std::nullopt);
  EXPECT_TRUE(log.configuration().empty());
  EXPECT_EQ(log.durable(), Index{});
}

TEST(Log, RecoveredEntriesAreDurable) {
  const Log log({entry(1, 1), entry(2, 3)});
  EXPECT_EQ(log.last_index(), Index{2});
  EXPECT_EQ(log.last_term(), Term{3});
  EXPECT_EQ(log.durable(), Index{2});
  EXPECT_EQ(log.write_of(Index{2}), PersistId{});
  EXPECT_EQ(log.bytes(), 2 * (Entry::kHeaderBytes + 1));
}

TEST(Log, IsDurableOnlyOnceItsWriteIsDone) {
  Log log({});
  append(log, {entry(1, 1), entry(2, 1)}, 4);
  append(log, {entry(3, 1)}, 5);
  EXPECT_EQ(log.durable(), Index{});
  EXPECT_EQ(log.write_of(Index{1}), PersistId{4});
  EXPECT_EQ(log.write_of(Index{3}), PersistId{5});
  log.persisted(PersistId{4});
  EXPECT_EQ(log.durable(), Index{2});
  EXPECT_EQ(log.write_of(Index{2}), PersistId{});
  log.persisted(PersistId{5});
  EXPECT_EQ(log.durable(), Index{3});
}

// A finished write confirms all earlier ones: ids in between belong to hard states, or were in the same
// batch.
TEST(Log, AWriteConfirmsThoseBeforeIt) {
  Log log({});
  append(log, {entry(1, 1)}, 1);
  append(log, {entry(2, 1)}, 3);
  log.persisted(PersistId{2});
  EXPECT_EQ(log.durable(), Index{1});
  log.persisted(PersistId{9});
  EXPECT_EQ(log.durable(), Index{2});
}

TEST(Log, TruncationTakesBytesConfigurationsAndDurability) {
  Log log({configuration_entry(1, 1, "a"), entry(2, 1), configuration_entry(3, 1, "b")});
  const size_t all = log.bytes();
  EXPECT_EQ(log.configuration().members[0].id, "b");
  EXPECT_EQ(log.configuration_index(), Index{3});
  const size_t last = log.at(Index{3}).encoded_bytes();
  log.truncate_from(Index{3});
  EXPECT_EQ(log.bytes(), all - last);
  EXPECT_EQ(log.durable(), Index{2});
  EXPECT_EQ(log.configuration().members[0].id, "a");
  log.truncate_from(Index{3});
  EXPECT_EQ(log.last_index(), Index{2}) << "there was nothing to truncate";
  log.truncate_from(Index{1});
  EXPECT_TRUE(log.configuration().empty());
  EXPECT_EQ(log.bytes(), 0U);
}

TEST(Log, SlicesWithinBoundsButAtLeastOne) {
  const Log log({entry(1, 1, std::string(100, 'x')), entry(2, 1, std::string(100, 'x')), entry(3, 1)});
  const size_t one = log.at(Index{1}).encoded_bytes();
  EXPECT_EQ(log.slice(Index{1}, 1, 10).size(), 1U);
  EXPECT_EQ(log.slice(Index{1}, 2 * one, 10).size(), 2U);
  EXPECT_EQ(log.slice(Index{1}, 2 * one - 1, 10).size(), 1U);
  EXPECT_EQ(log.slice(Index{1}, 100 * one, 2).size(), 2U);
  EXPECT_EQ(log.slice(Index{2}, 100 * one, 10).front().index, Index{2});
  EXPECT_TRUE(log.slice(Index{4}, 100 * one, 10).empty());
}

// A node isn't needed as a voter any more once a committed configuration has removed it, whatever follows.
TEST(Log, KnowsWhoseVoteMayBeNeeded) {
  const Log log({configuration_entry(1, 1, "a"), entry(2, 1), configuration_entry(3, 1, "b"), entry(4, 1),
                 configuration_entry(5, 1, "c")});
  EXPECT_TRUE(log.may_vote("a", Incarnation{1}, Index{2}));
  EXPECT_FALSE(log.may_vote("a", Incarnation{1}, Index{3})) << "its removal is committed";
  EXPECT_TRUE(log.may_vote("b", Incarnation{1}, Index{4}));
  EXPECT_FALSE(log.may_vote("b", Incarnation{1}, Index{5}));
  EXPECT_TRUE(log.may_vote("c", Incarnation{1}, Index{5}));
  EXPECT_FALSE(log.may_vote("d", Incarnation{1}, Index{1}));
}

Base base_at(uint64_t index, uint64_t term, uint64_t configuration_index) {
  Base base{Index{index}, Term{term}, {5, 6}, Index{configuration_index}, {}};
  base.configuration = Configuration{{{1, 2}}, {{"base", Incarnation{1}, "a:1", "a:2", MemberState::kVoter}}};
  return base;
}

TEST(Log, BeginsAfterItsBase) {
  const Log log({}, base_at(7, 3, 2));
  EXPECT_FALSE(log.empty());
  EXPECT_EQ(log.last_index(), Index{7});
  EXPECT_EQ(log.last_term(), Term{3});
  EXPECT_EQ(log.last_stamp(), (Stamp{5, 6}));
  EXPECT_EQ(log.durable(), Index{7});
  EXPECT_EQ(log.term_at(Index{7}), Term{3});
  EXPECT_EQ(log.term_at(Index{6}), std::nullopt);
  EXPECT_EQ(log.term_at(Index{8}), std::nullopt);
  EXPECT_EQ(log.configuration().members[0].id, "base");
  EXPECT_EQ(log.configuration_index(), Index{2});
  EXPECT_TRUE(log.slice(Index{8}, 100, 100).empty());
}

TEST(Log, ContinuesAfterItsBase) {
  Log log({entry(8, 3), configuration_entry(9, 4, "later")}, base_at(7, 3, 2));
  EXPECT_EQ(log.base_index(), Index{7});
  EXPECT_EQ(log.at(Index{8}).term, Term{3});
  EXPECT_EQ(log.configuration().members[0].id, "later");
  append(log, {entry(10, 4)}, 1);
  EXPECT_EQ(log.slice(Index{9}, 1000, 10).size(), 2U);
  log.truncate_from(Index{9});
  EXPECT_EQ(log.configuration().members[0].id, "base") << "what the base holds is committed and stays";
  EXPECT_EQ(log.last_index(), Index{8});
}

// Entries that the checkpoint also covers are kept for followers that lack them. Of the first such entry,
// only index and term are still needed.
TEST(Log, KeepsEntriesBelowItsBase) {
  const Log log({entry(4, 2), entry(5, 2), configuration_entry(6, 2, "older"), entry(7, 3), entry(8, 3)},
                base_at(7, 3, 6));
  EXPECT_EQ(log.base_index(), Index{4});
  EXPECT_EQ(log.term_at(Index{4}), Term{2});
  EXPECT_EQ(log.term_at(Index{3}), std::nullopt);
  EXPECT_EQ(log.slice(Index{5}, 1000, 10).size(), 4U);
  EXPECT_EQ(log.configuration().members[0].id, "base");
  const Log whole({entry(1, 1), entry(2, 1)}, base_at(1, 1, 1));
  EXPECT_EQ(whole.base_index(), Index{});
  EXPECT_EQ(whole.term_at(Index{}), Term{});
}

// Scenario 25: if a configuration change is truncated, the previous configuration is valid again, whether
// that is in the base only or also in the log.
TEST(Log, TruncationGoesBackToTheBasesConfiguration) {
  const std::vector<Entry> older{configuration_entry(1, 1, "a"), entry(2, 1),
                                 configuration_entry(3, 1, "base"), entry(4, 3)};
  const std::vector<Entry> newer{entry(5, 3), configuration_entry(6, 4, "b"), configuration_entry(7, 4, "c")};
  std::vector<Entry> all = older;
  all.insert(all.end(), newer.begin(), newer.end());
  for (const std::vector<Entry>& entries : {newer, all}) {
    Log log(entries, base_at(4, 3, 3));
    EXPECT_EQ(log.configuration().members[0].id, "c");
    log.truncate_from(Index{7});
    EXPECT_EQ(log.configuration().members[0].id, "b");
    log.truncate_from(Index{5});
    EXPECT_EQ(log.configuration().members[0].id, "base");
    EXPECT_EQ(log.configuration_index(), Index{3});
    append(log, {configuration_entry(5, 5, "d")}, 1);
    log.persisted(PersistId{1});
    EXPECT_EQ(log.configuration().members[0].id, "d");
    while (log.base_index() < Index{4}) log.compact_first();
    log.truncate_from(Index{5});
    EXPECT_EQ(log.configuration().members[0].id, "base") << "what was cut is not forgotten";
  }
}

TEST(Log, KnowsWhenANodeWasAMember) {
  Log log({configuration_entry(1, 1, "a"), configuration_entry(2, 1, "base"), entry(3, 1),
           configuration_entry(4, 1, "b")},
          base_at(3, 1, 2));
  EXPECT_EQ(log.latest_membership("a", Incarnation{1}), Index{1});
  EXPECT_EQ(log.latest_membership("base", Incarnation{1}), Index{2});
  EXPECT_EQ(log.latest_membership("b", Incarnation{1}), Index{4});
  EXPECT_EQ(log.latest_membership("b", Incarnation{2}), Index{}) << "another disk";
  log.truncate_from(Index{4});
  EXPECT_EQ(log.latest_membership("b", Incarnation{1}), Index{});
}

TEST(Log, IsCompactedFromTheFront) {
  Log log({configuration_entry(1, 1, "a"), entry(2, 1), configuration_entry(3, 1, "b"), entry(4, 2)});
  const size_t all = log.bytes();
  const size_t first = log.at(Index{1}).encoded_bytes();
  log.compact_first();
  EXPECT_EQ(log.base_index(), Index{1});
  EXPECT_EQ(log.bytes(), all - first);
  log.truncate_from(Index{3});
  EXPECT_EQ(log.configuration().members[0].id, "a") << "the last one that was cut";
  append(log, {configuration_entry(3, 3, "c"), entry(4, 3)}, 1);
  log.persisted(PersistId{1});
  while (log.base_index() < Index{4}) log.compact_first();
  EXPECT_EQ(log.configuration().members[0].id, "c");
  EXPECT_EQ(log.configuration_index(), Index{3});
  EXPECT_EQ(log.last_index(), Index{4});
  EXPECT_EQ(log.last_term(), Term{3});
  EXPECT_EQ(log.bytes(), 0U);
  append(log, {entry(5, 3)}, 2);
  EXPECT_EQ(log.write_of(Index{5}), PersistId{2});
  EXPECT_EQ(log.write_of(Index{4}), PersistId{});
}

// Entries that a log can send, it can also send after a restart (simulator: a member that lacked just the
// entry after the base waited forever).
TEST(Log, ARestartKeepsAllEntriesThatWereNotCompacted) {
  const std::vector<Entry> all{configuration_entry(1, 1, "a"), entry(2, 1), entry(3, 1), entry(4, 2),
                               entry(5, 2)};
  Log log(all);
  while (log.base_index() < Index{3}) log.compact_first();
  const auto restarted = [&](Index gone) {
    std::vector<Entry> left;
    for (const Entry& one : all) {
      if (one.index > gone) left.push_back(one);
    }
    return Log(std::move(left), base_at(4, 2, 1));
  };
  const Log again = restarted(log.needless_on_disk());
  EXPECT_EQ(again.base_index(), log.base_index());
  EXPECT_EQ(again.term_at(Index{3}), Term{1});
  EXPECT_EQ(again.slice(Index{4}, 1000, 10).size(), 2U);
  EXPECT_EQ(restarted(log.base_index()).term_at(Index{3}), std::nullopt) << "that one entry is what it takes";
}

TEST(Log, TheNewerOfTwoHasTheLaterTermThenTheLaterIndex) {
  EXPECT_TRUE(at_least_as_new(Term{2}, Index{1}, Term{1}, Index{9}));
  EXPECT_FALSE(at_least_as_new(Term{1}, Index{9}, Term{2}, Index{1}));
  EXPECT_TRUE(at_least_as_new(Term{2}, Index{3}, Term{2}, Index{3}));
  EXPECT_FALSE(at_least_as_new(Term{2}, Index{2}, Term{2}, Index{3}));
}

// The active mutant is global, so every test resets it.
class LogAba : public ::testing::Test {
 protected:
#ifdef PATRONUS_MUTANTS
  void TearDown() override { set_mutant(""); }
#endif

  // Scenario 17: while entries 2 and 3 are being written, a new leader replaces entry 2. Then the first write
  // is reported as done. Returns the index up to which the log believes itself durable.
  static Index durable_after_old_write() {
    Log log({entry(1, 1)});
    append(log, {entry(2, 1), entry(3, 1)}, 1);
    log.truncate_from(Index{2});
    append(log, {entry(2, 2)}, 2);
    log.persisted(PersistId{1});
    return log.durable();
  }
};

TEST_F(LogAba, AnOldWriteDoesNotConfirmEntriesThatReplacedIt) {
  EXPECT_EQ(durable_after_old_write(), Index{1});
}

TEST_F(LogAba, TheNewEntryWaitsForItsOwnWrite) {
  Log log({entry(1, 1)});
  append(log, {entry(2, 1), entry(3, 1)}, 1);
  log.truncate_from(Index{2});
  append(log, {entry(2, 2)}, 2);
  EXPECT_EQ(log.write_of(Index{2}), PersistId{2});
  log.persisted(PersistId{1});
  EXPECT_EQ(log.write_of(Index{2}), PersistId{2});
  log.persisted(PersistId{2});
  EXPECT_EQ(log.durable(), Index{2});
}

#ifdef PATRONUS_MUTANTS
// Without the protection, the same history acknowledges an entry that is not on disk. The tests above detect
// that.
TEST_F(LogAba, TheMutantConfirmsEntriesThatReplacedIt) {
  set_mutant("kAckAba");
  EXPECT_EQ(durable_after_old_write(), Index{2});
}
#endif

// Compared with a model of the disk: writes finish in order, and each replaces everything from its first
// index on. Entries that the log calls durable must be on that disk.
RC_GTEST_PROP(LogAgainstDisk, WhatIsDurableIsOnDisk, ()) {
  Log log({});
  std::vector<Entry> disk;
  std::deque<std::pair<uint64_t, std::vector<Entry>>> under_way;
  uint64_t next_id = 1;
  uint64_t term = 1;
  const int steps = *rc::gen::inRange(1, 60);
  for (int i = 0; i < steps; ++i) {
    switch (*rc::gen::inRange(0, 4)) {
      case 0: {
        std::vector<Entry> entries;
        const auto count = *rc::gen::inRange<uint64_t>(1, 4);
        for (uint64_t k = 1; k <= count; ++k) entries.push_back(entry(log.last_index().value + k, term));
        log.append(entries, PersistId{next_id});
        under_way.emplace_back(next_id++, std::move(entries));
        break;
      }
      case 1: {
        // A truncation is always followed by entries of a later leader.
        if (log.empty()) break;
        ++term;
        if (log.base_index() == log.last_index()) break;
        const auto first =
            *rc::gen::inRange<uint64_t>(log.base_index().value + 1, log.last_index().value + 1);
        log.truncate_from(Index{first});
        const std::vector<Entry> entries{entry(first, term)};
        log.append(entries, PersistId{next_id});
        under_way.emplace_back(next_id++, entries);
        break;
      }
      case 2: {
        if (log.base_index() < log.durable()) log.compact_first();
        break;
      }
      default: {
        if (under_way.empty()) break;
        const auto& [id, entries] = under_way.front();
        disk.resize(entries.front().index.value - 1);
        disk.insert(disk.end(), entries.begin(), entries.end());
        log.persisted(PersistId{id});
        under_way.pop_front();
      }
    }
    RC_ASSERT(log.durable().value <= disk.size());
    for (uint64_t k = log.base_index().value + 1; k <= log.durable().value; ++k)
      RC_ASSERT(log.at(Index{k}) == disk[k - 1]);
    const PersistId waits = log.write_of(log.last_index());
    RC_ASSERT((waits == PersistId{}) == (log.durable() == log.last_index()));
  }
  if (next_id > 1) log.persisted(PersistId{next_id - 1});
  RC_ASSERT(log.durable() == log.last_index());
}

}  // namespace
}  // namespace patronus::log_test
