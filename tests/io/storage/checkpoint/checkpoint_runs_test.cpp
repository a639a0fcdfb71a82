// The checkpoint store with sorted runs, compared with a plain map: at each step of appending and folding it
// holds exactly the last published checkpoint, also after a crash or a full disk, and its file stays small.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <lmdb.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/random.h"
#include "core/base/result.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/checkpoint/checkpoint_writer.h"
#include "io/storage/limits.h"
#include "sim/hooks/hooks.h"
#include "tests/io/storage/checkpoint_rows.h"
#include "tests/io/storage/plain_files.h"
#include "tests/mutant_guard.h"

namespace patronus::checkpoint_runs_test {
namespace {

using namespace checkpoint_rows;
using limits::kKiB;
using limits::kMiB;

// Rows in no order, some of them twice, and a share of deletions.
std::vector<Row> random_rows(Random& random, size_t count, uint64_t keys, size_t value_bytes_max,
                             uint64_t deleted_percent = 20) {
  std::vector<Row> rows(count);
  for (Row& row : rows) {
    const uint64_t number = random.below(keys);
    row.key = "row " + std::to_string(number);
    if (number % 50 == 0) row.key.resize(limits::kRowKeyBytesMax, '.');
    if (random.below(100) < deleted_percent) continue;
    const auto letter = static_cast<char>('a' + random.below(26));
    row.value = random.below(20) == 0 ? RowValue{}
                                      : RowValue{std::to_string(random.below(1'000)),
                                                 Blob(std::string(random.below(value_bytes_max), letter))};
  }
  return rows;
}

void change(Rows& model, const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    if (row.value) {
      model.insert_or_assign(row.key, row.value->text());
    } else {
      model.erase(row.key);
    }
  }
}

uint64_t bytes_of(const Rows& model) {
  uint64_t bytes = 0;
  for (const auto& [key, value] : model) bytes += key.size() + value.size();
  return bytes;
}

bool publish(CheckpointStore& store, const std::vector<Row>& rows, const CheckpointEnd& end) {
  return store.begin().ok() && store.write(rows).ok() && store.commit(kDirectory, end).ok();
}

// Returns the number of steps.
size_t fold_all(CheckpointStore& store) {
  size_t steps = 0;
  while (*store.fold() != Folded::kNothing) ++steps;
  return steps;
}

// The first field of the description, by which earlier releases decide whether they can read the file.
uint32_t format_of(const std::string& path) {
  MDB_env* environment = nullptr;
  MDB_txn* transaction = nullptr;
  MDB_dbi table = 0;
  MDB_val key = lmdb_value("about");
  MDB_val value{};
  // Without a lock, since this process may have the file open already.
  const bool failed = mdb_env_create(&environment) || mdb_env_set_maxdbs(environment, 1) ||
                      mdb_env_open(environment, path.c_str(), MDB_NOSUBDIR | MDB_RDONLY | MDB_NOLOCK, 0600) ||
                      mdb_txn_begin(environment, nullptr, MDB_RDONLY, &transaction) ||
                      mdb_dbi_open(transaction, "about", 0, &table) ||
                      mdb_get(transaction, table, &key, &value);
  const uint32_t format = failed ? 0 : Reader(lmdb_view(value)).u32();
  mdb_txn_abort(transaction);
  mdb_env_close(environment);
  return format;
}

RC_GTEST_PROP(CheckpointRunsProperty, HoldTheLastCheckpoint, (uint64_t seed)) {
  const TemporaryDirectory directory;
  Random random(seed);
  std::optional<CheckpointStore> store(open(directory.checkpoint_store()));
  Rows model;
  for (uint64_t index = 1; index <= 6; ++index) {
    const std::vector<Row> rows = random_rows(random, random.below(40), 30, 40 * kKiB, random.below(100));
    RC_ASSERT(publish(*store, rows, end_at(index)));
    change(model, rows);
    if (random.below(4) == 0) {
      store.reset();
      store.emplace(open(directory.checkpoint_store()));
    }
    if (random.below(2) == 0) (void)fold_all(*store);
    const bool same = rows_of(*store) == model;
    RC_ASSERT(same);
  }
}

// Takes a store through checkpoints and folds, one transaction at a time.
class Steps {
 public:
  // `is_full`: the disk is full at the first attempt of each step.
  explicit Steps(bool is_full) : is_full_(is_full) {}

  void live(const std::function<void()>& after_each) {
    after_each_ = after_each;
    for (uint64_t index = 1; index <= 4; ++index) {
      Rows next = published_;
      step([&] { return store_.begin(); });
      for (int piece = 0; piece < 8; ++piece) {
        std::vector<Row> rows = random_rows(random_, 40, 400, 50 * kKiB, index == 4 ? 70 : 10);
        if (index == 2 && piece == 0) rows = {{"large", RowValue{"", Blob(std::string(2 * kMiB, 'x'))}}};
        change(next, rows);
        store_.add(std::move(rows));
        step([&] { return store_.append_down_to(2 * kMiB); });
        if (piece % 3 == 0) fold();
      }
      step([&] { return store_.append_down_to(kMiB); });
      step([&] {
        Result<> done = store_.commit(kDirectory, end_at(index));
        if (done.ok()) end_ = end_at(index);
        if (done.ok()) published_ = next;
        return done;
      });
    }
    while (fold()) ASSERT_LT(folds_, 100U);
    EXPECT_GT(folds_, 5U);
    EXPECT_EQ(refusals_ > 0, is_full_);
  }

  // Each transaction is synced, so the file is what a power failure would leave. A node goes on from there.
  void crash() {
    const TemporaryDirectory other;
    std::filesystem::copy_file(directory_.checkpoint_store(), other.checkpoint_store());
    ASSERT_EQ(check_readable(other.checkpoint_store(), kMapBytes).message(), "");
    CheckpointStore store = open(other.checkpoint_store());
    expect_published(store);
    Rows model = published_;
    const std::vector<Row> rows = random_rows(random_, 20, 400, kKiB);
    change(model, rows);
    ASSERT_TRUE(publish(store, rows, end_at(9)));
    (void)fold_all(store);
    EXPECT_TRUE(rows_of(store) == model) << "step " << steps_;
  }

 private:
  void expect_published(CheckpointStore& store) const {
    const std::optional<CheckpointInfo> found = about(store);
    EXPECT_TRUE((found ? std::optional(found->end) : std::nullopt) == end_) << "step " << steps_;
    EXPECT_TRUE(rows_of(store) == published_) << "step " << steps_;
  }
  void step(const std::function<Result<>()>& work) {
    std::optional<FullDisk> full;
    if (is_full_) full.emplace(directory_.checkpoint_store());
    ++steps_;
    if (const auto failed = work().failure()) {
      ASSERT_TRUE(full && failed->kind == ErrorKind::kNoRoom) << failed->message;
      ++refusals_;
      expect_published(store_);
      full.reset();
      ASSERT_EQ(work().message(), "");
    }
    expect_published(store_);
    after_each_();
  }
  bool fold() {
    bool has_folded = false;
    step([&]() -> Result<> {
      const Result<Folded> folded = store_.fold();
      if (!folded.ok()) return folded.error();
      has_folded = *folded != Folded::kNothing;
      return {};
    });
    folds_ += has_folded ? 1 : 0;
    return has_folded;
  }

  const bool is_full_;
  const TemporaryDirectory directory_;
  CheckpointStore store_ = open(directory_.checkpoint_store());
  Random random_{7};
  std::function<void()> after_each_;
  Rows published_;
  std::optional<CheckpointEnd> end_;
  uint64_t steps_ = 0;
  uint64_t folds_ = 0;
  uint64_t refusals_ = 0;
};

TEST(CheckpointRuns, SurviveACrashAtEveryStep) {
  Steps steps(false);
  steps.live([&] { steps.crash(); });
}

// Each step fails when it has done all but commit.
TEST(CheckpointRuns, SurviveAFullDiskAtEveryStep) {
  Steps(true).live([] {});
}

// Here LMDB itself fails, in the middle of a transaction.
TEST(CheckpointRuns, SurviveTheEndOfTheMap) {
  for (size_t map_bytes = 2 * kMiB; map_bytes < 4 * kMiB; map_bytes += 300 * kKiB) {
    const TemporaryDirectory directory;
    Random random(map_bytes);
    CheckpointStore store = open(directory.checkpoint_store(), map_bytes);
    Rows model;
    for (uint64_t index = 1;; ++index) {
      const std::vector<Row> rows = random_rows(random, 30, 20 * index, 30 * kKiB);
      ASSERT_TRUE(store.begin().ok() && store.write(rows).ok());
      if (const auto failed = store.commit(kDirectory, end_at(index)).failure()) {
        EXPECT_EQ(failed->kind, ErrorKind::kNoRoom);
        break;
      }
      change(model, rows);
      (void)store.fold();
    }
    EXPECT_TRUE(rows_of(store) == model);
  }
}

uint64_t file_size_after_abandoned_checkpoints() {
  const TemporaryDirectory directory;
  Random random(1);
  for (int i = 0; i < 6; ++i) {
    CheckpointStore store = open(directory.checkpoint_store());
    EXPECT_TRUE(store.begin().ok() && store.write(random_rows(random, 100, 1'000, 40 * kKiB, 0)).ok() &&
                store.append_down_to(0).ok());
  }
  return std::filesystem::file_size(directory.checkpoint_store());
}
TEST(CheckpointRuns, OfAbandonedCheckpointsKeepNoSpace) {
  EXPECT_LT(file_size_after_abandoned_checkpoints(), 6 * kMiB);
  const test::MutantGuard guard("kKeepAbandonedRuns");
  EXPECT_GT(file_size_after_abandoned_checkpoints(), 6 * kMiB);
}

// nullopt if the store reports damage.
std::optional<Rows> rows_unless_damaged(CheckpointStore& store) {
  Rows rows;
  const Result<> read = store.read([&](std::string_view key, std::string_view value) -> Result<> {
    rows.emplace(key, value);
    return {};
  });
  EXPECT_TRUE(read.ok() || read.is(ErrorKind::kCorrupt)) << read.message();
  return read.ok() ? std::optional(rows) : std::nullopt;
}

// Each checkpoint replaces most rows, so that a fold of several steps is soon due.
bool holds_its_rows_in_the_middle_of_a_fold() {
  const TemporaryDirectory directory;
  Random random(6);
  CheckpointStore store = open(directory.checkpoint_store());
  Rows model;
  for (uint64_t index = 1; index <= 4; ++index) {
    const std::vector<Row> rows = random_rows(random, 400, 200, 40 * kKiB);
    change(model, rows);
    EXPECT_TRUE(publish(store, rows, end_at(index)));
  }
  const Result<Folded> folded = store.fold();
  EXPECT_TRUE(folded.ok() && *folded != Folded::kNothing) << folded.message();
  return rows_unless_damaged(store) == model;
}
TEST(CheckpointRuns, HoldTheNewestRowsInTheMiddleOfAFold) {
  EXPECT_TRUE(holds_its_rows_in_the_middle_of_a_fold());
  for (const std::string_view mutant : {"kOldestRunWins", "kFoldErasesUnread"}) {
    const test::MutantGuard guard(mutant);
    EXPECT_FALSE(holds_its_rows_in_the_middle_of_a_fold()) << mutant;
  }
}

TEST(CheckpointRuns, DetectAChangedValueByTheirChecksums) {
  const TemporaryDirectory directory;
  const std::string path = directory.checkpoint_store();
  {
    CheckpointStore store = open(path);
    ASSERT_TRUE(publish(store, {{"key", RowValue{"true value", {}}}}, end_at(1)));
  }
  std::string bytes = test::content_of(path);
  bytes.replace(bytes.find("true value"), 4, "fake");
  test::put_file(path, bytes);
  CheckpointStore store = open(path);
  EXPECT_EQ(rows_unless_damaged(store), std::nullopt);
  const test::MutantGuard guard("kSkipRunChecksum");
  EXPECT_EQ(rows_unless_damaged(store), (Rows{{"key", "fake value"}}));
}

TEST(CheckpointRuns, AnInstalledTableIsSettledInPlace) {
  const TemporaryDirectory directory;
  write_table(directory.checkpoint_store(), {{"k", "v"}}, {kDirectory, end_at(1), 0, true});
  CheckpointStore store = open(directory.checkpoint_store());
  ASSERT_EQ(store.settle().message(), "");
  EXPECT_EQ(about(store), (CheckpointInfo{kDirectory, end_at(1), 1, false}));
  EXPECT_EQ(rows_of(store), (Rows{{"k", "v"}}));
}

// The large first run stays, so the fold must keep the deletions of its rows.
bool holds_its_rows_after_a_fold_of_the_later_runs() {
  const TemporaryDirectory directory;
  Random random(3);
  CheckpointStore store = open(directory.checkpoint_store());
  Rows model;
  size_t steps = 0;
  for (uint64_t index = 1; index <= limits::kRunsUnfoldedMax + 5; ++index) {
    const std::vector<Row> rows =
        index == 1 ? random_rows(random, 1'000, 1'000, 6 * kKiB) : random_rows(random, 2, 1'000, 100, 50);
    change(model, rows);
    EXPECT_TRUE(publish(store, rows, end_at(index)));
    steps += fold_all(store);
  }
  EXPECT_EQ(steps, 1U);
  return rows_of(store) == model;
}
TEST(CheckpointRuns, ThatAreTooManyAreFolded) {
  EXPECT_TRUE(holds_its_rows_after_a_fold_of_the_later_runs());
  const test::MutantGuard guard("kFoldDropsDeletions");
  EXPECT_FALSE(holds_its_rows_after_a_fold_of_the_later_runs());
}

TEST(CheckpointRuns, EstimateTheirLiveBytes) {
  Random random(4);
  LiveBytes live;
  std::vector<uint64_t> sizes(20'000);
  for (int i = 0; i < 100'000; ++i) {
    const uint64_t key = random.below(sizes.size());
    sizes[key] = random.below(4) == 0 ? 0 : key % 1'000 == 0 ? 100'000 : 100;
    live.appended(std::to_string(key), sizes[key]);
  }
  double bytes = 0;
  for (const uint64_t size : sizes) bytes += static_cast<double>(size);
  EXPECT_NEAR(static_cast<double>(live.estimate()), bytes, bytes / 8);
}

// With garbage anywhere in the file, the result is the rows that were written, or damage.
TEST(CheckpointRuns, DetectGarbage) {
  const TemporaryDirectory directory;
  const std::string path = directory.checkpoint_store();
  Random random(5);
  Rows model;
  for (uint64_t index = 1; index <= 3; ++index) {
    CheckpointStore store = open(path);
    const std::vector<Row> rows = random_rows(random, 100, 300, 2 * kKiB);
    change(model, rows);
    ASSERT_TRUE(publish(store, rows, end_at(index)));
  }
  const std::string intact = test::content_of(path);
  int detected = 0;
  // The first two pages say which transaction is the last.
  for (size_t at = 8 * kKiB; at + 64 < intact.size(); at += 4 * kKiB) {
    std::string bytes = intact;
    const size_t from = at + (random.below(2) == 0 ? 0 : random.below(4 * kKiB - 64));
    for (size_t i = 0; i < 64; ++i) bytes[from + i] = static_cast<char>(random.below(256));
    test::put_file(path, bytes);
    if (!check_readable(path, kMapBytes).ok()) continue;
    Result<CheckpointStore> opened = CheckpointStore::open_to_read(path, kMapBytes);
    auto* store = opened.if_ok();
    if (store == nullptr) continue;
    Rows rows;
    const Result<> read = store->read([&](std::string_view key, std::string_view value) {
      rows.emplace(key, value);
      return Result<>();
    });
    // Without a description it is a new store, which the log doesn't fit.
    EXPECT_TRUE(read.ok() ? rows == model || !about(*store) : read.is(ErrorKind::kCorrupt)) << from;
    detected += read.ok() ? 0 : 1;
  }
  EXPECT_GT(detected, 30);
}

class CheckpointUpkeep : public testing::Test {
 protected:
  void write(const std::vector<Row>& rows) {
    change(model, rows);
    ++index;
    for (size_t from = 0; from < rows.size(); from += 100) {
      const size_t to = std::min(rows.size(), from + 100);
      writer->submit(
          {{rows.begin() + static_cast<ptrdiff_t>(from), rows.begin() + static_cast<ptrdiff_t>(to)},
           to == rows.size() ? std::optional(end_at(index)) : std::nullopt});
      ASSERT_EQ(test::eventually([&] { return writer->take_done(); })->error, "");
    }
  }
  static std::vector<Row> every(size_t nth, const std::optional<RowValue>& value) {
    std::vector<Row> rows;
    for (size_t key = 1'000; key < 3'000; key += nth) rows.push_back({std::to_string(key), value});
    return rows;
  }
  uint64_t file_bytes() const { return std::filesystem::file_size(path); }
  void expect_model() {
    writer.reset();
    CheckpointStore store = open(path);
    EXPECT_TRUE(rows_of(store) == model);
  }

  const TemporaryDirectory directory;
  const std::string path = directory.checkpoint_store();
  const RowValue value{"", Blob(std::string(5'000, 'v'))};
  std::optional<CheckpointWriter> writer{std::in_place, path, kMapBytes, open(path), kDirectory, 1ms, [] {}};
  Rows model;
  uint64_t index = 0;
};

TEST_F(CheckpointUpkeep, KeepsTheFileBelowThreeTimesTheRows) {
  for (const size_t nth : {1U, 3U, 5U, 1U, 1U, 2U, 7U, 1U, 2U, 2U, 1U}) {
    write(every(nth, value));
    EXPECT_LT(file_bytes(), 3 * bytes_of(model)) << index;
  }
  expect_model();
}

TEST_F(CheckpointUpkeep, ShortensTheFileAfterDeletions) {
  write(every(1, value));
  write(every(1, value));
  std::vector<Row> deleted = every(1, std::nullopt);
  deleted.resize(deleted.size() - 10);
  write(deleted);
  test::eventually([&] { return file_bytes() < kMiB; });
  write(every(100, value));
  expect_model();
}

TEST_F(CheckpointUpkeep, ConvertsATableBeforeTheNextCheckpointOnceThereIsSpace) {
  writer.reset();
  change(model, every(10, value));
  write_table(path, model, {kDirectory, end_at(++index)});
  writer.emplace(path, kMapBytes, open(path), kDirectory, 1ms, [] {});
  {
    const FullDisk full(directory.path() + "/image.new");
    writer->submit({{}, end_at(++index)});
    test::eventually([&] { return writer->take_complaint(); });
    EXPECT_EQ(format_of(path), 3U);
  }
  ASSERT_EQ(test::eventually([&] { return writer->take_done(); })->error, "");
  EXPECT_EQ(format_of(path), 4U);
  write(every(20, std::nullopt));
  expect_model();
}

TEST_F(CheckpointUpkeep, ReportsAFailedRewriteAndDoesNotRepeatItAtOnce) {
  write(every(1, value));
  {
    const FullDisk full(directory.path() + "/image.new");
    std::vector<Row> deleted = every(1, std::nullopt);
    deleted.resize(deleted.size() - 10);
    write(deleted);
    test::eventually([&] { return writer->take_warning(); });
  }
  for (int i = 0; i < 5; ++i) write(every(200, value));
  EXPECT_FALSE(writer->take_complaint());
  expect_model();
  EXPECT_GT(file_bytes(), limits::kCheckpointSlackBytes);
}

TEST_F(CheckpointUpkeep, ReportsDamageThatAFoldFinds) {
  // A small block would be in a page of the tree, of which the file has old copies too.
  write({{"0", RowValue{"will rot", value.tail}}});
  write(every(10, value));
  std::fstream(path, std::ios::in | std::ios::out | std::ios::binary)
      .seekp(static_cast<std::streamoff>(test::content_of(path).find("will rot")))
      .put('W');
  write(every(10, value));
  EXPECT_NE(test::eventually([&] { return writer->take_damage(); })->find("checksum"), std::string::npos);
}

}  // namespace
}  // namespace patronus::checkpoint_runs_test
