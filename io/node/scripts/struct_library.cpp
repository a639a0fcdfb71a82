// The table `struct` of scripts: numbers and strings as the bytes of a C structure. Sizes and byte order are
// those of x86-64 on every node, unless the format names others.
#include <algorithm>
#include <bit>
#include <climits>
#include <cstdint>
#include <optional>
#include <string>

#include "io/node/scripts/lua.h"

namespace patronus::scripts {
namespace {

constexpr size_t kIntegerBytesMax = 32;

struct StructField {
  char kind = 0;  // 'i' signed, 'I' unsigned, or the format's own f, d, x, c or s
  size_t size = 0;
  size_t padding = 0;  // in front of it
};

// Reads the format, which is the first argument.
class StructFormat {
 public:
  explicit StructFormat(lua_State* lua) : lua_(lua), rest_(luaL_checkstring(lua, 1)) {}

  // The next field, padded for a position of `offset` bytes; nullopt at the end of the format.
  std::optional<StructField> next(size_t offset) {
    while (!rest_.empty()) {
      const char option = rest_.front();
      rest_.remove_prefix(1);
      std::optional<StructField> field = field_of(option);
      if (!field) continue;
      const size_t unit = field->kind == 'c' ? 0 : std::min(field->size, alignment_);
      if (unit > 0) field->padding = (unit - (offset & (unit - 1))) & (unit - 1);
      return field;
    }
    return std::nullopt;
  }
  // The position of a byte within a number of `size` bytes. Byte 0 is the least significant.
  [[nodiscard]] size_t byte_position(size_t byte, size_t size) const {
    return is_big_endian_ ? size - 1 - byte : byte;
  }

 private:
  std::optional<StructField> field_of(char option) {
    const char integer = option >= 'a' ? 'i' : 'I';
    switch (option) {
      case 'b':
      case 'B':
        return StructField{integer, 1};
      case 'h':
      case 'H':
        return StructField{integer, 2};
      case 'l':
      case 'L':
      case 'T':
        return StructField{integer, 8};
      case 'i':
      case 'I': {
        const size_t size = number(4);
        if (size > kIntegerBytesMax)
          raise_text(lua_, "integral size " + std::to_string(size) + " is larger than limit of 32");
        return StructField{integer, size};
      }
      case 'f':
        return StructField{option, 4};
      case 'd':
        return StructField{option, 8};
      case 'x':
        return StructField{option, 1};
      case 'c':
        return StructField{option, number(1)};
      case 's':
        return StructField{option, 0};
      default:
        take_setting(option);
        return std::nullopt;
    }
  }
  void take_setting(char option) {
    if (option == '<' || option == '>') {
      is_big_endian_ = option == '>';
    } else if (option == '!') {
      alignment_ = number(8);
      if (!std::has_single_bit(alignment_))
        raise_text(lua_, "alignment " + std::to_string(alignment_) + " is not a power of 2");
    } else if (option != ' ') {
      luaL_argerror(lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", option));
    }
  }
  size_t number(size_t otherwise) {
    std::optional<size_t> value;
    for (; !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; rest_.remove_prefix(1)) {
      value = value.value_or(0) * 10 + static_cast<size_t>(rest_.front() - '0');
      if (*value > INT_MAX) raise_text(lua_, "integral size overflow");
    }
    return value.value_or(otherwise);
  }

  lua_State* lua_;
  std::string_view rest_;
  bool is_big_endian_ = false;
  size_t alignment_ = 1;
};

uint64_t bits_of(double number, char kind) {
  if (kind == 'd') return std::bit_cast<uint64_t>(number);
  if (kind == 'f') return std::bit_cast<uint32_t>(static_cast<float>(number));
  return number >= 0 && number < 0x1p64 ? static_cast<uint64_t>(number)
                                        : static_cast<uint64_t>(whole_number(number));
}

double number_of(uint64_t bits, const StructField& field) {
  if (field.kind == 'd') return std::bit_cast<double>(bits);
  if (field.kind == 'f') return std::bit_cast<float>(static_cast<uint32_t>(bits));
  if (field.kind == 'I' || field.size == 0) return static_cast<double>(bits);
  const size_t unused = 64 - 8 * std::min<size_t>(field.size, 8);
  return static_cast<double>(static_cast<int64_t>(bits << unused) >> unused);
}

int pack_struct(lua_State* lua) {
  StructFormat format(lua);
  std::string out;
  int argument = 1;
  while (const std::optional<StructField> field = format.next(out.size())) {
    out.append(field->padding, '\0');
    if (field->kind == 'x') {
      out += '\0';
    } else if (field->kind == 'c' || field->kind == 's') {
      const std::string_view text = text_argument(lua, ++argument);
      luaL_argcheck(lua, text.size() >= field->size, argument, "string too short");
      out += field->size == 0 ? text : text.substr(0, field->size);
      if (field->kind == 's') out += '\0';
    } else {
      uint64_t bits = bits_of(luaL_checknumber(lua, ++argument), field->kind);
      const size_t start = out.size();
      out.resize(start + field->size);
      for (size_t i = 0; i < field->size; ++i, bits >>= 8)
        out[start + format.byte_position(i, field->size)] = static_cast<char>(bits);
    }
    check_memory_limit(lua, out.size());
  }
  push_text(lua, out);
  return 1;
}

// `c0` takes its size from the value before, which isn't returned.
size_t pop_size(lua_State* lua, int arguments) {
  if (lua_gettop(lua) == arguments || lua_isnumber(lua, -1) == 0)
    raise_text(lua, "format 'c0' needs a previous size");
  const auto size = static_cast<size_t>(whole_number(lua_tonumber(lua, -1)));
  lua_pop(lua, 1);
  return size;
}

int unpack_struct(lua_State* lua) {
  StructFormat format(lua);
  const std::string_view data = text_argument(lua, 2);
  const lua_Integer first = luaL_optinteger(lua, 3, 1);
  luaL_argcheck(lua, first > 0, 3, "offset must be 1 or greater");
  const int arguments = lua_gettop(lua);
  size_t at = static_cast<size_t>(first) - 1;
  while (std::optional<StructField> field = format.next(at)) {
    at += field->padding;
    if (field->kind == 'c' && field->size == 0) field->size = pop_size(lua, arguments);
    luaL_argcheck(lua, at <= data.size() && field->size <= data.size() - at, 2, "data string too short");
    luaL_checkstack(lua, 2, "too many results");
    if (field->kind == 's') {
      const size_t end = data.find('\0', at);
      if (end == std::string_view::npos) raise_text(lua, "unfinished string in data");
      push_text(lua, data.substr(at, end - at));
      at = end + 1;
    } else if (field->kind == 'c') {
      push_text(lua, data.substr(at, field->size));
    } else if (field->kind != 'x') {
      uint64_t bits = 0;
      for (size_t i = field->size; i-- > 0;)
        bits = bits << 8 | static_cast<uint8_t>(data[at + format.byte_position(i, field->size)]);
      lua_pushnumber(lua, number_of(bits, *field));
    }
    at += field->size;
  }
  lua_pushnumber(lua, static_cast<double>(at + 1));
  return lua_gettop(lua) - arguments;
}

int measure_struct(lua_State* lua) {
  StructFormat format(lua);
  size_t size = 0;
  while (const std::optional<StructField> field = format.next(size)) {
    luaL_argcheck(lua, field->kind != 's', 1, "option 's' has no fixed size");
    luaL_argcheck(lua, field->kind != 'c' || field->size > 0, 1, "option 'c0' has no fixed size");
    size += field->padding + field->size;
  }
  lua_pushnumber(lua, static_cast<double>(size));
  return 1;
}

}  // namespace

void open_struct(lua_State* lua) {
  static constexpr luaL_Reg kFunctions[] = {
      {"pack", pack_struct}, {"unpack", unpack_struct}, {"size", measure_struct}, {nullptr, nullptr}};
  luaL_register(lua, "struct", kFunctions);
  lua_pop(lua, 1);
}

}  // namespace patronus::scripts
