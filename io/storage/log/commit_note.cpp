#include "io/storage/log/commit_note.h"

#include <fcntl.h>

#include <cstddef>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "io/storage/file.h"

namespace patronus {
namespace {

constexpr size_t kCommitNoteBytesMax = 512;

std::string commit_note_path(const std::string& directory) {
  return directory + "/" + std::string(kCommitNoteName);
}

std::string encode_commit_note(Incarnation incarnation, const EntryId& entry) {
  std::string bytes;
  Writer out(bytes);
  out.u64(incarnation.value);
  out.u64(entry.index.value);
  out.u64(entry.term.value);
  out.u32(crc32c(bytes));
  return bytes;
}

}  // namespace

Result<> write_commit_note(const std::string& directory, Incarnation incarnation, const EntryId& entry) {
  File opened = TRY(File::open(commit_note_path(directory), O_WRONLY | O_CREAT));
  return opened.write_at(0, encode_commit_note(incarnation, entry));
}

EntryId read_commit_note(const std::string& directory, Incarnation incarnation) {
  const auto read = read_if_there(commit_note_path(directory), kCommitNoteBytesMax);
  const std::string bytes = read.ok() ? read->value_or("") : "";
  Reader in(bytes);
  (void)in.u64();
  const EntryId entry{Index{in.u64()}, Term{in.u64()}};
  return bytes.starts_with(encode_commit_note(incarnation, entry)) ? entry : EntryId{};
}

}  // namespace patronus
