// Notes in a data directory that say how its node starts. Those that tell it to bootstrap a cluster alone
// stay until the log shows that it has done so.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/types.h"

namespace patronus {

// The last known addresses of other nodes (io/programs/uv/net/address_book.h). They don't count as data.
inline constexpr std::string_view kAddressFile = "addresses";
// The outage that this node has reported (io/services/notifications/outage_watch.h). It isn't data either.
inline constexpr std::string_view kOutageFile = "outage";

// Tells the node to continue from the data in the directory as a new cluster with the id `cluster`. The note
// is durable on return.
Result<> write_founding_note(const std::string& directory, const ClusterId& cluster);
// Empty if there is no note. The error is one line for the operator.
Result<std::optional<ClusterId>> read_founding_note(const std::string& directory);
Result<> remove_founding_note(const std::string& directory);

// Tells an empty node to bootstrap a cluster as its first node; others join it later. With
// PATRONUS_FOUNDING_NODES=0 a node without this note waits until it is admitted. So a node with a wiped disk
// never bootstraps a second cluster.
Result<> write_first_node_note(const std::string& directory);
[[nodiscard]] std::string first_node_note(const std::string& directory);
[[nodiscard]] bool has_first_node_note(const std::string& directory);
Result<> remove_first_node_note(const std::string& directory);

// Stays while a backup is being restored into the directory, as a cluster with the id `cluster`. If it is
// still there, the restore was interrupted, and everything else in the directory is incomplete.
Result<> write_restore_note(const std::string& directory, const ClusterId& cluster);
[[nodiscard]] bool has_restore_note(const std::string& directory);
// Whether the interrupted restore was to make this cluster.
[[nodiscard]] bool was_restoring(const std::string& directory, const ClusterId& cluster);
Result<> remove_restore_note(const std::string& directory);

// The name of a file in the directory that belongs to a node's data; empty if there is none, or no directory.
// The lock, lost+found, and the notes of the first node and of a restore don't count.
[[nodiscard]] std::string data_in(const std::string& directory);

}  // namespace patronus
