// A file in the data directory that names an entry that is committed. With it, a restarted node can still
// prove that a leader lacks committed entries. The file is never synced, and may be old, damaged or missing:
// the node then knows only what its checkpoint says.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/types.h"
#include "core/raft/entry.h"

namespace patronus {

inline constexpr std::string_view kCommitNoteName = "commit";

Result<> write_commit_note(const std::string& directory, Incarnation incarnation, const EntryId& entry);
// Index 0 if there is no valid note of this incarnation.
[[nodiscard]] EntryId read_commit_note(const std::string& directory, Incarnation incarnation);

}  // namespace patronus
