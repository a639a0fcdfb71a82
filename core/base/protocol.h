// The version of the messages between nodes and of the log's content. Nodes tell each other the highest
// version that they speak, so they can be upgraded one after the other. Each operation of the log names the
// version that introduced it (core/state/operation_table.h). It is written only once every member speaks that
// version (NodeContext::cluster_protocol).
#pragma once

#include <cstdint>

namespace patronus::protocol {

using Version = uint16_t;

inline constexpr Version kOldest = 1;  // that this program understands
inline constexpr Version kNewest = 1;  // that this program speaks
// Only tests speak this version, to upgrade a cluster. It has one operation, UpgradeTestOp.
inline constexpr Version kNext = kNewest + 1;
static_assert(kNext <= UINT8_MAX, "a command in the log has one byte for it");

}  // namespace patronus::protocol
