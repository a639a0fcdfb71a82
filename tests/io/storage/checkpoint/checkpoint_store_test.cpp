// The checkpoint store on a real disk, compared with a plain map: it always holds exactly one complete
// checkpoint, also if the file is closed and opened again, or the writing process is killed.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <lmdb.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "core/base/crc32c.h"
#include "core/base/limits.h"
#include "core/base/random.h"
#include "core/base/result.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/checkpoint/checkpoint_writer.h"
#include "io/storage/checkpoint/load_state.h"
#include "tests/io/storage/checkpoint_rows.h"
#include "tests/io/storage/plain_files.h"
#include "tests/io/storage/reading_process.h"
#include "tests/no_descriptors.h"

namespace patronus::checkpoint_store_test {
namespace {

using namespace checkpoint_rows;
using namespace std::chrono_literals;

// The changes of checkpoint number `index`; always the same.
std::vector<Row> changes_of(uint64_t index) {
  Random random(index);
  std::vector<Row> rows;
  for (uint64_t i = 0; i < 1 + random.below(40); ++i) {
    Row row{"row " + std::to_string(random.below(200)), std::nullopt};
    if (random.below(3) > 0) {
      const size_t size = random.below(20) == 0 ? limits::kValueBytesMax : random.below(3000);
      row.value =
          RowValue{std::to_string(index) + ":", Blob(std::string(size, static_cast<char>('a' + index % 26)))};
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

void change(Rows& rows, uint64_t index) {
  for (const Row& row : changes_of(index)) {
    if (row.value) {
      rows.insert_or_assign(row.key, row.value->text());
    } else {
      rows.erase(row.key);
    }
  }
}

Rows after(uint64_t checkpoints) {
  Rows rows;
  for (uint64_t i = 1; i <= checkpoints; ++i) change(rows, i);
  return rows;
}

bool write(CheckpointStore& checkpoint_store, uint64_t index) {
  return checkpoint_store.begin().ok() && checkpoint_store.write(changes_of(index)).ok() &&
         checkpoint_store.commit(kDirectory, end_at(index)).ok();
}

// LMDB doesn't write pages that were added and freed again, so the file can be shorter than its pages.
TEST(CheckpointStore, DeletingALargeRowIsNoDamage) {
  const TemporaryDirectory directory;
  for (uint64_t i = 1; i <= 8; ++i) {
    CheckpointStore store = open(directory.checkpoint_store());
    ASSERT_EQ(store.begin().message(), "");
    ASSERT_EQ(store.write({{"small", RowValue{std::to_string(i), Blob()}}}).message(), "");
    ASSERT_EQ(store.write({{"large", RowValue{"", Blob(std::string(900'000, 'x'))}}}).message(), "");
    ASSERT_EQ(store.write({{"large", std::nullopt}}).message(), "");
    ASSERT_EQ(store.commit(kDirectory, end_at(i), false).message(), "");
    EXPECT_EQ(rows_of(store), (Rows{{"small", std::to_string(i)}}));
  }
}

// Its pages would never be used again, and each checkpoint would make the file longer.
TEST(CheckpointStore, AKilledReaderKeepsNoSpace) {
  const TemporaryDirectory directory;
  CheckpointStore store = open(directory.checkpoint_store());
  const auto rewrite = [&](uint64_t first, uint64_t last) {
    for (uint64_t i = first; i <= last; ++i) {
      ASSERT_EQ(store.begin().message(), "");
      ASSERT_EQ(store.write({{"large", RowValue{"", Blob(std::string(500'000, 'x'))}}}).message(), "");
      ASSERT_EQ(store.commit(kDirectory, end_at(i), false).message(), "");
      while (*store.fold() != Folded::kNothing) continue;
    }
  };
  rewrite(1, 4);
  test::ReadingProcess(directory.checkpoint_store(), kMapBytes).kill();
  rewrite(5, 8);
  const uint64_t bytes = std::filesystem::file_size(directory.checkpoint_store());
  rewrite(9, 30);
  EXPECT_LT(std::filesystem::file_size(directory.checkpoint_store()), 2 * bytes);
}

// Else the rows that are left could no longer be saved in a snapshot.
TEST(CheckpointStore, KeepsADeletedFileOpen) {
  const TemporaryDirectory directory;
  CheckpointStore store = open(directory.checkpoint_store());
  ASSERT_TRUE(store.begin().ok() && store.write({{"k", RowValue{"v", {}}}}).ok() &&
              store.commit(kDirectory, end_at(1)).ok());
  std::filesystem::remove(directory.checkpoint_store());
  store.release_memory();
  EXPECT_EQ(rows_of(store), (Rows{{"k", "v"}}));
}

TEST(CheckpointStore, OpensItsFileLaterIfNoneCanBeOpened) {
  const TemporaryDirectory directory;
  CheckpointStore store = open(directory.checkpoint_store());
  ASSERT_TRUE(store.begin().ok() && store.write({{"k", RowValue{"v", {}}}}).ok() &&
              store.commit(kDirectory, end_at(1)).ok());
  {
    const NoDescriptors none(0);
    store.release_memory();
    EXPECT_EQ(store.begin().error().kind, ErrorKind::kNoRoom);
  }
  EXPECT_EQ(rows_of(store), (Rows{{"k", "v"}}));
}

TEST(CheckpointStore, IsEmptyAtFirst) {
  const TemporaryDirectory directory;
  CheckpointStore checkpoint_store = open(directory.checkpoint_store());
  EXPECT_EQ(about(checkpoint_store), std::nullopt);
  EXPECT_TRUE(rows_of(checkpoint_store).empty());
}

RC_GTEST_PROP(CheckpointProperty, HoldsTheLastCheckpoint, (uint64_t seed)) {
  const TemporaryDirectory directory;
  Random random(seed);
  std::optional<CheckpointStore> checkpoint_store(open(directory.checkpoint_store()));
  Rows model;
  uint64_t done = 0;
  for (uint64_t i = 1; i <= 15; ++i) {
    if (random.below(4) == 0) {
      // An abandoned checkpoint leaves nothing behind.
      RC_ASSERT(checkpoint_store->begin().ok());
      RC_ASSERT(checkpoint_store->write(changes_of(1000 + i)).ok());
      checkpoint_store->abandon();
    }
    if (random.below(3) == 0) {
      checkpoint_store.reset();
      checkpoint_store.emplace(open(directory.checkpoint_store()));
    }
    RC_ASSERT(write(*checkpoint_store, i));
    change(model, i);
    done = i;
    const bool same = rows_of(*checkpoint_store) == model;
    RC_ASSERT(same);
    RC_ASSERT(about(*checkpoint_store) == (CheckpointInfo{kDirectory, end_at(done), 0, false}));
  }
}

// The writing process is killed at a random moment. What it reported as durable must be there, and nothing
// partial.
TEST(CheckpointStore, SurvivesAKilledWriter) {
  const TemporaryDirectory directory;
  Random random(7);
  uint64_t last = 0;
  for (int round = 0; round < 12; ++round) {
    int told[2];
    ASSERT_EQ(::pipe(told), 0);
    const pid_t child = ::fork();
    ASSERT_GE(child, 0);
    if (child == 0) {
      ::close(told[0]);
      CheckpointStore checkpoint_store = open(directory.checkpoint_store());
      for (uint64_t i = last + 1;; ++i) {
        if (!write(checkpoint_store, i)) ::_exit(1);
        if (::write(told[1], &i, sizeof(i)) != sizeof(i)) ::_exit(1);
      }
    }
    ::close(told[1]);
    uint64_t heard = last;
    const uint64_t enough = last + 1 + random.below(6);
    while (heard < enough && ::read(told[0], &heard, sizeof(heard)) == sizeof(heard)) {
    }
    ASSERT_GE(heard, enough) << "the writer failed";
    std::this_thread::sleep_for(std::chrono::microseconds(random.below(4000)));
    ::kill(child, SIGKILL);
    ::waitpid(child, nullptr, 0);
    uint64_t more = 0;
    while (::read(told[0], &more, sizeof(more)) == sizeof(more)) heard = more;
    ::close(told[0]);
    CheckpointStore checkpoint_store = open(directory.checkpoint_store());
    const std::optional<CheckpointInfo> found = about(checkpoint_store);
    ASSERT_TRUE(found);
    const uint64_t at = found->end.base.index.value;
    // The last checkpoint may have been finished but not reported.
    EXPECT_TRUE(at == heard || at == heard + 1) << at << " after " << heard;
    EXPECT_TRUE(rows_of(checkpoint_store) == after(at));
    last = at;
  }
}

TEST(CheckpointStore, ReportsAFullDiskAndContinuesUnchanged) {
  const TemporaryDirectory directory;
  constexpr size_t kSmall = limits::kMiB;
  {
    CheckpointStore checkpoint_store = open(directory.checkpoint_store(), kSmall);
    ASSERT_TRUE(checkpoint_store.begin().ok());
    ASSERT_TRUE(checkpoint_store.write({{"a", RowValue{"1", {}}}}).ok());
    ASSERT_TRUE(checkpoint_store.commit(kDirectory, end_at(1)).ok());
    ASSERT_TRUE(checkpoint_store.begin().ok());
    ASSERT_TRUE(checkpoint_store.write({{"b", RowValue{"", Blob(std::string(2 * kSmall, 'x'))}}}).ok());
    const Result<> done = checkpoint_store.commit(kDirectory, end_at(2));
    ASSERT_TRUE(!done.ok());
    EXPECT_EQ(done.error().kind, ErrorKind::kNoRoom);
    EXPECT_EQ(rows_of(checkpoint_store), (Rows{{"a", "1"}}));
  }
  CheckpointStore larger = open(directory.checkpoint_store());
  EXPECT_EQ(rows_of(larger), (Rows{{"a", "1"}}));
}

void overwrite(const std::string& path, uint64_t from, uint64_t size, char with) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(static_cast<std::streamoff>(from));
  file << std::string(size, with);
  ASSERT_TRUE(file.flush());
}

class LoadState : public ::testing::Test {
 protected:
  // A checkpoint store with some keys, and the log that follows it.
  LoadState() {
    const Configuration configuration{{{1, 2}}, {{"a", Incarnation{1}, "", "", MemberState::kVoter}}};
    apply(EntryKind::kConfiguration, encode_configuration(configuration));
    for (uint64_t i = 1; i <= 300; ++i) {
      const Command put{{Incarnation{1}, i, 1},
                        {},
                        PutOp{"n", "key " + std::to_string(i), Blob(std::string(500, 'v')), "", {}}};
      apply(EntryKind::kCommand, encode_command(put));
    }
    CheckpointStore checkpoint_store = open(directory_.checkpoint_store());
    store_.begin_copy(CopyTo::kCheckpoint);
    std::vector<Row> rows;
    while (store_.take_rows(CopyTo::kCheckpoint, {10, 10'000}, rows)) {
    }
    EXPECT_TRUE(checkpoint_store.begin().ok() && checkpoint_store.write(rows).ok() &&
                checkpoint_store.commit(kDirectory, {store_.base(), store_.hash()}).ok());
  }
  void apply(EntryKind kind, std::string payload) {
    (void)store_.apply({store_.applied().next(), Term{1}, kind, {}, Blob(std::move(payload))});
    recovered_.verdict = wal::Verdict::kWhole;
    recovered_.incarnation = kDirectory;
    recovered_.hard.term = Term{1};
    recovered_.segments = {{2, Index{}}};  // all entries were compacted
  }
  Result<LoadedState, StateFault> load() {
    LogDirectory log{directory_.path(), {}, recovered_};
    return load_state(log, kMapBytes, [](uint64_t, uint64_t) {});
  }
  std::optional<StateFault> fault() { return load().failure(); }

  // Changes a table of the checkpoint store with LMDB itself.
  void edit(const char* name, const std::function<int(MDB_txn*, MDB_dbi)>& change) const {
    MDB_env* environment = nullptr;
    ASSERT_EQ(mdb_env_create(&environment), 0);
    mdb_env_set_maxdbs(environment, 2);
    MDB_txn* transaction = nullptr;
    MDB_dbi table = 0;
    EXPECT_FALSE(mdb_env_open(environment, directory_.checkpoint_store().c_str(), MDB_NOSUBDIR, 0600) ||
                 mdb_txn_begin(environment, nullptr, 0, &transaction) ||
                 mdb_dbi_open(transaction, name, 0, &table) || change(transaction, table) ||
                 mdb_txn_commit(transaction));
    mdb_env_close(environment);
  }

  TemporaryDirectory directory_;
  Store store_;
  wal::Recovered recovered_;
};

TEST_F(LoadState, GivesTheStateThatWasWritten) {
  auto loaded = load();
  ASSERT_TRUE(loaded.ok()) << loaded.error().reason;
  EXPECT_EQ(loaded->store.hash(), store_.hash());
  EXPECT_EQ(loaded->store.base(), store_.base());
}

TEST_F(LoadState, RefusesTheCheckpointOfAnotherLog) {
  recovered_.incarnation = Incarnation{10};
  EXPECT_EQ(fault()->verdict, BootVerdict::kCheckpointOfAnother);
}

TEST_F(LoadState, DetectsAChangedRow) {
  {
    CheckpointStore checkpoint_store = open(directory_.checkpoint_store());
    const std::string key = row_key(RowKind::kKey, std::string_view("n\0key 7", 7));
    std::optional<RowValue> value;
    store_.for_each_row([&](std::string_view at, const RowValue& row) {
      if (at == key) value = row;
    });
    ASSERT_TRUE(value);
    value->tail = Blob(std::string(500, 'w'));
    ASSERT_TRUE(checkpoint_store.begin().ok() && checkpoint_store.write({{key, value}}).ok() &&
                checkpoint_store.commit(kDirectory, {store_.base(), store_.hash()}).ok());
  }
  EXPECT_EQ(fault()->kind, StateFault::Kind::kDamaged);
}

TEST_F(LoadState, TellsALaterFormatFromDamageByTheChecksum) {
  for (const bool has_checksum : {true, false}) {
    edit("about", [&](MDB_txn* transaction, MDB_dbi table) {
      std::string name = "about";
      std::string bytes;
      Writer(bytes).u32(5);
      bytes += "fields of a later version";
      Writer(bytes).u32(crc32c(bytes) + (has_checksum ? 0 : 1));
      MDB_val key{name.size(), name.data()};
      MDB_val value{bytes.size(), bytes.data()};
      return mdb_put(transaction, table, &key, &value, 0);
    });
    EXPECT_EQ(fault().value().kind, has_checksum ? StateFault::Kind::kNewer : StateFault::Kind::kDamaged);
  }
}

TEST_F(LoadState, DetectsAnEmptiedTableAndAChangedDescription) {
  const std::string path = directory_.checkpoint_store();
  write_table(path, {{"k", "v"}}, {kDirectory, end_at(1)});
  const std::string intact = test::content_of(path);
  for (const char* name : {"rows", "about"}) {
    edit(name, [](MDB_txn* transaction, MDB_dbi table) { return mdb_drop(transaction, table, 0); });
    EXPECT_EQ(open(path).about().error().kind, ErrorKind::kCorrupt) << name;
    test::put_file(path, intact);
  }
  std::string start;  // of the description: the format and the incarnation
  Writer(start).u32(3);
  Writer(start).u64(kDirectory.value);
  overwrite(path, intact.find("about" + start) + 10, 1, 'x');
  EXPECT_EQ(open(path).about().error().kind, ErrorKind::kCorrupt);
}

// Zeros over the whole file or its middle, and a truncated file, are reported as damage in one line. They
// must never crash this process.
TEST_F(LoadState, DetectsZerosAndTruncation) {
  const std::string path = directory_.checkpoint_store();
  const auto size = std::filesystem::file_size(path);
  const std::string kept = path + ".kept";
  std::filesystem::copy_file(path, kept);
  for (const auto& [from, length] : std::vector<std::pair<uint64_t, uint64_t>>{
           {0, size}, {8192, size - 8192}, {size / 2, size / 4}, {0, 4096}}) {
    overwrite(path, from, length, '\0');
    const std::optional<StateFault> found = fault();
    // One of the two meta pages is enough.
    if (length > 4096) {
      ASSERT_TRUE(found) << from << " " << length;
    }
    if (found) {
      EXPECT_EQ(found->kind, StateFault::Kind::kDamaged) << found->reason;
      EXPECT_EQ(found->reason.find('\n'), std::string::npos);
    }
    std::filesystem::copy_file(kept, path, std::filesystem::copy_options::overwrite_existing);
  }
  std::filesystem::resize_file(path, size / 2);
  EXPECT_EQ(fault()->kind, StateFault::Kind::kDamaged);
}

// A node may end after a commit, but before the file has got the length of its pages. Then only free ones are
// missing.
TEST_F(LoadState, NeedsNoFreePagesAtTheEnd) {
  const std::string path = directory_.checkpoint_store();
  {
    CheckpointStore checkpoint_store = open(path);
    const auto write = [&](const Row& row) {
      ASSERT_TRUE(checkpoint_store.begin().ok() && checkpoint_store.write(std::vector{row}).ok() &&
                  checkpoint_store.commit(kDirectory, {store_.base(), store_.hash()}).ok());
    };
    write({"zz", RowValue{std::string(100'000, 'z'), {}}});
    for (int i = 0; i < 4; ++i) write({"zz", std::nullopt});
  }
  constexpr uintmax_t kPage = 4096;
  const uintmax_t size = std::filesystem::file_size(path);
  uintmax_t loaded = 0;  // without so many pages
  for (; loaded < 1'000; ++loaded) {
    std::filesystem::resize_file(path, size - (loaded + 1) * kPage);
    if (const std::optional<StateFault> found = fault()) {
      EXPECT_EQ(found->kind, StateFault::Kind::kDamaged) << found->reason;
      break;
    }
    EXPECT_EQ(std::filesystem::file_size(path), size) << "for those who only read";
  }
  EXPECT_GT(loaded, 0U);
  EXPECT_LT(loaded, 1'000U);
}

// With garbage anywhere in the file, the result is the state that was written, or an error.
TEST_F(LoadState, SurvivesGarbage) {
  const std::string path = directory_.checkpoint_store();
  const auto size = std::filesystem::file_size(path);
  const std::string kept = path + ".kept";
  std::filesystem::copy_file(path, kept);
  Random random(11);
  for (int i = 0; i < 60; ++i) {
    std::string garbage(1 + random.below(600), '\0');
    for (char& c : garbage) c = static_cast<char>(random.below(256));
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(random.below(size - garbage.size())));
    file << garbage;
    file.close();
    auto loaded = load();
    if (const auto* state = loaded.if_ok()) {
      EXPECT_EQ(state->store.hash(), store_.hash());
    }
    std::filesystem::copy_file(kept, path, std::filesystem::copy_options::overwrite_existing);
  }
}

}  // namespace
}  // namespace patronus::checkpoint_store_test
