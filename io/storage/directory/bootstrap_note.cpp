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

std::optional<std::string> remove(const std::string& directory, const char* name) {
  const std::string path = directory + "/" + name;
  std::error_code error;
  std::filesystem::remove(path, error);
  if (error) return "can't remove " + path + ": " + error.message();
  return sync_directory(directory);
}

}  // namespace

std::optional<std::string> write_founding_note(const std::string& directory, const ClusterId& cluster) {
  std::string bytes;
  Writer out(bytes);
  out.u32(kFoundingMagic);
  encode(out, cluster);
  out.u32(crc32c(bytes));
  return replace_file(directory, kName, bytes);
}

std::variant<std::optional<ClusterId>, std::string> read_founding_note(const std::string& directory) {
  const std::string path = path_of(directory);
  std::variant<std::optional<std::string>, std::string> read = read_if_there(path, kFoundingNoteBytesMax);
  if (auto* failed = std::get_if<std::string>(&read)) return std::move(*failed);
  const auto& bytes = std::get<std::optional<std::string>>(read);
  if (!bytes) return std::optional<ClusterId>();
  Reader in(*bytes);
  const bool known = in.u32() == kFoundingMagic;
  const ClusterId cluster = decode<ClusterId>(in);
  const uint32_t expected = crc32c(std::string_view(*bytes).substr(0, in.position()));
  if (known && in.u32() == expected && in.done() && cluster) return std::optional<ClusterId>(cluster);
  return path + " is damaged; remove it, and say again that this node shall found a cluster";
}

std::optional<std::string> remove_founding_note(const std::string& directory) {
  return remove(directory, kName);
}

std::optional<std::string> write_first_node_note(const std::string& directory) {
  return replace_file(directory, kFirstNode, "this node founds the cluster\n");
}

std::string first_node_note(const std::string& directory) { return directory + "/" + kFirstNode; }

bool has_first_node_note(const std::string& directory) {
  std::error_code error;
  return std::filesystem::exists(first_node_note(directory), error);
}

std::optional<std::string> remove_first_node_note(const std::string& directory) {
  return remove(directory, kFirstNode);
}

std::optional<std::string> write_restore_note(const std::string& directory, const ClusterId& cluster) {
  return replace_file(directory, kRestoring, cluster.hex());
}

bool has_restore_note(const std::string& directory) {
  std::error_code error;
  return std::filesystem::exists(directory + "/" + kRestoring, error);
}

bool was_restoring(const std::string& directory, const ClusterId& cluster) {
  const std::variant<std::optional<std::string>, std::string> read =
      read_if_there(directory + "/" + kRestoring, kFoundingNoteBytesMax);
  const auto* text = std::get_if<std::optional<std::string>>(&read);
  return text != nullptr && *text == cluster.hex();
}

std::optional<std::string> remove_restore_note(const std::string& directory) {
  return remove(directory, kRestoring);
}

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
