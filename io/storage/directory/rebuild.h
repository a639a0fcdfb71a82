// Quarantines a data directory that can't be trusted. Its files are kept; the node starts empty and receives
// its data from the other nodes. Until it has joined, a note in the directory says that it rebuilds. So it
// never counts as an empty node that may bootstrap a cluster.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/base/types.h"

namespace patronus {

struct RebuildNote {
  ClusterId cluster;  // the node's cluster; zero if unknown
};

// Reads the note; empty if there is none. First completes a quarantine that a crash interrupted, so call this
// before you read anything else in the directory. The error is one line for the operator.
Result<std::optional<RebuildNote>> read_rebuild_note(const std::string& directory);

// Writes the note in an empty directory: the node waits for its data from that cluster, and joins no other.
Result<> write_rebuild_note(const std::string& directory, const RebuildNote& note);

// Quarantines all of the node's files and writes the note. After a power failure the next start completes
// this. Fails if there are limits::kQuarantinedMax quarantined copies already. `refill` may write new files;
// they count only if it returns. Returns the directory with the quarantined files, relative to `directory`.
Result<std::string> quarantine(const std::string& directory, const ClusterId& cluster,
                               const std::function<void()>& refill = nullptr);
// Quarantines the checkpoint store only. Use it if the log contains everything.
Result<std::string> quarantine_checkpoints(const std::string& directory);

// Call this once the node has joined its cluster.
Result<> remove_rebuild_note(const std::string& directory);

}  // namespace patronus
