// Trials about loading a state: from a checkpoint store of any version, and from two copies of different age.
// They need no world, besides a state to copy.
#include <lmdb.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/limits.h"
#include "core/state/kv/access_keys.h"
#include "io/storage/checkpoint_store.h"
#include "io/storage/restore_merge.h"
#include "sim/trials/trials.h"
#include "sim/world/files/bell.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/content.h"
#include "sim/world/files/place.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

using StoredRows = std::map<std::string, std::string>;

constexpr uint32_t kStoreFormat = 1;  // of this version

// Changes the store at `path` without production's code. The store must be closed.
void edit_store(const std::string& path,
                const std::function<int(MDB_txn*, MDB_dbi rows, MDB_dbi about)>& edit) {
  MDB_env* created = nullptr;
  int code = mdb_env_create(&created);
  const std::unique_ptr<MDB_env, void (*)(MDB_env*)> environment(created, mdb_env_close);
  mdb_env_set_mapsize(created, kMapBytes);
  mdb_env_set_maxdbs(created, 2);
  MDB_txn* transaction = nullptr;
  MDB_dbi rows = 0;
  MDB_dbi about = 0;
  if (code == 0) code = mdb_env_open(created, path.c_str(), MDB_NOSUBDIR | MDB_NOTLS, 0600);
  if (code == 0) code = mdb_txn_begin(created, nullptr, 0, &transaction);
  if (code == 0) code = mdb_dbi_open(transaction, "rows", 0, &rows);
  if (code == 0) code = mdb_dbi_open(transaction, "about", 0, &about);
  if (code == 0) code = edit(transaction, rows, about);
  if (code == 0)
    code = mdb_txn_commit(transaction);
  else if (transaction != nullptr)
    mdb_txn_abort(transaction);
  if (code != 0) throw Violation("files", std::string("a store can't be edited: ") + mdb_strerror(code));
}

// Changes what the store says of itself, as another version would write it. `is_sound`: with its checksum.
void edit_about(const std::string& path, bool is_sound, const std::function<void(std::string&)>& edit) {
  edit_store(path, [&](MDB_txn* transaction, MDB_dbi, MDB_dbi about) {
    std::string name = "about";
    MDB_val key{name.size(), name.data()};
    MDB_val value{};
    if (const int code = mdb_get(transaction, about, &key, &value)) return code;
    std::string bytes(static_cast<const char*>(value.mv_data), value.mv_size);
    const std::string old_sum = bytes.substr(bytes.size() - 4);
    bytes.resize(bytes.size() - 4);
    edit(bytes);
    if (is_sound)
      Writer(bytes).u32(crc32c(bytes));
    else
      bytes += old_sum;
    value = {bytes.size(), bytes.data()};
    return mdb_put(transaction, about, &key, &value, 0);
  });
}

void set_format(std::string& about, uint32_t format) {
  std::string number;
  Writer(number).u32(format);
  about.replace(0, number.size(), number);
}

class CopyRestoreTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return quick({{"stores of checkpoints are understood", FilesPlace::kIsPossible, 120,
                   [this] { stores_are_understood(); }},
                  {"copies of different age are merged", true, 120, [this] { copies_are_merged(); }}});
  }

 private:
  void stores_are_understood();
  CheckpointStore open_store(const std::string& path, size_t map_bytes = kMapBytes) const;
  CheckpointInfo write_some(const std::string& path, StoredRows& rows);
  void expect_store(CheckpointStore& store, const CheckpointInfo& about, const StoredRows& rows) const;
  void expect_fault(const std::string& path, CheckpointFault fault, const std::string& what) const;
  void damage_and_later_versions_are_known(const std::string& path);
  void a_full_store_stays(const std::string& path);

  void copies_are_merged();
  void refuse_wrong_copies(const DatabaseContent& database, const StateContent& snapshot) const;
};

}  // namespace

std::unique_ptr<Trials> copy_restore_trials(Examination& shared) {
  return std::make_unique<CopyRestoreTrials>(shared);
}

CheckpointStore CopyRestoreTrials::open_store(const std::string& path, size_t map_bytes) const {
  std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(path, map_bytes);
  if (const auto* error = std::get_if<CheckpointError>(&opened)) fail(error->text);
  return std::move(std::get<CheckpointStore>(opened));
}

void CopyRestoreTrials::expect_store(CheckpointStore& store, const CheckpointInfo& about,
                                     const StoredRows& rows) const {
  const auto read = store.about();
  if (const auto* error = std::get_if<CheckpointError>(&read)) fail(error->text);
  expect_that(std::get<std::optional<CheckpointInfo>>(read) == about,
              "a store says of itself something else than was written");
  StoredRows found;
  const auto failed =
      store.read([&](std::string_view key, std::string_view value) -> std::optional<std::string> {
        found.emplace(key, value);
        return std::nullopt;
      });
  expect_that(!failed && found == rows,
              "a store has other rows than were written to it: " + std::to_string(found.size()) + " of " +
                  std::to_string(rows.size()) + (failed ? ", " + failed->text : ""));
}

void CopyRestoreTrials::expect_fault(const std::string& path, CheckpointFault fault,
                                     const std::string& what) const {
  std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(path, kMapBytes);
  const auto* error = std::get_if<CheckpointError>(&opened);
  std::variant<std::optional<CheckpointInfo>, CheckpointError> about;
  if (error == nullptr) {
    about = std::get<CheckpointStore>(opened).about();
    error = std::get_if<CheckpointError>(&about);
  }
  expect_that(error != nullptr && error->fault == fault,
              what + " is taken for something else" + (error == nullptr ? "" : ": " + error->text));
}

// Checkpoints that are complete or aborted, by one process or the next. Returns the content that the store
// must have.
CheckpointInfo CopyRestoreTrials::write_some(const std::string& path, StoredRows& rows) {
  std::optional<CheckpointStore> store(open_store(path));
  CheckpointInfo about;
  for (uint64_t i = 1; i <= 6; ++i) {
    StoredRows next = rows;
    std::vector<Row> changes;
    for (uint32_t left = 1 + tape_.choose(9); left > 0; --left) {
      const std::string key = "row " + std::to_string(tape_.choose(20));
      if (tape_.chance(300)) {
        next.erase(key);
        changes.push_back({key, std::nullopt});
        continue;
      }
      // A part of it may be shared with the state.
      const std::string value(1 + tape_.choose(tape_.chance(100) ? 9'000 : 90), static_cast<char>('a' + i));
      const size_t head = tape_.choose(static_cast<uint32_t>(value.size() + 1));
      next[key] = value;
      changes.push_back({key, RowValue{value.substr(0, head), Blob(value.substr(head))}});
    }
    if (store->begin() || store->write(changes)) fail("a checkpoint can't be written");
    if (i > 1 && tape_.chance(200)) {
      store->abandon();
    } else {
      Base base{Index{50 + i},
                Term{3 + i},
                {70 + static_cast<int64_t>(i), 90},
                Index{40 + i},
                Configuration{ClusterId{{5, i}}, {}}};
      base.configuration->members.push_back({"n1", Incarnation{4 + i}, "", "", MemberState::kVoter});
      about = {Incarnation{20 + i}, {base, 1'000 + i}, next.size(), tape_.chance(500)};
      if (const auto failed = store->commit(about.incarnation, about.end, about.installed))
        fail(failed->text);
      rows = next;
    }
    expect_store(*store, about, rows);
    if (!tape_.chance(250)) continue;
    store.reset();
    store.emplace(open_store(path));
    expect_store(*store, about, rows);
  }
  return about;
}

void CopyRestoreTrials::stores_are_understood() {
  const FilesPlace place;
  const std::string path = place.path("image.mdb");
  StoredRows rows;
  CheckpointInfo about = write_some(path, rows);
  if (rows.empty()) throw GiveUp{};
  {
    CheckpointStore store = open_store(path);
    if (const auto failed = store.settle(about)) fail(failed->text);
    about.installed = false;
    expect_store(store, about, rows);
  }
  damage_and_later_versions_are_known(path);
  a_full_store_stays(place.path("full.mdb"));
}

void CopyRestoreTrials::damage_and_later_versions_are_known(const std::string& path) {
  switch (tape_.choose(5)) {
    case 0:
      edit_about(path, true, [](std::string& bytes) {
        set_format(bytes, kStoreFormat + 1);
        bytes += "more";
      });
      return expect_fault(path, CheckpointFault::kNewer, "a later version's store");
    case 1:
      edit_about(path, false, [](std::string& bytes) { bytes[5] = static_cast<char>(bytes[5] ^ 4); });
      return expect_fault(path, CheckpointFault::kDamaged, "a store with a changed description");
    case 2:
      edit_store(path,
                 [](MDB_txn* transaction, MDB_dbi all, MDB_dbi) { return mdb_drop(transaction, all, 0); });
      return expect_fault(path, CheckpointFault::kDamaged, "a store without its rows");
    case 3:
      edit_store(path,
                 [](MDB_txn* transaction, MDB_dbi, MDB_dbi all) { return mdb_drop(transaction, all, 0); });
      return expect_fault(path, CheckpointFault::kDamaged, "a store without a description");
    default:
      std::filesystem::resize_file(path, std::filesystem::file_size(path) / 2);
      // Perhaps there were only free pages in the other half, or rows that are empty now. Then it can be
      // read, and a node that loads it notices by the hash (seed 13930). Another process finds out, and it
      // must not inherit the lock of a directory that is being opened.
      const std::lock_guard lock(opening_files);
      if (auto opened = CheckpointStore::open(path, kMapBytes);
          std::holds_alternative<CheckpointStore>(opened))
        return;
      return expect_fault(path, CheckpointFault::kDamaged, "half of a store");
  }
}

// After a full disk, the restore is tried again, and the old data stays.
void CopyRestoreTrials::a_full_store_stays(const std::string& path) {
  constexpr size_t kSmallMap = limits::kMiB;
  CheckpointStore store = open_store(path, kSmallMap);
  const CheckpointInfo about{
      Incarnation{3}, {Base{Index{8}, Term{2}, {1, 2}, {}, std::nullopt}, 5}, 1, false};
  const StoredRows rows{{"k", "value"}};
  if (store.begin() || store.write({{"k", RowValue{"value", {}}}}) ||
      store.commit(about.incarnation, about.end))
    fail("a new store can't be written");
  {
    const NoRoom no_room(path);
    const auto failed = store.begin();
    expect_that(failed && failed->fault == CheckpointFault::kFull, "a full disk is taken for something else");
  }
  if (store.begin()) fail("a disk that has room again stays full");
  const auto failed =
      store.write({{"k", std::nullopt}, {"large", RowValue{std::string(kSmallMap, 'l'), {}}}});
  expect_that(failed && failed->fault == CheckpointFault::kFull, "a full store is taken for something else");
  expect_that(!store.in_transaction(), "a checkpoint that failed is continued");
  expect_store(store, about, rows);
}

// The dashboard's tables and users are as of the database; the rest is as of the snapshot, without sessions.
void CopyRestoreTrials::copies_are_merged() {
  const Host& node = host(any());
  if (!node.is_up()) throw GiveUp{};
  const Store& store = node.node().store();
  StateContent snapshot{store.checkpoint_end(), {}};
  const Base& old = snapshot.end.base;
  if (!old.index || !old.configuration || !old.configuration->cluster_id) throw GiveUp{};
  DatabaseContent database{old.configuration->cluster_id, old.index, old.term, old.stamp, {}};
  StoredRows wanted;
  store.for_each_row([&](std::string_view key, const RowValue& value) {
    const bool is_in_database = is_projected(key) || is_access_row(key);
    const bool is_session = static_cast<RowKind>(key.front()) == RowKind::kSession;
    if (is_in_database) database.rows.emplace_back(key, value.text());
    // What the snapshot has of these is old, and must not matter.
    snapshot.rows.emplace_back(key, is_in_database ? "old" : value.text());
    if (!is_session) wanted.emplace(key, value.text());
  });
  database.index = Index{old.index.value + tape_.choose(3)};
  database.term = Term{old.term.value + tape_.choose(2)};
  // Clocks may have been corrected between the two. Time must not go back.
  database.stamp.lease_ms += static_cast<int64_t>(tape_.choose(3)) - 1;
  database.stamp.wall_ms += static_cast<int64_t>(tape_.choose(3)) - 1;
  refuse_wrong_copies(database, snapshot);

  Base base = old;
  base.index = database.index;
  base.term = database.term;
  base.stamp.lease_ms = std::max(old.stamp.lease_ms, database.stamp.lease_ms);
  base.stamp.wall_ms = std::max(old.stamp.wall_ms, database.stamp.wall_ms);
  const bool has_snapshot = tape_.chance(700);
  if (!has_snapshot) {
    base.stamp = database.stamp;
    base.configuration_index = database.index;
    base.configuration->members = {{"founder", Incarnation{6}, "", "", MemberState::kVoter}};
    std::erase_if(wanted,
                  [](const auto& row) { return !is_projected(row.first) && !is_access_row(row.first); });
  }
  std::optional<StateContent> older;
  if (has_snapshot) older = snapshot;
  const auto merged = merge_states(DatabaseContent(database), std::move(older), "founder", Incarnation{6});
  if (const auto* fault = std::get_if<std::string>(&merged)) fail("two copies can't be merged: " + *fault);
  const auto& state = std::get<StateContent>(merged);
  expect_that(
      StoredRows(state.rows.begin(), state.rows.end()) == wanted && state.rows.size() == wanted.size(),
      "two copies are merged to other rows than they have");
  expect_that(state.end.base == base, "two copies are merged as of another time or cluster");
  expect_that(state.end.state_hash == hash_of_state(base, wanted),
              "a merged state has the hash of another one");
}

void CopyRestoreTrials::refuse_wrong_copies(const DatabaseContent& database,
                                            const StateContent& snapshot) const {
  const auto expect_refused = [&](const char* what,
                                  const std::function<void(DatabaseContent&, StateContent&)>& edit) {
    DatabaseContent wrong = database;
    StateContent older = snapshot;
    edit(wrong, older);
    const auto merged =
        merge_states(std::move(wrong), std::optional<StateContent>(std::move(older)), "n1", Incarnation{6});
    expect_that(std::holds_alternative<std::string>(merged),
                std::string("copies are merged although ") + what);
  };
  expect_refused("they are of different clusters",
                 [](DatabaseContent& wrong, StateContent&) { wrong.cluster = ClusterId{{8, 9}}; });
  expect_refused("the snapshot is later", [](DatabaseContent& wrong, StateContent& older) {
    older.end.base.index = wrong.index.next();
  });
  expect_refused("the database has somebody's session", [](DatabaseContent& wrong, StateContent&) {
    wrong.rows.emplace_back(std::string(1, static_cast<char>(RowKind::kSession)) + "s1", "anything");
  });
  const auto alone = [&](const NodeId& founder, Incarnation incarnation) {
    return merge_states(DatabaseContent(database), std::nullopt, founder, incarnation);
  };
  expect_that(std::holds_alternative<std::string>(alone("", Incarnation{6})) &&
                  std::holds_alternative<std::string>(alone("n1", Incarnation{})),
              "a cluster is founded by nobody");
}

}  // namespace patronus::sim
