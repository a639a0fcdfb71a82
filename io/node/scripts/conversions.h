// Converts between RESP replies and Lua values, by the rules of Redis.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "io/node/scripts/lua.h"

namespace patronus::scripts {

// Pushes the Lua value of a RESP reply. Raises a Lua error if the reply is malformed.
void push_reply(lua_State* lua, std::string_view reply);
// Pushes a table with the text in its field `err`. A text of one word gets the prefix ERR.
void push_error(lua_State* lua, std::string_view text);
// Pops a value and appends it to `out` as RESP. Aborts the script if `out` grows beyond `bytes_max`.
void pop_reply(lua_State* lua, std::string& out, int protocol, size_t bytes_max);

}  // namespace patronus::scripts
