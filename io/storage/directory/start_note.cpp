#include "io/storage/directory/start_note.h"

#include <algorithm>
#include <cstddef>
#include <sstream>

#include "io/storage/file.h"

namespace patronus {
namespace {

constexpr size_t kNotedStartsMax = 100;
constexpr size_t kStartNoteBytesMax = 4096;
constexpr int64_t kStartMaxMs = int64_t{1} << 48;  // a later time shows that the file is damaged

std::string start_note_path(const std::string& directory) {
  return directory + "/" + std::string(kStartNoteName);
}

}  // namespace

std::vector<int64_t> read_start_note(const std::string& directory) {
  const auto read = read_if_there(start_note_path(directory), kStartNoteBytesMax);
  std::istringstream lines(read.ok() ? read->value_or("") : "");
  std::vector<int64_t> starts_ms;
  for (int64_t start_ms = 0; lines >> start_ms && start_ms > 0 && start_ms < kStartMaxMs;)
    starts_ms.push_back(start_ms);
  return starts_ms;
}

Result<> write_start_note(const std::string& directory, std::span<const int64_t> starts_ms) {
  std::string lines;
  for (const int64_t start_ms : starts_ms.last(std::min(starts_ms.size(), kNotedStartsMax)))
    lines += std::to_string(start_ms) + "\n";
  return replace_file(directory, std::string(kStartNoteName), lines);
}

Result<> remove_start_note(const std::string& directory) { return remove_file(start_note_path(directory)); }

}  // namespace patronus
