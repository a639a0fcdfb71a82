// Exit codes of patronusd besides 0. Those of patronusctl are in io/programs/patronusctl/base/exit_codes.h.
#pragma once

namespace patronus {

inline constexpr int kExitError = 1;
// A wrong flag or setting, or a copy of a running node: a supervisor need not start it again.
inline constexpr int kExitUsage = 2;

}  // namespace patronus
