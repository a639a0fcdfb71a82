// Tells whether a script reads the result of a call. Lua's API names only the line of a call, so this finds
// the lines on which every call discards its results, in the script's bytecode.
#pragma once

#include <cstdint>
#include <vector>

struct lua_State;

namespace patronus::scripts {

class UnreadCalls {
 public:
  UnreadCalls() = default;
  // Analyses the compiled script on top of the stack. It finds no lines unless the bytecode is that of
  // Lua 5.1 on a 64-bit little-endian machine.
  explicit UnreadCalls(lua_State* lua);

  // True if the script itself has called the C function that is running, and discards its results.
  [[nodiscard]] bool has_present_call(lua_State* lua) const;

 private:
  std::vector<uint32_t> lines_;  // in ascending order
};

}  // namespace patronus::scripts
