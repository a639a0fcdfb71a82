// A node that starts keeps intact data, quarantines the rest, and deletes nothing that may be the only copy.
#include "io/storage/directory/data_directory.h"
#include "core/base/result.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "core/base/crc32c.h"
#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/limits.h"
#include "io/storage/log/segments.h"
#include "sim/hooks/hooks.h"
#include "tests/core/state/store_copies.h"
#include "tests/io/storage/plain_files.h"
#include "tests/io/storage/stored_states.h"

namespace patronus::data_directory_test {
namespace {

namespace fs = std::filesystem;
using namespace stored_states;
using test::content_of;
using test::put_file;
using Files = std::map<std::string, std::string>;

constexpr ClusterId kOtherCluster{{9, 9}};
constexpr Incarnation kNew{500};
constexpr uint64_t kApplied = 5;
constexpr uint64_t kLogged = 12;

// Without the files that only lock others.
Files files_in(const std::string& directory) {
  Files files;
  for (const auto& entry : fs::directory_iterator(directory)) {
    const std::string name = entry.path().filename();
    if (entry.is_regular_file() && name != "LOCK" && !name.ends_with("-lock"))
      files[name] = content_of(entry.path());
  }
  return files;
}

void flip(const std::string& path, size_t at) {
  std::string bytes = content_of(path);
  bytes.at(at) ^= 1;
  put_file(path, bytes);
}

// A log of kLogged entries in two segments, and a checkpoint of entry kApplied.
class DataDirectory : public testing::Test {
 protected:
  DataDirectory() { make(); }

  void make() {
    fs::remove_all(path);
    wal::Recovered log = open_log_directory(path, kTaker)->recovered;
    for (uint64_t first = 1; first <= kLogged; first += 3) {
      Persist persist{PersistId{first}, HardState{Term{1}, "a", kCluster, 3}, {}};
      for (uint64_t i = first; i < first + 3; ++i)
        persist.entries.push_back(
            {Index{i}, Term{1}, EntryKind::kCommand, {}, Blob(std::string(1'000, 'e'))});
      last_write = append(log, persist);
    }
    write_checkpoint(image, kTaker, state_of(kApplied));
  }
  wal::Write append(wal::Recovered& log, const Persist& persist) const {
    wal::Encoder encoder(log.incarnation, log.position, segment_bytes(), log.hard);
    wal::Write write = encoder.encode({&persist, 1});
    if (write.new_segment) (void)create_segment(path, log.incarnation, *write.new_segment);
    EXPECT_EQ(
        File::open(segment_path(path, write.segment), O_RDWR)->write_at(write.offset, write.bytes).message(),
        "");
    log.position = encoder.position();
    log.hard = persist.hard.value();
    return write;
  }
  void join(const ClusterId& cluster) {
    wal::Recovered log = start().directory.recovered;
    append(log, {PersistId{1}, HardState{log.hard.term.next(), "", cluster, 4}, {}});
  }
  void damage_log() const { flip(segment_path(path, 1), limits::kWalSegmentHeaderBytes + 100); }
  void damage_checkpoint() const { put_file(image, std::string(fs::file_size(image), '\0')); }

  Result<OpenedData> open(bool has_peers) {
    said.clear();
    return open_data({path, kMapBytes, has_peers, [] { return kNew; }, [](uint64_t, uint64_t) {},
                      [this](const std::string& line) { said += line; }});
  }
  OpenedData start(bool has_peers = true) {
    Result<OpenedData> opened = open(has_peers);
    if (!opened.ok()) throw std::runtime_error(opened.message());
    return std::move(*opened);
  }
  void expect_refusal(bool has_peers, const std::string& reason) {
    const Files before = files_in(path);
    const std::string refusal = open(has_peers).message();
    EXPECT_NE(refusal.find(reason), std::string::npos) << refusal;
    EXPECT_TRUE(files_in(path) == before) << refusal;
  }
  // Starts twice without other nodes: the second start has nothing to say or to repair. `report` is a part of
  // what the first start says.
  void expect_data(uint64_t applied, uint64_t entries, const std::string& report,
                   bool refuses_state = false) {
    for (const bool is_first : {true, false}) {
      const OpenedData data = start(false);
      EXPECT_EQ(data.state.store.hash(), (applied == 0 ? Store() : state_of(applied)).hash());
      EXPECT_EQ(data.directory.recovered.entries.size(), entries);
      EXPECT_EQ(data.directory.recovered.hard.cluster_id, kCluster);
      EXPECT_FALSE(data.rebuild || data.forces_new_cluster || data.founds_first);
      EXPECT_EQ(data.state_refused, is_first && refuses_state);
      EXPECT_TRUE(is_first && !report.empty() ? said.contains(report) : said.empty()) << said;
      EXPECT_FALSE(fs::exists(arrived) || fs::exists(path + "/image.new"));
      EXPECT_FALSE(lock_directory(path).ok());
    }
  }
  // These files are quarantined once, and the node waits for its data until it has joined.
  void expect_rebuild(const Files& own, const ClusterId& cluster) {
    for (const bool is_first : {true, false}) {
      const OpenedData data = start();
      const wal::Recovered& log = data.directory.recovered;
      EXPECT_EQ(data.rebuild.value().cluster, cluster);
      EXPECT_TRUE(log.incarnation == kNew && log.entries.empty() && !log.hard.cluster_id);
      EXPECT_FALSE(data.state.store.applied() || data.forces_new_cluster || data.founds_first);
      EXPECT_TRUE(is_first || said.empty()) << said;
    }
    EXPECT_TRUE(files_in(path + "/aside-1") == own);
    EXPECT_FALSE(fs::exists(path + "/aside-2"));
    join(kCluster);
    EXPECT_FALSE(start().rebuild || fs::exists(path + "/rebuild"));
  }

  const test::SegmentSize small{8 * limits::kKiB};
  const checkpoint_rows::TemporaryDirectory directory;
  const std::string path = directory.path() + "/data";
  const std::string image = checkpoint_path(path);
  const std::string arrived = transfer_paths(path).arrived;
  wal::Write last_write;
  std::string said;
};

TEST_F(DataDirectory, IntactDataIsKeptAndATornWriteIsCut) {
  expect_data(kApplied, kLogged, "");
  flip(segment_path(path, last_write.segment), last_write.offset + 100);
  expect_data(kApplied, kLogged - 3, "segment 2");
}

TEST_F(DataDirectory, ADamagedLogIsQuarantinedWithAllFilesOfTheNodeAndNoOthers) {
  damage_log();
  const TransferPaths paths = transfer_paths(path);
  for (const std::string& file : {paths.made, paths.incoming, arrived, path + "/next.tmp"})
    put_file(file, file);
  ASSERT_EQ(write_founding_note(path, kOtherCluster).message(), "");
  const Files own = files_in(path);
  fs::create_directory(path + "/snapshots");
  for (const char* other : {"/notes.txt", "/snapshots/one"}) put_file(path + other, "mine");
  expect_refusal(false, "no other node has this data");
  expect_rebuild(own, kCluster);
  for (const char* other : {"/notes.txt", "/snapshots/one"}) EXPECT_EQ(content_of(path + other), "mine");
}

// The log may have lost entries, and votes with them. Or it can't replace the checkpoint.
TEST_F(DataDirectory, ACheckpointThatDoesNotFitIsQuarantinedWithTheLog) {
  for (const std::string how : {"of another directory", "ahead", "damaged after compaction"}) {
    SCOPED_TRACE(how);
    make();
    write_checkpoint(image, how == "of another directory" ? kGiver : kTaker,
                     state_of(how == "ahead" ? kLogged + 1 : 7));
    if (how == "damaged after compaction") {
      fs::remove(segment_path(path, 1));
      damage_checkpoint();
    }
    const Files own = files_in(path);
    expect_refusal(false, "no other node has this data");
    (void)start();
    EXPECT_NE(said.find("will start empty"), std::string::npos) << said;
    expect_rebuild(own, kCluster);
  }
}

TEST_F(DataDirectory, ADamagedCheckpointIsQuarantinedAloneIfTheLogIsComplete) {
  damage_checkpoint();
  const Files damaged{{"image.mdb", content_of(image)}};
  expect_data(0, kLogged, "rebuilding the state from the log");
  EXPECT_TRUE(files_in(path + "/aside-1") == damaged);
  put_file(arrived, test::snapshot_of(state_of(7)));
  expect_data(7, kLogged, "");
}

TEST_F(DataDirectory, ALogOfALaterVersionIsLeftAlone) {
  std::string header = wal::segment_header(kTaker, {3, limits::kWalSegmentHeaderBytes, 5, 6});
  header[8] = 4;  // the format
  put_file(segment_path(path, 3), header);
  for (const bool has_peers : {true, false}) expect_refusal(has_peers, "can't be read");
}

TEST_F(DataDirectory, AFetchedStateIsUsedOrDeleted) {
  const std::string later = test::snapshot_of(state_of(kLogged + 5));
  put_file(arrived, later);
  flip(arrived, later.size() / 2);
  expect_data(kApplied, kLogged, "is corrupt", true);
  {
    const FullDisk full(path + "/image.new");
    put_file(arrived, later);
    expect_data(kApplied, kLogged, "discarding the fetched snapshot", true);
  }
  for (const char* report : {"", "not newer than the local checkpoint"}) {
    put_file(arrived, later);
    expect_data(kLogged + 5, 0, report);
  }
}

TEST_F(DataDirectory, ARestoredStateIsNeverDeletedAndFoundsOneCluster) {
  const std::string restored = test::snapshot_of(state_of(7));
  put_file(arrived, restored.substr(0, restored.size() / 2));
  ASSERT_EQ(write_founding_note(path, kOtherCluster).message(), "");
  expect_refusal(true, "can't restore the snapshot");
  put_file(arrived, restored);
  EXPECT_EQ(start().forces_new_cluster, kOtherCluster);
  join(kOtherCluster);
  EXPECT_FALSE(start().forces_new_cluster || fs::exists(path + "/founds"));
}

TEST_F(DataDirectory, AFoundingNoteThatIsDamagedOrHasNoDataStopsTheNode) {
  ASSERT_EQ(write_founding_note(path, kOtherCluster).message(), "");
  for (size_t at = 0; at < fs::file_size(path + "/founds"); ++at) {
    flip(path + "/founds", at);
    expect_refusal(true, path + "/founds");
    flip(path + "/founds", at);
  }
  for (const std::string& file : {image, segment_path(path, 1), segment_path(path, 2)}) fs::remove(file);
  EXPECT_NE(open(true).message().find("contains no cluster data"), std::string::npos);
}

TEST_F(DataDirectory, AFirstNodeFoundsAClusterUntilItHasOne) {
  fs::remove_all(path);
  fs::create_directory(path);
  ASSERT_EQ(write_first_node_note(path).message(), "");
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(start().founds_first);
  join(kCluster);
  EXPECT_FALSE(start().founds_first || has_first_node_note(path));
}

TEST_F(DataDirectory, AnInterruptedQuarantineIsCompleted) {
  std::string note = "RBLD";
  Writer out(note);
  out.boolean(true);  // files are being moved
  encode(out, kCluster);
  out.bytes("aside-1");
  out.u32(crc32c(note));
  for (const std::string progress : {"torn note", "note", "one file"}) {
    SCOPED_TRACE(progress);
    make();
    const Files own = files_in(path);
    put_file(path + "/rebuild", progress == "torn note" ? note.substr(0, 10) : note);
    if (progress == "one file") {
      fs::create_directory(path + "/aside-1");
      fs::rename(image, path + "/aside-1/image.mdb");
    }
    expect_rebuild(own, progress == "torn note" ? ClusterId{} : kCluster);
  }
}

TEST_F(DataDirectory, QuarantinesAreLimitedUntilAnOperatorRemovesOne) {
  for (const bool is_log : {false, true}) {
    make();
    for (size_t number = 1; number <= limits::kQuarantinedMax; ++number)
      fs::create_directory(path + "/aside-" + std::to_string(number));
    is_log ? damage_log() : damage_checkpoint();
    expect_refusal(true, "has already been quarantined");
    fs::remove(path + "/aside-2");
    EXPECT_EQ(start().rebuild.has_value(), is_log);
    EXPECT_TRUE(fs::exists(path + "/aside-2/image.mdb"));
  }
}

}  // namespace
}  // namespace patronus::data_directory_test
