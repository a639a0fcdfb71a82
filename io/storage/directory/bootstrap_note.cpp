#include "io/storage/directory/bootstrap_note.h"

#include <filesystem>
#include <system_error>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/raft/entry.h"
#include "io/storage/file.h"

namespace patronus {
namespace {

constexpr uint32_t kFoundingMagic = 0x444e5546;  // "FUND"
constexpr size_t kFoundingNoteBytesMax = 4096;
constexpr const char* kName = "founds";
constexpr const char* kFirstNode = "first-node";
constexpr const char* kRestoring = "restoring";
constexpr const char* kRestoringUnfinished = "restoring.new";  // as replace_file() calls it at first

std::string path_of(const std::string& directory) { return directory + "/" + kName; }

Result<> remove(const std::string& directory, const char* name) {
  const std::string path = directory + "/" + name;
  std::error_code error;
  std::filesystem::remove(path, error);
  if (error) return Error::failed("can't remove " + path + ": " + error.message());
  return sync_directory(directory);
}

}  // namespace

Result<> write_founding_note(const std::string& directory, const ClusterId& cluster) {
  std::string bytes;
  Writer out(bytes);
  out.u32(kFoundingMagic);
  encode(out, cluster);
  out.u32(crc32c(bytes));
  return replace_file(directory, kName, bytes);
}

Result<std::optional<ClusterId>> read_founding_note(const std::string& directory) {
  const std::string path = path_of(directory);
  const std::optional<std::string> bytes = TRY(read_if_there(path, kFoundingNoteBytesMax));
  if (!bytes) return std::optional<ClusterId>();
  Reader in(*bytes);
  const bool known = in.u32() == kFoundingMagic;
  const ClusterId cluster = decode<ClusterId>(in);
  const uint32_t expected = crc32c(std::string_view(*bytes).substr(0, in.position()));
  if (known && in.u32() == expected && in.done() && cluster) return std::optional<ClusterId>(cluster);
  return Error::corrupt(
      path + " is corrupt; remove it and repeat the command that creates a new cluster on this node");
}

Result<> remove_founding_note(const std::string& directory) { return remove(directory, kName); }

Result<> write_first_node_note(const std::string& directory) {
  return replace_file(directory, kFirstNode, "this node founds the cluster\n");
}

std::string first_node_note(const std::string& directory) { return directory + "/" + kFirstNode; }

bool has_first_node_note(const std::string& directory) {
  std::error_code error;
  return std::filesystem::exists(first_node_note(directory), error);
}

Result<> remove_first_node_note(const std::string& directory) { return remove(directory, kFirstNode); }

Result<> write_restore_note(const std::string& directory, const ClusterId& cluster) {
  return replace_file(directory, kRestoring, cluster.hex());
}

bool has_restore_note(const std::string& directory) {
  std::error_code error;
  return std::filesystem::exists(directory + "/" + kRestoring, error);
}

bool was_restoring(const std::string& directory, const ClusterId& cluster) {
  const Result<std::optional<std::string>> read =
      read_if_there(directory + "/" + kRestoring, kFoundingNoteBytesMax);
  return read.ok() && *read == cluster.hex();
}

Result<> remove_restore_note(const std::string& directory) { return remove(directory, kRestoring); }

std::string data_in(const std::string& directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    std::string name = at->path().filename().string();
    const bool is_note = name == kFirstNode || name == kRestoring || name == kRestoringUnfinished;
    const bool is_dispensable = name.starts_with(kAddressFile) || name.starts_with(kOutageFile);
    if (name != "LOCK" && name != "lost+found" && !is_note && !is_dispensable) return name;
  }
  return "";
}

}  // namespace patronus
