// Exit codes of patronusd besides 0. Those of patronusctl are in io/programs/patronusctl/base/exit_codes.h.
#pragma once

namespace patronus {

inline constexpr int kExitError = 1;
// A flag or setting is invalid, or the node is a copy of a running node. A restart would not help.
inline constexpr int kExitUsage = 2;

}  // namespace patronus
