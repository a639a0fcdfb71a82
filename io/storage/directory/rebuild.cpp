#include "io/storage/directory/rebuild.h"

#include <fcntl.h>

#include <filesystem>
#include <system_error>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/raft/entry.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"
#include "io/storage/log/commit_note.h"

namespace patronus {
namespace {

namespace fs = std::filesystem;

constexpr uint32_t kRebuildMagic = 0x444c4252;  // "RBLD"
constexpr size_t kRebuildNoteBytesMax = 4096;
constexpr size_t kNameBytesMax = 64;

struct Note {
  bool moving = false;  // the files are still being moved to `aside`
  ClusterId cluster;
  std::string aside;
};

constexpr const char* kNoteName = "rebuild";

std::string note_path(const std::string& directory) { return directory + "/" + kNoteName; }

std::string text_of(const char* what, const fs::path& path, const std::error_code& error) {
  return std::string("can't ") + what + " " + path.string() + ": " + error.message();
}

Result<> write_note(const std::string& directory, const Note& note) {
  std::string bytes;
  Writer out(bytes);
  out.u32(kRebuildMagic);
  out.boolean(note.moving);
  encode(out, note.cluster);
  out.bytes(note.aside);
  out.u32(crc32c(bytes));
  return replace_file(directory, kNoteName, bytes);
}

// The next free name, or an error if there are too many quarantined copies.
Result<std::string> next_quarantine(const std::string& directory) {
  for (size_t number = 1; number <= limits::kQuarantinedMax; ++number) {
    const std::string name = "aside-" + std::to_string(number);
    std::error_code error;
    if (!fs::exists(fs::path(directory) / name, error)) return name;
  }
  return Error::failed("the data has already been quarantined " + std::to_string(limits::kQuarantinedMax) +
                       " times, in " + directory +
                       "/aside-1 and so on; check the disk, then remove those directories");
}

Result<std::optional<Note>> read_note(const std::string& directory) {
  const std::optional<std::string> bytes = TRY(read_if_there(note_path(directory), kRebuildNoteBytesMax));
  if (!bytes) return std::optional<Note>();
  Reader in(*bytes);
  const bool known = in.u32() == kRebuildMagic;
  Note note;
  note.moving = in.boolean();
  note.cluster = decode<ClusterId>(in);
  note.aside = in.text(kNameBytesMax);
  const uint32_t expected = crc32c(std::string_view(*bytes).substr(0, in.position()));
  const bool whole = known && in.u32() == expected && in.done();
  if (whole) return std::optional<Note>(note);
  // The note is damaged. It was written because the directory couldn't be trusted, so quarantine what is
  // left.
  std::string fresh = TRY(next_quarantine(directory));
  return std::optional<Note>(Note{true, {}, std::move(fresh)});
}

// Whether a node created this file. Others stay where they are.
bool is_moved(const std::string& name) {
  return (name.starts_with("wal-") && name.ends_with(".seg")) || name == "next.tmp" ||
         name.starts_with("image.") || name.starts_with("artefact.") || name == "founds" ||
         name == kCommitNoteName;
}

Result<> move_all(const std::string& directory, const std::string& aside) {
  std::error_code error;
  const fs::path to = fs::path(directory) / aside;
  fs::create_directory(to, error);
  if (error) return Error::failed(text_of("create", to, error));
  std::vector<fs::path> found;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (is_moved(at->path().filename().string())) found.push_back(at->path());
  }
  if (error) return Error::failed(text_of("list", directory, error));
  for (const fs::path& path : found) {
    fs::rename(path, to / path.filename(), error);
    if (error) return Error::failed(text_of("quarantine", path, error));
  }
  TRY(sync_directory(to.string()));
  return sync_directory(directory);
}

}  // namespace

Result<std::optional<RebuildNote>> read_rebuild_note(const std::string& directory) {
  const std::optional<Note> note = TRY(read_note(directory));
  if (!note) return std::optional<RebuildNote>();
  if (note->moving) {
    TRY(move_all(directory, note->aside));
    TRY(write_note(directory, {false, note->cluster, note->aside}));
  }
  return std::optional<RebuildNote>(RebuildNote{note->cluster});
}

Result<> write_rebuild_note(const std::string& directory, const RebuildNote& note) {
  return write_note(directory, {false, note.cluster, ""});
}

Result<std::string> quarantine(const std::string& directory, const ClusterId& cluster,
                               const std::function<void()>& refill) {
  std::string aside = TRY(next_quarantine(directory));
  std::error_code error;
  fs::create_directories(directory, error);
  TRY(write_note(directory, {true, cluster, aside}));
  TRY(move_all(directory, aside));
  if (refill) refill();
  TRY(write_note(directory, {false, cluster, aside}));
  return aside;
}

Result<std::string> quarantine_checkpoints(const std::string& directory) {
  std::string aside = TRY(next_quarantine(directory));
  std::error_code error;
  const fs::path to = fs::path(directory) / aside;
  fs::create_directory(to, error);
  if (!error) fs::rename(checkpoint_path(directory), to / "image.mdb", error);
  if (error) return Error::failed(text_of("quarantine", checkpoint_path(directory), error));
  TRY(sync_directory(directory));
  return aside;
}

Result<> remove_rebuild_note(const std::string& directory) {
  std::error_code error;
  fs::remove(note_path(directory), error);
  if (error) return Error::failed(text_of("remove", note_path(directory), error));
  return sync_directory(directory);
}

}  // namespace patronus
