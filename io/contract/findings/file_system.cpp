#include "io/contract/findings/file_system.h"

#include <algorithm>
#include <array>

namespace patronus::findings {
namespace {

enum class Kind : uint8_t { kSupported, kCopiesOnWrite, kRemote, kVolatile };

struct FileSystem {
  uint32_t type;
  std::string_view name;
  Kind kind;
};

constexpr std::array<FileSystem, 13> kFileSystems{{{0xEF53, "ext4", Kind::kSupported},
                                                   {0x58465342, "xfs", Kind::kSupported},
                                                   {0x01021994, "tmpfs", Kind::kVolatile},
                                                   {0x858458F6, "ramfs", Kind::kVolatile},
                                                   {0x794C7630, "overlay", Kind::kSupported},
                                                   {0x9123683E, "btrfs", Kind::kCopiesOnWrite},
                                                   {0x2FC12FC1, "zfs", Kind::kCopiesOnWrite},
                                                   {0xCA451A4E, "bcachefs", Kind::kCopiesOnWrite},
                                                   {0x6969, "nfs", Kind::kRemote},
                                                   {0x517B, "smb", Kind::kRemote},
                                                   {0xFF534D42, "smb", Kind::kRemote},
                                                   {0xFE534D42, "smb", Kind::kRemote},
                                                   {0x00C36400, "ceph", Kind::kRemote}}};

}  // namespace

std::string_view file_system_name(int64_t type) {
  const auto at = std::ranges::find(kFileSystems, static_cast<uint32_t>(type), &FileSystem::type);
  return at == kFileSystems.end() ? "other" : at->name;
}

std::optional<FileSystemRisk> risk_of_file_system(std::string_view name) {
  const auto at = std::ranges::find(kFileSystems, name, &FileSystem::name);
  if (at == kFileSystems.end() || at->kind == Kind::kSupported) return std::nullopt;
  const std::string prefix = "is on " + std::string(name);
  if (at->kind != Kind::kCopiesOnWrite) {
    return FileSystemRisk{prefix + ", which is not supported: " +
                              (at->kind == Kind::kRemote ? "file locking and memory mapping are unreliable"
                                                         : "a reboot deletes the data"),
                          "move the directory to a local disk or block device formatted with ext4 or XFS. To "
                          "accept the risk, set PATRONUS_ALLOW_UNSAFE_STORAGE=on",
                          true};
  }
  // A write to a mapped page needs a new block, and the process gets SIGBUS if there is none.
  return FileSystemRisk{
      prefix + ": if the disk fills up, the node may crash and fail to start until space is freed",
      "keep enough free space on the disk, or move the directory to ext4 or XFS"};
}

}  // namespace patronus::findings
