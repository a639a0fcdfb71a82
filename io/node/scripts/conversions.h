// Replies of commands as values of Lua, and the other way round, by the rules of Redis.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "io/node/scripts/lua.h"

namespace patronus::scripts {

// Raises an error if the reply is malformed.
void push_reply(lua_State* lua, std::string_view reply);
// A table with the field `err`. A text of one word gets the code ERR.
void push_error(lua_State* lua, std::string_view text);
// Pops a value and appends it to `out`. Stops the run if that grows beyond `bytes_max`.
void pop_reply(lua_State* lua, std::string& out, int protocol, size_t bytes_max);

}  // namespace patronus::scripts
