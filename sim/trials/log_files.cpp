// Trials about the log's real files: segments are prepared while others need the disk too, and several
// processes write to the same log, one after the other. They need no world.
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/wal/segment_index.h"
#include "io/storage/file.h"
#include "io/storage/log_directory.h"
#include "io/storage/log_writer.h"
#include "io/storage/segments.h"
#include "sim/trials/log_written.h"
#include "sim/trials/trials.h"
#include "sim/world/files/bell.h"
#include "sim/world/files/content.h"
#include "sim/world/files/place.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class LogFileTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  void log_files_go_on();
  void small_files_are_replaced(const std::string& directory) const;
  void large_segments_are_prepared(const std::string& directory);
  void processes_follow_each_other(const std::string& directory);
  static bool submit(WrittenLog& log, wal::Encoder& encoder, LogWriter& writer);
  void wait_for_write(LogWriter& writer, Bell& bell) const;
  static uint64_t cut_some(const WrittenLog& log, LogWriter& writer, const std::string& directory,
                           uint64_t first, bool is_waiting);
  uint64_t write_on_full_disk(WrittenLog& log, wal::Encoder& encoder, LogWriter& writer, Bell& bell,
                              const std::string& directory, uint64_t first, std::optional<NoRoom>& no_room);
  void leave_remains(const std::string& directory, const wal::Position& end);
  wal::Recovered open_again(const WrittenLog& log, const std::string& directory, uint64_t first,
                            const wal::Position& end);
  void a_broken_disk_is_reported(WrittenLog& log, const wal::Recovered& found, const std::string& directory,
                                 uint64_t first) const;
  void expect_files(const std::string& directory, const std::vector<wal::SegmentInfo>& wanted) const;

  void demand(bool holds, const std::string& what) const {
    if (!holds) fail(what);
  }
};

}  // namespace

std::vector<Trials::Trial> LogFileTrials::all() {
  return quick({{"log files go on", FilesPlace::kIsPossible, 120, [this] { log_files_go_on(); }}});
}

std::unique_ptr<Trials> log_file_trials(Examination& shared) {
  return std::make_unique<LogFileTrials>(shared);
}

void LogFileTrials::log_files_go_on() {
  const FilesPlace place;
  small_files_are_replaced(place.path());
  large_segments_are_prepared(place.path());
  processes_follow_each_other(place.path("log"));
}

// Nodes keep their notes in such files. A full disk leaves the old content.
void LogFileTrials::small_files_are_replaced(const std::string& directory) const {
  const std::string path = directory + "/note";
  const auto content = [&](size_t bytes_max) {
    const std::variant<std::optional<std::string>, std::string> found = read_if_there(path, bytes_max);
    if (const auto* failure = std::get_if<std::string>(&found))
      fail("a small file can't be read: " + *failure);
    return std::get<std::optional<std::string>>(found);
  };
  demand(!content(10), "there is a small file that nobody has written");
  for (const std::string text : {"a long text", "short", "", "another text"}) {
    if (const auto failure = replace_file(directory, "note", text))
      fail("a small file can't be written: " + *failure);
    demand(bytes_in(path) == text && content(100) == text,
           "a small file has another content than was written");
    demand(content(3) == text.substr(0, 3), "more of a small file is read than was asked for");
    const NoRoom no_room(path + ".new");
    demand(replace_file(directory, "note", "lost").has_value() && bytes_in(path) == text,
           "a small file is replaced on a full disk");
  }
  demand(!rename_file(path, path + "2") && !content(10) && bytes_in(path + "2") == "another text",
         "a small file is not renamed");
  demand(!remove_file(path + "2") && !remove_file(path + "2") && !std::filesystem::exists(path + "2"),
         "a small file can't be removed, or not twice");
  demand(rename_file(path, path + "2").has_value() && sync_directory(path).has_value() &&
             !sync_directory(directory),
         "an error with a small file is not noticed, or there is none");
  demand(!has_less_room(path, 1) && has_less_room(path, uint64_t{1} << 62),
         "the free room of a disk is another one");
}

// The disk may fill up in the middle. Then nothing of the segment is left, and it is prepared again later.
void LogFileTrials::large_segments_are_prepared(const std::string& directory) {
  constexpr size_t kLarge = 300 * limits::kKiB;
  constexpr int kSteps = 3;
  Ceilings large{};
  large[static_cast<size_t>(Ceiling::kSegmentBytes)] = kLarge;
  const LowCeilings low(large);
  const std::string unnamed = directory + "/next.tmp";
  PreparedSegment prepared(directory);
  const std::optional<SegmentError> refused = prepared.work(uint64_t{1} << 60);
  demand(refused && refused->no_room && !refused->text.empty() && !std::filesystem::exists(unnamed),
         "a segment is begun although others need the room");
  wal::Position start = wal::first_position(kLoggedDirectory);
  for (uint64_t number = 15; number < 17; ++number) {
    for (uint32_t steps = 1 + tape_.choose(2); steps > 0; --steps) {
      if (const auto error = prepared.work()) fail("a segment can't be prepared: " + error->text);
    }
    {
      const NoRoom no_room(unnamed);
      for (int attempt = 0; attempt < 2; ++attempt) {
        const std::optional<SegmentError> full = prepared.work();
        demand(full && full->no_room && !prepared.ready(), "a segment is prepared on a full disk");
        demand(!std::filesystem::exists(unnamed), "a part of a segment takes room on a full disk");
      }
    }
    for (int step = 0; step < kSteps; ++step) {
      demand(!prepared.ready(), "a segment is ready too early");
      if (const auto error = prepared.work())
        fail("a segment can't be prepared now that there is room: " + error->text);
    }
    demand(prepared.ready() && !prepared.work(), "a segment is not ready after all steps");
    start.segment = number;
    const std::variant<File, SegmentError> taken = prepared.take(kLoggedDirectory, start);
    if (const auto* error = std::get_if<SegmentError>(&taken))
      fail("a segment can't be used: " + error->text);
    std::string wanted = wal::segment_header(kLoggedDirectory, start);
    wanted.resize(kLarge, '\0');
    demand(bytes_in(segment_path(directory, number)) == wanted, "a new segment is not its header and zeros");
    demand(std::get<File>(taken).path() == segment_path(directory, number) && !prepared.ready() &&
               !std::filesystem::exists(unnamed),
           "a segment that was taken is still there for the next one");
    std::filesystem::remove(segment_path(directory, number));
  }
}

// The files that are there are those that are needed, in their full size.
void LogFileTrials::expect_files(const std::string& directory,
                                 const std::vector<wal::SegmentInfo>& wanted) const {
  size_t found = 0;
  size_t strangers = 0;
  for (const auto& one : std::filesystem::directory_iterator(directory)) {
    const bool is_stranger = bytes_in(one.path().string()) == "no segment";
    strangers += is_stranger ? 1U : 0U;
    found += !is_stranger && one.path().filename().string().starts_with("wal-") ? 1U : 0U;
  }
  demand(strangers == 2, "files that are no segments are changed");
  demand(found == wanted.size(),
         "a log has " + std::to_string(found) + " files, not " + std::to_string(wanted.size()));
  for (const wal::SegmentInfo& one : wanted) {
    const std::string path = segment_path(directory, one.segment);
    demand(std::filesystem::exists(path) && std::filesystem::file_size(path) == segment_bytes(),
           path + " is gone or has another size");
  }
}

// Returns whether the write begins a new segment.
bool LogFileTrials::submit(WrittenLog& log, wal::Encoder& encoder, LogWriter& writer) {
  std::vector<Persist> persists = log.next(600);
  wal::Write write = encoder.encode(persists);
  const bool is_new = write.new_segment.has_value();
  writer.submit(wal::Write(write));
  log.add(std::move(write), std::move(persists));
  return is_new;
}

void LogFileTrials::wait_for_write(LogWriter& writer, Bell& bell) const {
  const LogWriter::Done done = bell.wait_for("the end of a write", [&] { return writer.take_done(); });
  if (!done.error.empty()) fail("the log can't be written: " + done.error);
  demand(done.took > 0ns && !writer.take_done(), "a write to the log takes no time, or ends twice");
}

// Removes the segments whose entries are needed no more, and returns the first one that stays. `is_waiting`:
// the last segment isn't there yet.
uint64_t LogFileTrials::cut_some(const WrittenLog& log, LogWriter& writer, const std::string& directory,
                                 uint64_t first, bool is_waiting) {
  std::vector<wal::SegmentInfo> segments = log.segments_from(first);
  if (is_waiting) segments.pop_back();
  wal::SegmentIndex index(segments);
  const std::vector<Entry> entries = log.entries_from_segment(first);
  if (entries.empty()) return first;
  const std::optional<uint64_t> kept = index.release(entries[entries.size() / 2].index);
  if (!kept) return first;
  writer.cut(*kept);
  const std::string last = segment_path(directory, *kept - 1);
  Bell::wait_until("the removal of old segments", [&] { return !std::filesystem::exists(last); });
  return *kept;
}

// A write that needs a new segment waits until there is room for it. Old ones are removed meanwhile.
uint64_t LogFileTrials::write_on_full_disk(WrittenLog& log, wal::Encoder& encoder, LogWriter& writer,
                                           Bell& bell, const std::string& directory, uint64_t first,
                                           std::optional<NoRoom>& no_room) {
  const auto room = [&] { return bell.wait_for("news about the disk", [&] { return writer.take_room(); }); };
  const LogWriter::Room full = room();
  demand(full.full && !full.reason.empty(), "nobody is told that the log's disk is full");
  while (!submit(log, encoder, writer)) wait_for_write(writer, bell);
  const uint64_t kept = cut_some(log, writer, directory, first, true);
  demand(!writer.take_done(), "a write ends for which there is no room");
  no_room.reset();
  wait_for_write(writer, bell);
  demand(!room().full, "nobody is told that the log's disk has room again");
  return kept;
}

// What a crash may leave: half a write, a segment that was never used, and files that are no segments.
void LogFileTrials::leave_remains(const std::string& directory, const wal::Position& end) {
  const std::string path = segment_path(directory, end.segment);
  std::string bytes = bytes_in(path);
  if (bytes.size() > end.offset + 16) {
    bytes.replace(end.offset + tape_.choose(8), 4, "torn");
    put_bytes(path, bytes);
  }
  wal::Position next = end;
  ++next.segment;
  if (tape_.chance(500))
    put_bytes(segment_path(directory, next.segment), wal::segment_header(kLoggedDirectory, next));
  put_bytes(directory + "/next.tmp", "half a segment");
}

// Twice, since the second time nothing may be left to repair.
wal::Recovered LogFileTrials::open_again(const WrittenLog& log, const std::string& directory, uint64_t first,
                                         const wal::Position& end) {
  leave_remains(directory, end);
  wal::Recovered found;
  for (int start = 0; start < 2; ++start) {
    const std::lock_guard lock(opening_files);
    const std::variant<LogDirectory, std::string> opened = open_log_directory(directory, Incarnation{4});
    if (const auto* failure = std::get_if<std::string>(&opened))
      fail("a log can't be read again: " + *failure);
    found = std::get<LogDirectory>(opened).recovered;
    if (start == 0 && found.verdict == wal::Verdict::kTorn) found.verdict = wal::Verdict::kWhole;
    if (const std::string wrong = log.difference(found, first, end); !wrong.empty()) fail(wrong);
    expect_files(directory, log.segments_from(first));
    demand(bytes_in(segment_path(directory, end.segment)).find_first_not_of('\0', end.offset) ==
               std::string::npos,
           "half a write stays in the log");
  }
  return found;
}

// No new segment can be created, for another reason than a full disk. The current one still works.
void LogFileTrials::a_broken_disk_is_reported(WrittenLog& log, const wal::Recovered& found,
                                              const std::string& directory, uint64_t first) const {
  std::filesystem::remove(directory + "/next.tmp");
  std::filesystem::create_directory(directory + "/next.tmp");
  Bell bell;
  wal::Encoder encoder(kLoggedDirectory, found.position, segment_bytes(), found.hard);
  LogWriter writer(directory, kLoggedDirectory, found.position, first, bell.rope(), 200us);
  while (!submit(log, encoder, writer)) wait_for_write(writer, bell);
  const LogWriter::Done done = bell.wait_for("an error", [&] { return writer.take_done(); });
  demand(!done.error.empty() && !writer.take_room(), "an error of the log's disk is not reported as one");
}

// The numbers of segments are hexadecimal, and these have letters or get another digit.
void LogFileTrials::processes_follow_each_other(const std::string& directory) {
  constexpr uint64_t kFirsts[] = {9, 0x9f, 0xfffe};
  uint64_t first = kFirsts[tape_.choose(3)];
  std::filesystem::create_directory(directory);
  put_bytes(directory + "/wal-000000000000000g.seg", "no segment");
  put_bytes(directory + "/wal-0000000000000001.seg.old", "no segment");
  WrittenLog log(tape_);
  wal::Position position = wal::first_position(kLoggedDirectory);
  position.segment = first - 1;
  position.offset = segment_bytes();  // so that the first write begins a new segment
  {
    wal::Encoder encoder(kLoggedDirectory, position, segment_bytes(), HardState{});
    std::vector<Persist> persists = log.next(100);
    wal::Write write = encoder.encode(persists);
    put_bytes(segment_path(directory, first),
              wal::segment_header(kLoggedDirectory, *write.new_segment) + write.bytes);
    log.add(std::move(write), std::move(persists));
    position = encoder.position();
  }
  const uint32_t full_at = tape_.choose(3);
  for (uint32_t process = 0; process < 3; ++process) {
    const wal::Recovered found = open_again(log, directory, first, position);
    Bell bell;
    wal::Encoder encoder(kLoggedDirectory, found.position, segment_bytes(), found.hard);
    std::optional<NoRoom> no_room;
    if (process == full_at) no_room.emplace(directory + "/next.tmp");
    LogWriter writer(directory, kLoggedDirectory, found.position, first, bell.rope(), 200us);
    if (no_room) first = write_on_full_disk(log, encoder, writer, bell, directory, first, no_room);
    for (int segments = 0; segments < 2;) {
      segments += submit(log, encoder, writer) ? 1 : 0;
      wait_for_write(writer, bell);
    }
    first = cut_some(log, writer, directory, first, false);
    // The process ends, and still does what was begun.
    (void)submit(log, encoder, writer);
    position = encoder.position();
  }
  a_broken_disk_is_reported(log, open_again(log, directory, first, position), directory, first);
}

}  // namespace patronus::sim
