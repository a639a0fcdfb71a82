// The global variables of scripts: what they have, and that they can't change them.
#pragma once

#include <string_view>

#include "io/node/scripts/lua.h"

namespace patronus::scripts {

// Fills the interpreter's global table, and pushes an empty one through which scripts read it. `version` is
// the cluster's.
void open_sandbox(lua_State* lua);
// Pushes a function, or an error and returns false. Bytecode is refused, since Lua doesn't check it.
[[nodiscard]] bool load_source(lua_State* lua, std::string_view text, const char* name);

}  // namespace patronus::scripts
