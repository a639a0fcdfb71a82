#include "io/node/scripts/conversions.h"

#include <algorithm>
#include <cstdint>
#include <limits>

#include "core/state/redis/reply_writer.h"
#include "core/state/redis/text.h"
#include "io/node/scripts/limits.h"
#include "io/node/scripts/transcript.h"
#include "io/protocols/resp/tokens.h"

namespace patronus::scripts {
namespace {

constexpr int kSlotsPerLevel = 5;    // of Lua's stack
constexpr size_t kFormatLength = 3;  // of a verbatim string

// Replaces the value on top with a table that has it in this field.
void wrap_in(lua_State* lua, const char* field) {
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, field);
}

std::string_view before_zero(std::string_view text) { return text.substr(0, text.find('\0')); }

std::string in_one_line(std::string_view text) {
  std::string line(text);
  std::ranges::replace_if(line, [](char c) { return c == '\r' || c == '\n'; }, ' ');
  return line;
}

class ReplyToLua {
 public:
  ReplyToLua(lua_State* lua, std::string_view reply) : lua_(lua), rest_(reply) {}

  void push(int depth) {
    expect(depth < limits::kLuaDepthMax && lua_checkstack(lua_, kSlotsPerLevel) != 0);
    const auto [type, text, number] = resp::take_token(rest_);
    switch (type) {
      case resp::Token::kAbsent:
        return lua_pushboolean(lua_, 0);
      case ':':
        return lua_pushnumber(lua_, static_cast<double>(number));
      case '$':
        return push_text(lua_, text);
      case '+':
        push_text(lua_, text);
        return wrap_in(lua_, "ok");
      case '-':
        return push_error(lua_, text);
      case '_':
        return lua_pushnil(lua_);
      case '#':
        return lua_pushboolean(lua_, text == "t" ? 1 : 0);
      case ',':
        lua_pushnumber(lua_, redis::real_number(text).value_or(std::numeric_limits<double>::quiet_NaN()));
        return wrap_in(lua_, "double");
      case '(':
        push_text(lua_, text);
        return wrap_in(lua_, "big_number");
      case '=':
        return push_verbatim(text);
      case '*':
        return push_array(static_cast<int>(count(number)), depth);
      default:
        expect(type == '%' || type == '~');
        return push_table(count(number), type == '%', depth);
    }
  }

 private:
  void expect(bool holds) {
    if (!holds) raise_text(lua_, "the reply of a command is malformed");
  }
  size_t count(int64_t number) {
    const auto value = static_cast<size_t>(number);
    expect(value <= rest_.size());
    return value;
  }
  void push_verbatim(std::string_view text) {
    expect(text.size() > kFormatLength);
    push_text(lua_, text.substr(kFormatLength + 1));
    wrap_in(lua_, "string");
    push_text(lua_, text.substr(0, kFormatLength));
    lua_setfield(lua_, -2, "format");
    wrap_in(lua_, "verbatim_string");
  }
  void push_array(int size, int depth) {
    lua_createtable(lua_, size, 0);
    for (int i = 1; i <= size; ++i) {
      push(depth + 1);
      lua_rawseti(lua_, -2, i);
    }
  }
  void push_table(size_t size, bool is_map, int depth) {
    lua_newtable(lua_);
    for (size_t i = 0; i < size; ++i) {
      push(depth + 1);
      is_map ? push(depth + 1) : lua_pushboolean(lua_, 1);
      lua_rawset(lua_, -3);
    }
    wrap_in(lua_, is_map ? "map" : "set");
  }

  lua_State* lua_;
  std::string_view rest_;
};

// Converts a Lua value to a RESP reply. No script code runs meanwhile, so a table can't change between
// counting and writing it.
class LuaToReply {
 public:
  LuaToReply(lua_State* lua, std::string& out, int protocol, size_t bytes_max)
      : lua_(lua), bytes_(out), out_(out, protocol), bytes_max_(bytes_max) {}

  void pop(int depth) {
    const int below = lua_gettop(lua_) - 1;
    if (depth >= limits::kLuaDepthMax || lua_checkstack(lua_, kSlotsPerLevel) == 0) {
      out_.error("ERR reached lua stack limit");
    } else {
      write(depth);
    }
    lua_settop(lua_, below);
    if (bytes_.size() > bytes_max_) stop_run(lua_, kTooLarge);
  }

 private:
  void write(int depth) {
    switch (lua_type(lua_, -1)) {
      case LUA_TSTRING:
        return out_.text(text_at(lua_, -1));
      case LUA_TNUMBER:
        return out_.number(whole_number(lua_tonumber(lua_, -1)));
      case LUA_TBOOLEAN:
        if (lua_toboolean(lua_, -1) == 0 && running(lua_).protocol == 2) return out_.null();
        return running(lua_).protocol == 2 ? out_.number(1) : out_.boolean(lua_toboolean(lua_, -1) != 0);
      case LUA_TTABLE:
        return write_table(depth);
      default:
        return out_.null();
    }
  }
  // If the table on top has a field of this type, pushes the field and returns true.
  bool has(const char* field, int type) {
    if (push_field(lua_, field) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }
  void write_table(int depth) {
    if (has("err", LUA_TSTRING)) {
      const std::string_view text = before_zero(text_at(lua_, -1));
      return out_.error(text.substr(0, text.find_last_not_of("\r\n") + 1));
    }
    if (has("ok", LUA_TSTRING)) return out_.simple(in_one_line(before_zero(text_at(lua_, -1))));
    if (has("double", LUA_TNUMBER)) return out_.real(lua_tonumber(lua_, -1));
    if (has("big_number", LUA_TSTRING)) {
      const std::string digits = in_one_line(text_at(lua_, -1));
      return out_.protocol() == 2 ? out_.text(digits) : out_.raw('(' + digits + "\r\n");
    }
    if (write_verbatim()) return;
    if (has("map", LUA_TTABLE)) return write_pairs(true, depth);
    if (has("set", LUA_TTABLE)) return write_pairs(false, depth);
    int size = 0;
    for (bool goes_on = true; goes_on; lua_pop(lua_, 1)) {
      lua_rawgeti(lua_, -1, size + 1);
      goes_on = !lua_isnil(lua_, -1);
      if (goes_on) ++size;
    }
    out_.array(static_cast<size_t>(size));
    for (int i = 1; i <= size; ++i) {
      lua_rawgeti(lua_, -1, i);
      pop(depth + 1);
    }
  }
  bool write_verbatim() {
    const int table = lua_gettop(lua_);
    if (has("verbatim_string", LUA_TTABLE) && has("format", LUA_TSTRING)) {
      std::string format(before_zero(text_at(lua_, -1)).substr(0, kFormatLength));
      format.resize(kFormatLength, ' ');
      lua_pop(lua_, 1);
      if (has("string", LUA_TSTRING)) {
        const size_t start = bytes_.size();
        if (out_.protocol() == 2) {
          out_.text(text_at(lua_, -1));
        } else {
          out_.text(format.append(":").append(text_at(lua_, -1)));
          bytes_[start] = '=';
        }
        return true;
      }
    }
    lua_settop(lua_, table);
    return false;
  }
  void write_pairs(bool is_map, int depth) {
    size_t size = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) ++size;
    is_map ? out_.map(size) : out_.set(size);
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0;) {
      lua_pushvalue(lua_, -2);
      pop(depth + 1);
      is_map ? pop(depth + 1) : lua_pop(lua_, 1);
    }
  }

  lua_State* lua_;
  std::string& bytes_;
  redis::ReplyWriter out_;
  size_t bytes_max_;
};

}  // namespace

void push_reply(lua_State* lua, std::string_view reply) { ReplyToLua(lua, reply).push(0); }

void push_error(lua_State* lua, std::string_view text) {
  text = text.substr(0, text.find_last_not_of("\r\n") + 1);
  push_text(lua, !text.contains(' ') ? "ERR " + std::string(text) : text);
  wrap_in(lua, "err");
}

void pop_reply(lua_State* lua, std::string& out, int protocol, size_t bytes_max) {
  LuaToReply(lua, out, protocol, bytes_max).pop(0);
}

}  // namespace patronus::scripts
