// The table `cmsgpack` of scripts: MessagePack without its binary and extension types, as in Redis.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "io/node/scripts/limits.h"
#include "io/node/scripts/lua.h"

namespace patronus::scripts {
namespace {

constexpr int kPackedDepthMax = 16;  // deeper tables become nil

// MessagePack's format bytes. Formats of one family are consecutive, and each has twice the width of the
// previous format.
constexpr uint8_t kShortMap = 0x80;
constexpr uint8_t kShortArray = 0x90;
constexpr uint8_t kShortString = 0xa0;
constexpr uint8_t kNil = 0xc0;
constexpr uint8_t kFalse = 0xc2;
constexpr uint8_t kTrue = 0xc3;
constexpr uint8_t kFloat = 0xca;
constexpr uint8_t kDouble = 0xcb;
constexpr uint8_t kUnsigned8 = 0xcc;
constexpr uint8_t kSigned8 = 0xd0;
constexpr uint8_t kString8 = 0xd9;
constexpr uint8_t kArray16 = 0xdc;
constexpr uint8_t kMap16 = 0xde;
constexpr uint8_t kShortNegative = 0xe0;

class MessagePacker {
 public:
  explicit MessagePacker(lua_State* lua) : lua_(lua) {}

  void pop(int depth) {
    luaL_checkstack(lua_, 4, "in cmsgpack.pack");
    const int type = lua_type(lua_, -1);
    if (type == LUA_TSTRING) {
      const std::string_view text = text_at(lua_, -1);
      text.size() < 32 ? put(kShortString + text.size())
                       : put_shortest(kString8, 1, text.size(), text.size());
      out_ += text;
    } else if (type == LUA_TBOOLEAN) {
      put(lua_toboolean(lua_, -1) != 0 ? kTrue : kFalse);
    } else if (type == LUA_TNUMBER) {
      put_number(lua_tonumber(lua_, -1));
    } else if (type == LUA_TTABLE && depth < kPackedDepthMax) {
      put_table(depth);
    } else {
      put(kNil);
    }
    lua_pop(lua_, 1);
    check_memory_limit(lua_, out_.size());
  }
  [[nodiscard]] const std::string& bytes() const { return out_; }

 private:
  void put(uint64_t value, int bytes = 1) {
    while (bytes-- > 0) out_ += static_cast<char>(value >> (8 * bytes));
  }
  // Writes `value` in the smallest format that can hold `magnitude`. The family begins with the format
  // `first`, which is `bytes` wide.
  void put_shortest(uint8_t first, int bytes, uint64_t magnitude, uint64_t value) {
    for (; bytes < 8 && magnitude >> (8 * bytes) != 0; bytes *= 2) ++first;
    put(first);
    put(value, bytes);
  }
  void put_number(double number) {
    const int64_t whole = whole_number(number);
    const auto bits = static_cast<uint64_t>(whole);
    if (static_cast<double>(whole) == number) {
      if (whole >= -32 && whole < 128) return put(bits);
      return whole > 0 ? put_shortest(kUnsigned8, 1, bits, bits)
                       : put_shortest(kSigned8, 1, ~bits << 1, bits);
    }
    const bool is_in_range = std::isinf(number) || std::abs(number) <= std::numeric_limits<float>::max();
    if (is_in_range && static_cast<double>(static_cast<float>(number)) == number) {
      put(kFloat);
      put(std::bit_cast<uint32_t>(static_cast<float>(number)), 4);
    } else {
      put(kDouble);
      put(std::bit_cast<uint64_t>(number), 8);
    }
  }
  void put_table(int depth) {
    uint64_t size = 0;
    double highest = 0;
    bool is_array = true;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
      const double key = lua_type(lua_, -2) == LUA_TNUMBER ? lua_tonumber(lua_, -2) : 0;
      is_array = is_array && key >= 1 && key == std::floor(key);
      highest = std::max(highest, key);
      ++size;
    }
    is_array = is_array && highest == static_cast<double>(size);
    size < 16 ? put((is_array ? kShortArray : kShortMap) + size)
              : put_shortest(is_array ? kArray16 : kMap16, 2, size, size);
    if (is_array) {
      for (int i = 1; std::cmp_less_equal(i, size); ++i) {
        lua_rawgeti(lua_, -1, i);
        pop(depth + 1);
      }
      return;
    }
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; pop(depth + 1)) {
      lua_pushvalue(lua_, -2);
      pop(depth + 1);
    }
  }

  lua_State* lua_;
  std::string out_;
};

class MessageUnpacker {
 public:
  MessageUnpacker(lua_State* lua, std::string_view bytes) : lua_(lua), rest_(bytes) {}

  void push(int depth) {
    if (depth >= limits::kLuaDepthMax) raise_text(lua_, "Too deeply nested data in input.");
    luaL_checkstack(lua_, 3, "too many return values at once; use unpack_one or unpack_limit instead.");
    const auto first = static_cast<uint8_t>(number(1));
    const auto is_among = [first](uint8_t family, int members) {
      return first >= family && first < family + members;
    };
    if (first < kShortMap || first >= kShortNegative) return lua_pushnumber(lua_, static_cast<int8_t>(first));
    if (first < kShortArray) return push_map(first % 16U, depth);
    if (first < kShortString) return push_array(first % 16U, depth);
    if (first < kNil) return push_text(lua_, take(first % 32U));
    if (first == kNil) return lua_pushnil(lua_);
    if (is_among(kFalse, 2)) return lua_pushboolean(lua_, first - kFalse);
    if (first == kFloat) return lua_pushnumber(lua_, std::bit_cast<float>(static_cast<uint32_t>(number(4))));
    if (first == kDouble) return lua_pushnumber(lua_, std::bit_cast<double>(number(8)));
    if (is_among(kUnsigned8, 4))
      return lua_pushnumber(lua_, static_cast<double>(number(1U << (first - kUnsigned8))));
    if (is_among(kSigned8, 4)) return push_signed(1U << (first - kSigned8));
    if (is_among(kString8, 3)) return push_text(lua_, take(number(1U << (first - kString8))));
    if (is_among(kArray16, 2)) return push_array(number(2U << (first - kArray16)), depth);
    if (is_among(kMap16, 2)) return push_map(number(2U << (first - kMap16)), depth);
    raise_text(lua_, "Bad data format in input.");
  }
  [[nodiscard]] size_t left() const { return rest_.size(); }

 private:
  std::string_view take(size_t bytes) {
    if (bytes > rest_.size()) raise_text(lua_, "Missing bytes in input.");
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(bytes);
    return taken;
  }
  uint64_t number(size_t bytes) {
    uint64_t value = 0;
    for (const char byte : take(bytes)) value = value << 8 | static_cast<uint8_t>(byte);
    return value;
  }
  void push_signed(size_t bytes) {
    const size_t unused = 64 - 8 * bytes;
    lua_pushnumber(lua_, static_cast<double>(static_cast<int64_t>(number(bytes) << unused) >> unused));
  }
  void push_array(uint64_t size, int depth) {
    lua_newtable(lua_);
    for (uint64_t i = 1; i <= size; ++i) {
      push(depth + 1);
      lua_rawseti(lua_, -2, static_cast<int>(i));
    }
  }
  void push_map(uint64_t size, int depth) {
    lua_newtable(lua_);
    for (uint64_t i = 0; i < size; ++i) {
      push(depth + 1);
      push(depth + 1);
      lua_rawset(lua_, -3);
    }
  }

  lua_State* lua_;
  std::string_view rest_;
};

int pack_messages(lua_State* lua) {
  const int count = lua_gettop(lua);
  luaL_argcheck(lua, count > 0, 0, "MessagePack pack needs input.");
  MessagePacker packer(lua);
  for (int i = 1; i <= count; ++i) {
    lua_pushvalue(lua, i);
    packer.pop(0);
  }
  push_text(lua, packer.bytes());
  return 1;
}

// If both `limit` and `offset` are 0, returns all values. Otherwise the first result is the next offset, or
// -1 at the end of the input.
int unpack_messages(lua_State* lua, lua_Integer limit, lua_Integer offset) {
  const std::string_view bytes = text_argument(lua, 1);
  if (offset < 0 || limit < 0) {
    raise_text(lua, "Invalid request to unpack with offset of " + std::to_string(offset) + " and limit of " +
                        std::to_string(limit) + ".");
  }
  if (static_cast<size_t>(offset) > bytes.size()) {
    raise_text(lua, "Start offset " + std::to_string(offset) + " greater than input length " +
                        std::to_string(bytes.size()) + ".");
  }
  const bool wants_all = limit == 0 && offset == 0;
  lua_settop(lua, 1);
  MessageUnpacker unpacker(lua, bytes.substr(static_cast<size_t>(offset)));
  for (lua_Integer done = 0; unpacker.left() > 0 && (wants_all || done < limit); ++done) unpacker.push(0);
  if (!wants_all) {
    lua_pushnumber(lua, unpacker.left() == 0 ? -1 : static_cast<double>(bytes.size() - unpacker.left()));
    lua_insert(lua, 2);
  }
  return lua_gettop(lua) - 1;
}

}  // namespace

void open_cmsgpack(lua_State* lua) {
  static constexpr luaL_Reg kFunctions[] = {
      {"pack", pack_messages},
      {"unpack", [](lua_State* l) { return unpack_messages(l, 0, 0); }},
      {"unpack_one", [](lua_State* l) { return unpack_messages(l, 1, luaL_optinteger(l, 2, 0)); }},
      {"unpack_limit",
       [](lua_State* l) { return unpack_messages(l, luaL_checkinteger(l, 2), luaL_optinteger(l, 3, 0)); }},
      {nullptr, nullptr}};
  luaL_register(lua, "cmsgpack", kFunctions);
  lua_pop(lua, 1);
}

}  // namespace patronus::scripts
