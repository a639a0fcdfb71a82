// Trials about data directories: a node that starts keeps intact data, quarantines the rest, and loses
// nothing. They need no world, only files.
#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "io/storage/bootstrap_note.h"
#include "io/storage/limits.h"
#include "io/storage/rebuild.h"
#include "io/storage/transfer_files.h"
#include "sim/trials/trials.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/content.h"
#include "sim/world/files/directory.h"
#include "sim/world/files/place.h"
#include "sim/world/files/restores.h"

namespace patronus::sim {
namespace {

constexpr ClusterId kOtherCluster{{9, 9}};
constexpr Incarnation kFreshDirectory{500};
constexpr const char* kFirstAside = "aside-1";

class FileTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  using FilesByName = std::map<std::string, std::string>;

  void files_are_kept();
  // Each gets a directory of its own.
  void what_is_sound_is_kept(MadeDirectory& made);
  void a_torn_write_is_cut(MadeDirectory& made);
  void a_damaged_log_is_set_aside(MadeDirectory& made);
  void a_state_that_does_not_fit_is_set_aside(MadeDirectory& made);
  void a_damaged_state_alone_is_set_aside(MadeDirectory& made);
  void a_later_version_is_left_alone(MadeDirectory& made);
  void a_fetched_state_is_used_or_deleted(MadeDirectory& made);
  void a_state_to_begin_from_stays(MadeDirectory& made);
  void an_interrupted_quarantine_is_completed(MadeDirectory& made);
  void so_many_are_set_aside(MadeDirectory& made);
  void a_wrong_note_stops_the_node(MadeDirectory& made);

  static FilesByName files_of(const std::string& directory);
  void expect_files(const std::string& directory, const FilesByName& wanted, const std::string& why) const;
  OpenedData open(const MadeDirectory& made, std::string* said = nullptr) const;
  void refuse(const MadeDirectory& made, bool has_peers, const std::string& why) const;
  void expect_content(const MadeDirectory& made, const OpenedData& data, const MadeDirectory::State& state,
                      const std::vector<Entry>& entries) const;
  void expect_same_again(const MadeDirectory& made, const MadeDirectory::State& state,
                         const std::vector<Entry>& entries) const;
  void expect_all_aside(const MadeDirectory& made, const FilesByName& own, const ClusterId& cluster) const;
  void demand(bool holds, const std::string& what) const {
    if (!holds) fail(what);
  }
};

// What a note says while files are still being moved.
std::string note_of_a_quarantine(const ClusterId& cluster) {
  std::string bytes;
  Writer out(bytes);
  out.raw("RBLD");
  out.boolean(true);
  encode(out, cluster);
  out.bytes(kFirstAside);
  out.u32(crc32c(bytes));
  return bytes;
}

size_t count_aside(const std::string& directory) {
  size_t count = 0;
  for (const auto& one : std::filesystem::directory_iterator(directory))
    count += one.path().filename().string().starts_with("aside-") ? 1U : 0U;
  return count;
}

}  // namespace

std::vector<Trials::Trial> FileTrials::all() {
  return {{"files are kept", FilesPlace::kIsPossible, 600, [this] { files_are_kept(); }}};
}

std::unique_ptr<Trials> file_trials(Examination& shared) { return std::make_unique<FileTrials>(shared); }

void FileTrials::files_are_kept() {
  const FilesPlace place;
  for (const auto one :
       {&FileTrials::what_is_sound_is_kept, &FileTrials::a_torn_write_is_cut,
        &FileTrials::a_damaged_log_is_set_aside, &FileTrials::a_state_that_does_not_fit_is_set_aside,
        &FileTrials::a_damaged_state_alone_is_set_aside, &FileTrials::a_later_version_is_left_alone,
        &FileTrials::a_fetched_state_is_used_or_deleted, &FileTrials::a_fetched_state_is_used_or_deleted,
        &FileTrials::a_state_to_begin_from_stays, &FileTrials::an_interrupted_quarantine_is_completed,
        &FileTrials::so_many_are_set_aside, &FileTrials::a_wrong_note_stops_the_node}) {
    if (!tape_.chance(500)) continue;
    MadeDirectory made(place.path("data"), tape_);
    (this->*one)(made);
  }
  if (tape_.chance(500)) Restores(place.path(), tape_).found_first();
}

// Without the files that only lock others.
FileTrials::FilesByName FileTrials::files_of(const std::string& directory) {
  FilesByName files;
  for (const auto& one : std::filesystem::directory_iterator(directory)) {
    const std::string name = one.path().filename().string();
    if (one.is_regular_file() && name != "LOCK" && !name.ends_with("-lock"))
      files.emplace(name, bytes_in(one.path().string()));
  }
  return files;
}

// Segments may have become longer, by zeros.
void FileTrials::expect_files(const std::string& directory, const FilesByName& wanted,
                              const std::string& why) const {
  const FilesByName found = files_of(directory);
  for (const auto& [name, bytes] : wanted) {
    const auto there = found.find(name);
    demand(there != found.end(), name + " is gone from " + directory + " although " + why);
    const bool is_same = name.starts_with("wal-") ? there->second.starts_with(bytes) : there->second == bytes;
    demand(is_same, name + " has other bytes although " + why);
  }
}

// Nothing may be left of transfers, which another node would have to pay for with its disk.
OpenedData FileTrials::open(const MadeDirectory& made, std::string* said) const {
  Opening opening = open_directory(made.path(), kFreshDirectory, true);
  if (const auto* failure = std::get_if<std::string>(&opening.data))
    fail("a node does not start: " + *failure);
  for (const auto& [name, bytes] : files_of(made.path()))
    demand(!name.starts_with("artefact.") && !name.starts_with("image.new"), name + " is left after a start");
  if (said != nullptr) *said = opening.said;
  return std::move(std::get<OpenedData>(opening.data));
}

// What is there must stay as it is.
void FileTrials::refuse(const MadeDirectory& made, bool has_peers, const std::string& why) const {
  const FilesByName before = files_of(made.path());
  const size_t aside = count_aside(made.path());
  const Opening opening = open_directory(made.path(), kFreshDirectory, has_peers);
  const auto* failure = std::get_if<std::string>(&opening.data);
  demand(failure != nullptr, "a node starts although " + why);
  demand(!failure->empty(), "a node does not say why it does not start");
  expect_files(made.path(), before, why);
  demand(count_aside(made.path()) == aside, "something is set aside although " + why);
}

void FileTrials::expect_content(const MadeDirectory& made, const OpenedData& data,
                                const MadeDirectory::State& state, const std::vector<Entry>& entries) const {
  const Store& store = data.state.store;
  demand(store.base() == state.end.base, "a node starts with the state as of entry " +
                                             std::to_string(store.applied().value) + ", not " +
                                             std::to_string(state.end.base.index.value));
  demand(!store.applied() || store.hash() == state.end.state_hash, "a node starts with another state");
  demand(data.directory.recovered.entries == entries,
         "a node starts with " + std::to_string(data.directory.recovered.entries.size()) +
             " entries, not with " + std::to_string(entries.size()));
  demand(data.directory.recovered.hard.cluster_id == made.cluster(), "a node has forgotten its cluster");
  demand(!data.rebuild && !data.forces_new_cluster && !data.founds_first,
         "a node with all its data would begin anew");
}

// The next start has nothing to say or to repair.
void FileTrials::expect_same_again(const MadeDirectory& made, const MadeDirectory::State& state,
                                   const std::vector<Entry>& entries) const {
  const size_t aside = count_aside(made.path());
  std::string said;
  const OpenedData data = open(made, &said);
  expect_content(made, data, state, entries);
  demand(said.empty() && !data.state_refused, "the next start finds something again: " + said);
  demand(count_aside(made.path()) == aside, "the next start sets something aside");
}

void FileTrials::what_is_sound_is_kept(MadeDirectory& made) {
  // The node has joined, but the power failed before it could remove the note.
  const bool is_noted = tape_.chance(500);
  if (is_noted && write_rebuild_note(made.path(), {made.cluster()})) fail("there can't be a note");
  put_bytes(made.path() + "/notes.txt", "mine");
  expect_same_again(made, made.state(), made.entries());
  demand(!std::filesystem::exists(made.path() + "/rebuild"), "a node that has joined still rebuilds");
  demand(bytes_in(made.path() + "/notes.txt") == "mine", "a file that is no node's is changed");
}

void FileTrials::a_torn_write_is_cut(MadeDirectory& made) {
  made.tear_last_write();
  std::string said;
  expect_content(made, open(made, &said), made.state(), made.entries());
  demand(!said.empty(), "nobody is told that the end of the log is cut");
  expect_same_again(made, made.state(), made.entries());
}

// The node waits for its data, and for no other cluster's, until it has joined.
void FileTrials::expect_all_aside(const MadeDirectory& made, const FilesByName& own,
                                  const ClusterId& cluster) const {
  const size_t aside = count_aside(made.path());
  wal::Recovered log;
  for (int start = 0; start < 2; ++start) {
    std::string said;
    const OpenedData data = open(made, &said);
    log = data.directory.recovered;
    demand(data.rebuild && data.rebuild->cluster == cluster, "an emptied node does not know its cluster");
    demand(log.entries.empty() && !log.hard.cluster_id && !data.state.store.applied(),
           "an emptied node still has something");
    demand(log.incarnation == kFreshDirectory, "an emptied node counts as the old one");
    demand(!data.forces_new_cluster && !data.founds_first, "an emptied node would found a cluster");
    demand(start == 0 || said.empty(), "an emptied node finds something again: " + said);
    demand(count_aside(made.path()) == std::max<size_t>(aside, 1), "it is not set aside once");
  }
  expect_files(made.path() + "/" + kFirstAside, own, "it was set aside");
  const FilesByName left = files_of(made.path());
  for (const auto& [name, bytes] : own) {
    const bool is_new = name.starts_with("wal-") || name == "image.mdb";
    demand(is_new ? !left.contains(name) || left.at(name) != bytes : !left.contains(name),
           name + " was not set aside");
  }
  join_cluster(made.path(), log, made.cluster());
  demand(!open(made).rebuild, "a node that has joined still rebuilds");
  demand(!open(made).rebuild, "a node that has joined rebuilds again");
}

void FileTrials::a_damaged_log_is_set_aside(MadeDirectory& made) {
  made.damage_log();
  const TransferPaths paths = transfer_paths(made.path());
  for (const std::string& path : {paths.made, paths.incoming, paths.arrived, made.path() + "/next.tmp"})
    put_bytes(path, path);
  if (tape_.chance(500) && write_founding_note(made.path(), kOtherCluster)) fail("there can't be a note");
  const FilesByName own = files_of(made.path());
  put_bytes(made.path() + "/notes.txt", "mine");
  std::filesystem::create_directory(made.path() + "/snapshots");
  put_bytes(made.path() + "/snapshots/one", "kept");
  refuse(made, false, "its log is damaged and nobody else has its data");
  expect_all_aside(made, own, made.cluster());
  demand(bytes_in(made.path() + "/notes.txt") == "mine" && bytes_in(made.path() + "/snapshots/one") == "kept",
         "more is set aside than a node's own files");
}

// The log may have lost entries and votes, or can't replace the state.
void FileTrials::a_state_that_does_not_fit_is_set_aside(MadeDirectory& made) {
  const uint32_t how = tape_.choose(3);
  MadeDirectory::State state = made.state();
  if (how == 0) {
    state.incarnation = kFreshDirectory;
    made.write_state(state);
  } else if (how == 1) {
    state.end.base.index = Index{made.entries().back().index.value + 1};
    made.write_state(state);
  } else {
    if (!made.cut_log()) return;
    made.damage_state();
  }
  const FilesByName own = files_of(made.path());
  refuse(made, false, "its state does not fit and nobody else has its data");
  expect_all_aside(made, own, made.cluster());
}

void FileTrials::a_damaged_state_alone_is_set_aside(MadeDirectory& made) {
  made.damage_state();
  const std::string damaged = bytes_in(made.path() + "/image.mdb");
  std::string said;
  // The others aren't needed for it.
  Opening opening = open_directory(made.path(), kFreshDirectory, tape_.chance(500));
  const auto* data = std::get_if<OpenedData>(&opening.data);
  demand(data != nullptr, "a node with a whole log does not start");
  expect_content(made, *data, {}, made.entries());
  demand(!opening.said.empty(), "nobody is told that the state is damaged");
  opening.data.emplace<std::string>();  // nobody uses the directory any more
  const FilesByName aside = files_of(made.path() + "/" + kFirstAside);
  demand(aside == FilesByName{{"image.mdb", damaged}}, "more or less than the damaged state is set aside");
  expect_same_again(made, {}, made.entries());
}

void FileTrials::a_later_version_is_left_alone(MadeDirectory& made) {
  made.begin_segment_of_later_format();
  for (const bool has_peers : {true, false}) refuse(made, has_peers, "a later version wrote its log");
}

void FileTrials::a_fetched_state_is_used_or_deleted(MadeDirectory& made) {
  enum Fetched : uint32_t { kNewer, kOld, kForeign, kDamaged, kTooLarge };
  const uint32_t kind = tape_.choose(5);
  MadeDirectory::State fetched = kind == kOld ? made.state() : made.later_state();
  if (kind == kForeign) fetched.end.base.configuration->cluster_id = kOtherCluster;
  std::string bytes = as_snapshot(fetched).second;
  if (kind == kDamaged) {
    char& byte = bytes[tape_.choose(static_cast<uint32_t>(bytes.size()))];
    byte = static_cast<char>(byte ^ 1);
  }
  const TransferPaths paths = transfer_paths(made.path());
  const std::string fresh = made.path() + "/image.new";
  for (const std::string& path : {paths.made, paths.made + ".new", paths.incoming, fresh, fresh + "-lock"}) {
    if (tape_.chance(500)) put_bytes(path, "incomplete");
  }
  put_bytes(paths.arrived, bytes);
  const bool is_used = kind == kNewer;
  const MadeDirectory::State& state = is_used ? fetched : made.state();
  // A log that ends before the state continues after it.
  const bool is_left_behind = state.end.base.index > made.entries().back().index;
  const std::vector<Entry> entries = is_left_behind ? std::vector<Entry>() : made.entries();
  {
    std::optional<NoRoom> no_room;
    if (kind == kTooLarge) no_room.emplace(fresh);
    Opening opening = open_directory(made.path(), kFreshDirectory, true);
    const auto* data = std::get_if<OpenedData>(&opening.data);
    demand(data != nullptr, "a node with a fetched state does not start");
    expect_content(made, *data, state, entries);
    demand(data->state_refused == (kind != kNewer && kind != kOld),
           "a node takes a fetched state for useless or not: " + opening.said);
    demand(opening.said.empty() == is_used, "the operator is told " + opening.said);
  }
  for (const auto& [name, left] : files_of(made.path()))
    demand(!name.starts_with("artefact.") && !name.starts_with("image.new"),
           name + " is left after a fetched state was " + (is_used ? "used" : "refused"));
  expect_same_again(made, state, entries);
}

// A restored snapshot is all that the node has, so it isn't deleted if it can't be used.
void FileTrials::a_state_to_begin_from_stays(MadeDirectory& made) {
  const std::string arrived = transfer_paths(made.path()).arrived;
  const std::string bytes = as_snapshot(made.later_state()).second;
  put_bytes(arrived, bytes.substr(0, tape_.choose(static_cast<uint32_t>(bytes.size()))));
  if (write_founding_note(made.path(), kOtherCluster)) fail("there can't be a note");
  refuse(made, true, "the state to begin from is damaged");
  put_bytes(arrived, bytes);
  const OpenedData data = open(made);
  demand(data.forces_new_cluster == kOtherCluster, "a node with a restored state founds no cluster");
}

void FileTrials::an_interrupted_quarantine_is_completed(MadeDirectory& made) {
  const FilesByName own = files_of(made.path());
  const std::string aside = made.path() + "/" + kFirstAside;
  const bool is_readable = tape_.chance(700);
  if (is_readable && tape_.chance(700)) {
    std::filesystem::create_directory(aside);
    for (const auto& [name, bytes] : own) {
      if (tape_.chance(500)) std::filesystem::rename(made.path() + "/" + name, aside + "/" + name);
    }
  }
  put_bytes(made.path() + "/rebuild", is_readable ? note_of_a_quarantine(made.cluster()) : "a torn note");
  expect_all_aside(made, own, is_readable ? made.cluster() : ClusterId{});
}

// Once the operator has removed one, there is room again.
void FileTrials::so_many_are_set_aside(MadeDirectory& made) {
  for (size_t number = 1; number <= limits::kQuarantinedMax; ++number)
    std::filesystem::create_directory(made.path() + "/aside-" + std::to_string(number));
  const bool is_state_alone = tape_.chance(500);
  if (is_state_alone) {
    made.damage_state();
  } else {
    made.damage_log();
  }
  refuse(made, true, "too many are set aside");
  const std::string removed = "aside-" + std::to_string(1 + tape_.choose(limits::kQuarantinedMax));
  std::filesystem::remove(made.path() + "/" + removed);
  const OpenedData data = open(made);
  demand(data.rebuild.has_value() != is_state_alone, "more or less is set aside than is damaged");
  demand(!files_of(made.path() + "/" + removed).empty(), "the place of one that was removed is not used");
}

void FileTrials::a_wrong_note_stops_the_node(MadeDirectory& made) {
  const std::string note = made.path() + "/founds";
  if (write_founding_note(made.path(), kOtherCluster)) fail("there can't be a note");
  std::string bytes = bytes_in(note);
  char& byte = bytes[tape_.choose(static_cast<uint32_t>(bytes.size()))];
  byte = static_cast<char>(byte ^ 1);
  put_bytes(note, bytes);
  refuse(made, true, "its note about a new cluster is damaged");
  // Nothing is there from which it could begin.
  for (const auto& [name, content] : files_of(made.path())) std::filesystem::remove(made.path() + "/" + name);
  if (write_founding_note(made.path(), kOtherCluster)) fail("there can't be a note");
  refuse(made, true, "it shall found a cluster from nothing");
}

}  // namespace patronus::sim
