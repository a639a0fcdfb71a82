#include "io/node/scripts/unread_calls.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "io/node/scripts/lua.h"

namespace patronus::scripts {
namespace {

using namespace std::string_view_literals;

// The format is that of Lua 5.1's luaU_dump() and its list of opcodes.
constexpr std::string_view kBytecodeHeader = "\033Lua\x51\x00\x01\x04\x08\x04\x08\x00"sv;
constexpr uint32_t kCallOpcode = 28;
constexpr uint32_t kTailCallOpcode = 29;
constexpr uint32_t kIteratorOpcode = 33;
constexpr uint32_t kNoResults = 1;  // a call's operand C

// Maps a line number to whether all calls on that line discard their results.
using CallLines = std::map<uint32_t, bool>;

void skip_string(Reader& in) { (void)in.raw(in.u64()); }

// Lua's parser limits how deeply functions are nested.
void read_function(Reader& in, CallLines& lines) {
  skip_string(in);
  (void)in.raw(12);  // its first and last line, and four small counts
  Reader code(in.raw(size_t{4} * in.u32()));
  for (uint32_t constants = in.u32(); constants > 0 && in.ok(); --constants) {
    const uint8_t type = in.u8();
    if (type == LUA_TBOOLEAN) (void)in.u8();
    if (type == LUA_TNUMBER) (void)in.u64();
    if (type == LUA_TSTRING) skip_string(in);
  }
  for (uint32_t functions = in.u32(); functions > 0 && in.ok(); --functions) read_function(in, lines);
  for (uint32_t instructions = in.u32(); instructions > 0 && in.ok(); --instructions) {
    const uint32_t line = in.u32();
    const uint32_t instruction = code.u32();
    const uint32_t opcode = instruction & 0x3FU;
    if (opcode != kCallOpcode && opcode != kTailCallOpcode && opcode != kIteratorOpcode) continue;
    bool& discards = lines.try_emplace(line, true).first->second;
    discards = discards && opcode == kCallOpcode && (instruction >> 14U & 0x1FFU) == kNoResults;
  }
  for (uint32_t locals = in.u32(); locals > 0 && in.ok(); --locals) {
    skip_string(in);
    (void)in.raw(8);  // the variable's scope
  }
  for (uint32_t upvalues = in.u32(); upvalues > 0 && in.ok(); --upvalues) skip_string(in);
}

int append_bytecode(lua_State* /*lua*/, const void* piece, size_t size, void* bytecode) {
  if (size > 0) static_cast<std::string*>(bytecode)->append(static_cast<const char*>(piece), size);
  return 0;
}

}  // namespace

UnreadCalls::UnreadCalls(lua_State* lua) {
  std::string bytecode;
  if (lua_dump(lua, append_bytecode, &bytecode) != 0) return;
  Reader in(bytecode);
  if (in.raw(kBytecodeHeader.size()) != kBytecodeHeader) return;
  CallLines lines;
  read_function(in, lines);
  for (const auto& [line, discards] : lines) {
    if (discards && in.ok()) lines_.push_back(line);
  }
}

// Code from loadstring() has lines of its own, and a C function such as pcall() has none.
bool UnreadCalls::has_present_call(lua_State* lua) const {
  lua_Debug caller{};
  return !lines_.empty() && lua_getstack(lua, 1, &caller) != 0 && lua_getinfo(lua, "Sl", &caller) != 0 &&
         std::ranges::binary_search(lines_, static_cast<uint32_t>(caller.currentline)) &&
         std::string_view(caller.source) == kScriptSource;
}

}  // namespace patronus::scripts
