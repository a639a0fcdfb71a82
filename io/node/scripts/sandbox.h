// The restricted, read-only global environment in which scripts run.
#pragma once

#include <string_view>

#include "io/node/scripts/lua.h"

namespace patronus::scripts {

// Fills the interpreter's global table, and pushes a read-only proxy through which scripts access it.
void open_sandbox(lua_State* lua);
// Compiles the text and pushes the function. On failure it pushes the error and returns false. Bytecode is
// refused, since Lua doesn't verify it.
[[nodiscard]] bool load_source(lua_State* lua, std::string_view text, const char* name);

}  // namespace patronus::scripts
