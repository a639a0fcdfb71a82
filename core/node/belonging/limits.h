// Limits and intervals for admitting nodes and recognising their disks.
#pragma once

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr Duration kAdmitPatience = 1s;         // timeout for connecting to a joining node
inline constexpr Duration kJoiningNodesCheck = 250ms;  // between checks of the joining nodes
inline constexpr Duration kNotMemberInterval = 1s;     // between messages that tell a node that it is unknown
inline constexpr size_t kDiskEpochsMax = 128;          // data directories whose epochs are remembered
inline constexpr Duration kDiskRolledBackInterval = 1s;  // between messages that tell a node of its rollback
inline constexpr Duration kContradictionInterval = 1s;   // between log reports while logs contradict
inline constexpr Duration kOtherAddressPatience = 20s;   // until a node with another address counts as moved
// A node that has lost its files waits this long, plus a contact timeout, to learn whether other nodes have
// lost theirs too.
inline constexpr Duration kLostFilesPatience = 2s;
inline constexpr Duration kLostFilesCheck = 250ms;  // interval of its checks after that wait

}  // namespace patronus::limits
