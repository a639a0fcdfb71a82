// Exit codes of patronusd besides 0. Those of patronusctl are in io/patronusctl/exit_codes.h.
#pragma once

namespace patronus {

inline constexpr int kExitError = 1;
inline constexpr int kExitUsage = 2;  // a wrong flag or setting: a supervisor need not start it again

}  // namespace patronus
