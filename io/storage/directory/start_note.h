// A file in the data directory with the times of a node's starts since its last planned stop. From it, a node
// knows that it keeps crashing. The node runs without the file too.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace patronus {

// All releases take files whose names begin with kOutageFile for notes that a node can do without.
inline constexpr std::string_view kStartNoteName = "outage-starts";

// In Unix ms, oldest first. Empty if the file is missing or unreadable.
[[nodiscard]] std::vector<int64_t> read_start_note(const std::string& directory);
// Keeps only the latest hundred starts. The note is durable on return, since a power failure is a crash too.
Result<> write_start_note(const std::string& directory, std::span<const int64_t> starts_ms);
// Call this at a planned stop.
Result<> remove_start_note(const std::string& directory);

}  // namespace patronus
