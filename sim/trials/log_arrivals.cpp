// Trials about states that come to a node as files: from other nodes, before its start, and from operators,
// who upload snapshots and delete them. They need no world, only files.
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/state/kv/key_rows.h"
#include "io/snapshot/limits.h"
#include "io/snapshot/snapshot_file.h"
#include "io/storage/snapshot_files.h"
#include "io/storage/snapshot_worker.h"
#include "io/storage/transfer_files.h"
#include "sim/trials/trials.h"
#include "sim/world/files/bell.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/content.h"
#include "sim/world/files/directory.h"
#include "sim/world/files/place.h"
#include "sim/world/files/state.h"

namespace patronus::sim {
namespace {

constexpr Incarnation kArrivedFresh{600};

class LogArrivalTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  struct Loose {
    std::string id;
    std::string bytes;
    int64_t made_ms;
  };
  // A node's worker. A new one knows only its files.
  struct Uploads {
    std::string directory;
    Bell bell;
    std::unique_ptr<SnapshotWorker> worker;  // last, since it rings the bell
  };

  void states_arrive_or_not();
  void expect_start(const MadeDirectory& made, bool has_peers, const MadeDirectory::State& state,
                    bool is_refused, const std::string& when) const;

  static MadeDirectory::State large_state(MadeDirectory& made);
  void a_large_state_moves();
  void fetch_in_parts(SnapshotWorker& worker, Bell& bell, const Snapshot& snapshot, const std::string& bytes);

  void snapshots_come_and_go();
  void the_latest_files_are_kept(const std::string& directory);
  void long_files_come_in_parts(const std::string& directory) const;
  void expect_list(const std::string& directory, std::vector<Loose> wanted) const;
  SnapshotAnswer ask(Uploads& uploads, SnapshotTask task, const std::string& id, uint64_t offset,
                     std::string bytes = {}) const;
  void upload(Uploads& uploads, const std::string& id, const std::string& bytes);
  void uploads_can_be_repeated(const std::string& directory);

  void demand(bool holds, const std::string& what) const {
    if (!holds) fail(what);
  }
};

}  // namespace

std::vector<Trials::Trial> LogArrivalTrials::all() {
  return quick(
      {{"states arrive or not", FilesPlace::kIsPossible, 30, [this] { states_arrive_or_not(); }},
       {"a large state moves", FilesPlace::kIsPossible, 30, [this] { a_large_state_moves(); }},
       {"snapshots come and go", FilesPlace::kIsPossible, 120, [this] { snapshots_come_and_go(); }}});
}

std::unique_ptr<Trials> log_arrival_trials(Examination& shared) {
  return std::make_unique<LogArrivalTrials>(shared);
}

// With the whole log, whatever state it has.
void LogArrivalTrials::expect_start(const MadeDirectory& made, bool has_peers,
                                    const MadeDirectory::State& state, bool is_refused,
                                    const std::string& when) const {
  {
    const Opening opening = open_directory(made.path(), kArrivedFresh, has_peers);
    if (const auto* failure = std::get_if<std::string>(&opening.data))
      fail("a node does not start " + when + ": " + *failure);
    const auto& data = std::get<OpenedData>(opening.data);
    const Store& store = data.state.store;
    demand(store.base() == state.end.base && (!store.applied() || store.hash() == state.end.state_hash),
           "a node starts with another state " + when);
    const bool is_left_behind = state.end.base.index > made.entries().back().index;
    demand(data.directory.recovered.entries == (is_left_behind ? std::vector<Entry>() : made.entries()),
           "a node starts with another log " + when);
    demand(data.state_refused == is_refused, "a node would fetch a state again or not " + when);
    demand(!std::filesystem::exists(transfer_paths(made.path()).arrived),
           "a fetched state is still there " + when);
  }
  if (!state.end.base.index) return;
  // From now on it belongs to this node's log, whatever its origin.
  const std::string other = difference(made.path() + "/image.mdb", state);
  demand(other.empty(), "a node has another checkpoint " + when + ": " + other);
}

// A node continues with its data, as long as that is enough, even if no other node could help.
void LogArrivalTrials::states_arrive_or_not() {
  const FilesPlace place;
  MadeDirectory made(place.path("data"), tape_);
  const std::string arrived = transfer_paths(made.path()).arrived;
  const MadeDirectory::State later = made.later_state();
  put_bytes(arrived, as_snapshot(later).second);
  {
    const NoRoom no_room(made.path() + "/image.new");
    expect_start(made, tape_.chance(500), made.state(), true,
                 "after its disk was too full for a fetched state");
  }
  made.damage_state();
  expect_start(made, false, {}, false, "from its log alone");
  put_bytes(arrived, as_snapshot(later).second);
  expect_start(made, tape_.chance(500), later, false, "after a state was fetched");
  put_bytes(arrived, as_snapshot(later).second);
  expect_start(made, tape_.chance(500), later, false, "after the same state was fetched again");
}

// Larger than what is read and written at a time.
MadeDirectory::State LogArrivalTrials::large_state(MadeDirectory& made) {
  MadeDirectory::State state = made.later_state();
  for (char name = 'a'; name < 'd'; ++name) {
    std::string row;
    Writer out(row);
    out.u64(1);
    out.u64(1);
    Record record;
    record.version = 1;
    put_version(out, record);
    out.bytes("");
    out.raw(std::string(900'000 - static_cast<size_t>(name), name));
    const std::string key = "large" + std::string(kKeySeparator) + name;
    state.rows.emplace(static_cast<char>(RowKind::kKey) + key, row);
  }
  state.end.state_hash = hash_of_state(state.end.base, state.rows);
  return state;
}

// A part that came before, of another state, leaves nothing behind.
void LogArrivalTrials::fetch_in_parts(SnapshotWorker& worker, Bell& bell, const Snapshot& snapshot,
                                      const std::string& bytes) {
  Snapshot other = snapshot;
  ++other.hash;
  std::vector<SnapshotPart> parts{{other, bytes.size(), Blob(std::string(100, 'o'))}};
  for (uint64_t at = 0; at < bytes.size(); at += limits::kTransferPartBytes) {
    worker.read({"n2", snapshot, at});
    const SnapshotWorker::Done done = bell.wait_for("a part of a state", [&] { return worker.take_done(); });
    const auto* part = std::get_if<SnapshotWorker::Read>(&done);
    demand(part != nullptr && part->bytes == bytes.substr(at, limits::kTransferPartBytes),
           "another node gets a wrong part of a state at byte " + std::to_string(at));
    parts.push_back({snapshot, at, Blob(part->bytes)});
  }
  for (SnapshotPart& part : parts) {
    const uint64_t offset = part.offset;
    worker.keep(std::move(part));
    const SnapshotWorker::Done done = bell.wait_for("a kept part", [&] { return worker.take_done(); });
    const auto* kept = std::get_if<PartWritten>(&done);
    demand(kept != nullptr && kept->offset == offset && kept->failure.empty(),
           "a part of a state is not kept");
  }
  worker.arrive(snapshot);
  const SnapshotWorker::Done done = bell.wait_for("a whole state", [&] { return worker.take_done(); });
  const auto* arrived = std::get_if<SnapshotWorker::Arrived>(&done);
  demand(arrived != nullptr && arrived->failure.empty(), "a state does not arrive");
}

// From one node's checkpoint to another's start.
void LogArrivalTrials::a_large_state_moves() {
  const FilesPlace place;
  MadeDirectory made(place.path("data"), tape_);
  const MadeDirectory::State large = large_state(made);
  const std::string source = place.path("source");
  const Snapshot snapshot = StateFile(source, large, tape_).copy_for_nodes();
  const std::string copy = transfer_paths(source).made;
  TransferPaths paths = transfer_paths(made.path());
  paths.made = copy;
  {
    Bell bell;
    SnapshotWorker worker(paths, bell.rope());
    worker.made(snapshot);
    fetch_in_parts(worker, bell, snapshot, bytes_in(copy));
  }
  demand(bytes_in(paths.arrived) == bytes_in(copy), "a state arrives with other bytes than were sent");
  expect_start(made, true, large, false, "after a large state was fetched");
}

void LogArrivalTrials::snapshots_come_and_go() {
  const FilesPlace place;
  the_latest_files_are_kept(place.path("many"));
  long_files_come_in_parts(place.path("many"));
  uploads_can_be_repeated(place.path("uploads"));
}

void LogArrivalTrials::expect_list(const std::string& directory, std::vector<Loose> wanted) const {
  std::sort(wanted.begin(), wanted.end(),
            [](const Loose& a, const Loose& b) { return a.made_ms > b.made_ms; });
  const std::vector<SnapshotInfo> found = list_snapshots(directory);
  std::string said;
  for (const SnapshotInfo& one : found) said += " " + one.id;
  bool is_same = found.size() == wanted.size();
  for (size_t i = 0; is_same && i < found.size(); ++i) {
    const SnapshotInfo info{wanted[i].id, index_in_snapshot_id(wanted[i].id).value(), wanted[i].bytes.size(),
                            WallTime{wanted[i].made_ms}};
    is_same = found[i] == info && find_snapshot(directory, info.id) == info;
  }
  demand(is_same, "the snapshots that are kept are" + said);
}

// Snapshots are ordered by time, not by name. Other files are neither listed nor deleted.
void LogArrivalTrials::the_latest_files_are_kept(const std::string& directory) {
  const std::string place = snapshots_place(directory);
  std::filesystem::create_directories(place);
  for (const char* other : {"/notes.txt", "/x.snapshot", "/7-0123456789abcdef.incoming"})
    put_bytes(place + other, "mine");
  put_bytes(place + "/8-0123456789abcdef.snapshot", "");
  std::vector<Loose> kept;
  // All in the past, since a new file is the latest one.
  int64_t made_ms = 1'000'000'000'000;
  for (const uint64_t index : {100U, 9U, 1'000U, 20U, 99U, 3U, 10U}) {
    Loose one{snapshot_id({Index{index}, tape_.word(), 1}), std::string(1 + tape_.choose(50), 's'), 0};
    one.made_ms = made_ms += 1 + tape_.choose(3'000);
    put_bytes(place + "/new", one.bytes);
    if (const auto failed = keep_snapshot(directory, place + "/new", one.id))
      fail("a snapshot is not kept: " + *failed);
    const timespec made{static_cast<time_t>(one.made_ms / 1'000),
                        static_cast<long>(one.made_ms % 1'000 * 1'000'000)};
    const std::array<timespec, 2> times{made, made};
    demand(::utimensat(AT_FDCWD, snapshot_path(directory, one.id).c_str(), times.data(), 0) == 0,
           "the latest snapshot is not kept");
    kept.push_back(std::move(one));
    if (kept.size() > limits::kSnapshotsKept) kept.erase(kept.begin());
    expect_list(directory, kept);
  }
  for (const char* other : {"/notes.txt", "/x.snapshot", "/7-0123456789abcdef.incoming"})
    demand(bytes_in(place + other) == "mine", std::string("a file that is no snapshot is gone: ") + other);
}

// A part has at most its limit, and the last one the rest.
void LogArrivalTrials::long_files_come_in_parts(const std::string& directory) const {
  constexpr size_t kMost = limits::kSnapshotPartBytes;
  const std::string id = "5-0123456789abcdef";
  std::string bytes(kMost + 10, 's');
  for (size_t i = 0; i < bytes.size(); i += 1'000) bytes[i] = static_cast<char>('a' + i / 1'000 % 26);
  put_bytes(snapshot_path(directory, id), bytes);
  for (const size_t offset :
       {size_t{0}, size_t{9}, size_t{10}, size_t{11}, kMost, kMost + 9, kMost + 10, kMost + 11}) {
    SnapshotQuery query;
    query.ticket = offset + 5;
    query.task = SnapshotTask::kPart;
    query.id = id;
    query.offset = offset;
    const SnapshotAnswer answer = answer_query(directory, query);
    const bool is_there = offset < bytes.size();
    demand(answer.ticket == query.ticket && answer.failure.empty() &&
               answer.bytes == (is_there ? bytes.substr(offset, kMost) : "") &&
               answer.found.size() == (is_there ? 1 : 0),
           "a long snapshot has a wrong part at byte " + std::to_string(offset));
  }
  std::filesystem::remove(snapshot_path(directory, id));
}

SnapshotAnswer LogArrivalTrials::ask(Uploads& uploads, SnapshotTask task, const std::string& id,
                                     uint64_t offset, std::string bytes) const {
  SnapshotQuery query;
  query.ticket = offset + 1;
  query.task = task;
  query.id = id;
  query.offset = offset;
  query.bytes = std::move(bytes);
  demand(uploads.worker->query(uploads.directory, std::move(query)),
         "a question about a snapshot is refused");
  SnapshotWorker::Done done =
      uploads.bell.wait_for("an answer about a snapshot", [&] { return uploads.worker->take_done(); });
  auto* answer = std::get_if<SnapshotAnswer>(&done);
  demand(answer != nullptr && answer->ticket == offset + 1, "a question about a snapshot has another answer");
  return std::move(*answer);
}

void LogArrivalTrials::upload(Uploads& uploads, const std::string& id, const std::string& bytes) {
  for (size_t at = 0; at < bytes.size();) {
    const std::string part = bytes.substr(at, bytes.size() / 3 + tape_.choose(100));
    const SnapshotAnswer answer = ask(uploads, SnapshotTask::kKeep, id, at, part);
    at += part.size();
    const bool is_right = (answer.failure + answer.damage).empty() && !answer.is_out_of_step &&
                          answer.wanted == at && answer.at_end == (at == bytes.size()) &&
                          answer.found.empty() != answer.at_end;
    if (!is_right)
      fail("after " + std::to_string(at) + " bytes of an upload, byte " + std::to_string(answer.wanted) +
           " is wanted: " + answer.failure + answer.damage);
  }
  demand(bytes_in(snapshot_path(uploads.directory, id)) == bytes, "an uploaded snapshot has other bytes");
  const SnapshotAnswer part = ask(uploads, SnapshotTask::kPart, id, bytes.size() / 2);
  demand(part.bytes == bytes.substr(bytes.size() / 2, limits::kSnapshotPartBytes) && part.found.size() == 1,
         "an uploaded snapshot can't be read");
}

// The operator deletes one, and brings it again, with others before and after it.
void LogArrivalTrials::uploads_can_be_repeated(const std::string& directory) {
  std::filesystem::create_directory(directory);
  ChangingTables changing(tape_);
  Uploads uploads{directory, {}, {}};
  const auto begin_process = [&] {
    uploads.worker.reset();
    uploads.worker = std::make_unique<SnapshotWorker>(transfer_paths(directory), uploads.bell.rope());
  };
  begin_process();
  std::vector<std::pair<std::string, std::string>> made;
  for (int i = 0; i < 2; ++i) {
    for (uint32_t changes = 3 + tape_.choose(5); changes > 0; --changes) changing.change();
    MadeDirectory::State state;
    Configuration configuration{{{3, 4}},
                                {{"n1", Incarnation{1}, "n1:7443", "n1:8443", MemberState::kVoter}}};
    state.end.base = {changing.index(), Term{1}, changing.stamp(), Index{1}, std::move(configuration)};
    state.rows = changing.rows();
    auto [snapshot, bytes] = as_snapshot(state);
    made.emplace_back(snapshot_id(snapshot), std::move(bytes));
  }
  for (const size_t which : {0U, 0U, 1U, 0U, 1U, 1U}) {
    const auto& [id, bytes] = made[which];
    std::filesystem::remove(snapshot_path(directory, id));
    demand(ask(uploads, SnapshotTask::kPart, id, 0).found.empty(), "a deleted snapshot can still be read");
    if (tape_.chance(200)) begin_process();
    upload(uploads, id, bytes);
  }
}

}  // namespace patronus::sim
