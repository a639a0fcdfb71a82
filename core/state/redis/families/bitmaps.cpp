// Commands for the bits of strings. Bit 0 is the highest one of the first byte.
#include <algorithm>
#include <bit>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/number_text.h"
#include "core/base/protocol.h"
#include "core/state/redis/call.h"
#include "core/state/redis/stored_string.h"

namespace patronus::redis {
namespace {

constexpr size_t kWordBytes = sizeof(uint64_t);

// Up to 64 consecutive bits, the most significant first.
struct BitSpan {
  uint64_t offset = 0;
  unsigned width = 1;

  [[nodiscard]] size_t first_byte() const { return offset / 8; }
  [[nodiscard]] size_t end_byte() const { return (offset + width + 7) / 8; }
  [[nodiscard]] std::string bytes_in(const StoredString& bitmap) const {
    return bitmap.read(first_byte(), end_byte() - first_byte());
  }
};

uint64_t read_bits(const StoredString& bitmap, BitSpan span) {
  const std::string bytes = span.bytes_in(bitmap);
  uint64_t bits = 0;
  for (size_t at = span.offset % 8, end = at + span.width; at < end; ++at)
    bits = bits << 1U | ((static_cast<uint8_t>(bytes[at / 8]) >> (7 - at % 8)) & 1);
  return bits;
}

void write_bits(StoredString& bitmap, BitSpan span, uint64_t bits) {
  std::string bytes = span.bytes_in(bitmap);
  for (size_t first = span.offset % 8, at = first + span.width; at > first; bits >>= 1U) {
    --at;
    const unsigned mask = 0x80U >> (at % 8);
    const unsigned others = static_cast<uint8_t>(bytes[at / 8]) & ~mask;
    bytes[at / 8] = static_cast<char>((bits & 1U) != 0 ? others | mask : others);
  }
  bitmap.grow(span.end_byte(), plain_bitmap_max());
  bitmap.write(span.first_byte(), bytes);
}

// With a width, "#3" is the offset of the fourth field of that width.
uint64_t read_bit_offset(std::string_view word, unsigned width = 0) {
  const bool counts_fields = width > 0 && word.starts_with('#');
  const int64_t number = exact_number(word.substr(counts_fields ? 1 : 0)).value_or(-1);
  const uint64_t offset =
      std::min(static_cast<uint64_t>(number), kBitOffsetsMax) * (counts_fields ? width : 1);
  if (offset >= kBitOffsetsMax) fail("ERR bit offset is not an integer or out of range");
  return offset;
}

void setbit(Call& c) {
  const BitSpan span{read_bit_offset(c[2])};
  if (c[3] != "0" && c[3] != "1") fail("ERR bit is not an integer or out of range");
  const uint64_t bit = c[3] == "1" ? 1 : 0;
  StoredString bitmap(c, c[1]);
  const uint64_t old = read_bits(bitmap, span);
  if (old != bit || span.end_byte() > bitmap.size()) {
    write_bits(bitmap, span, bit);
    bitmap.save();
    c.notify('$', "setbit", c[1]);
  }
  c.number(old);
}

void getbit(Call& c) {
  const BitSpan span{read_bit_offset(c[2])};
  c.number(read_bits(StoredString(c, c[1]), span));
}

// Parses the optional BYTE or BIT argument. Returns the number of bits in one position: 8 or 1.
size_t read_position_bits(const Call& c, size_t at) {
  if (at < c.count() && !c.is(at, "byte") && !c.is(at, "bit")) fail(kSyntaxError);
  return c.is(at, "bit") ? 1 : 8;
}

// An end before the bitmap counts as its first position, as in Redis 7.0.
Ranks bits_between(int64_t first, int64_t last, size_t position_bits, const StoredString& bitmap) {
  const size_t positions = bitmap.size() * 8 / position_bits;
  const Ranks range = Ranks::between(first, std::max(last, -static_cast<int64_t>(positions)), positions);
  return {range.first * position_bits, range.end * position_bits};
}

[[gnu::always_inline]] inline size_t add_up_ones(std::string_view bytes) {
  const size_t whole = bytes.size() / kWordBytes * kWordBytes;
  size_t ones = 0;
  for (size_t at = 0; at < whole; at += kWordBytes)
    ones += static_cast<size_t>(std::popcount(load_little_endian<uint64_t>(&bytes[at])));
  for (const char byte : bytes.substr(whole))
    ones += static_cast<size_t>(std::popcount(static_cast<uint8_t>(byte)));
  return ones;
}

#ifdef __x86_64__
// Early x86-64 processors lack the popcnt instruction, so compilers don't use it by default.
[[gnu::target("popcnt")]] size_t add_up_ones_by_instruction(std::string_view bytes) {
  return add_up_ones(bytes);
}
#endif

size_t count_ones(std::string_view bytes) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("popcnt")) return add_up_ones_by_instruction(bytes);
#endif
  return add_up_ones(bytes);
}

// The number of leading bytes in which no bit has the value `bit`.
size_t bytes_without(uint64_t bit, std::string_view bytes) {
  size_t at = 0;
  while (at + kWordBytes <= bytes.size() && load_little_endian<uint64_t>(&bytes[at]) == bit - 1)
    at += kWordBytes;
  return std::min(bytes.find_first_not_of(static_cast<char>(bit - 1), at), bytes.size());
}

void bitcount(Call& c) {
  // Redis 7.0 validates the arguments only if the key exists.
  if (c.is_redis_74() && c.count() > 2) {
    if (c.count() == 3 || c.count() > 5) fail(kSyntaxError);
    (void)c.integer(2);
    (void)c.integer(3);
    (void)read_position_bits(c, 4);
  }
  const StoredString bitmap(c, c[1]);
  if (!bitmap.exists()) return c.number(0);
  if (c.count() == 3 || c.count() > 5) fail(kSyntaxError);
  const int64_t first = c.count() > 2 ? c.integer(2) : 0;
  const int64_t last = c.count() > 2 ? c.integer(3) : -1;
  if (first < 0 && last < first) return c.number(0);
  const Ranks bits = bits_between(first, last, read_position_bits(c, 4), bitmap);
  // Count whole bytes, then add the range's bits in the last partial byte, and subtract the bits before the
  // range in the first byte.
  const auto ones_in_byte_before = [&](size_t bit) {
    return static_cast<size_t>(
        std::popcount(read_bits(bitmap, {bit - bit % 8, static_cast<unsigned>(bit % 8)})));
  };
  size_t ones = ones_in_byte_before(bits.end);
  const size_t end = bits.end / 8;
  for (StoredRun run = bitmap.next_run(bits.first / 8); run.offset < end;
       run = bitmap.next_run(run.offset + run.bytes.size()))
    ones += count_ones(run.bytes.substr(0, end - run.offset));
  c.number(ones - ones_in_byte_before(bits.first));
}

// The offset of the first byte from `at` on in which a bit has the value `bit`; at least `end` if there is
// none before `end`.
size_t first_byte_with(const StoredString& bitmap, uint64_t bit, size_t at, size_t end) {
  while (at < end) {
    const StoredRun run = bitmap.next_run(at);
    if (run.offset > at && bit == 0) return at;
    if (run.bytes.empty()) return end;
    const size_t found = bytes_without(bit, run.bytes);
    if (found < run.bytes.size()) return run.offset + found;
    at = run.offset + run.bytes.size();
  }
  return at;
}

std::optional<size_t> first_bit(const StoredString& bitmap, uint64_t bit, Ranks bits) {
  for (size_t at = bits.first; at < bits.end;) {
    if (read_bits(bitmap, {at}) == bit) return at;
    if (++at % 8 == 0) at = 8 * first_byte_with(bitmap, bit, at / 8, (bits.end + 7) / 8);
  }
  return std::nullopt;
}

void bitpos(Call& c) {
  const auto bit = static_cast<uint64_t>(c.integer(2));
  if (bit > 1) fail("ERR The bit argument must be 1 or 0.");
  // As for BITCOUNT.
  if (c.is_redis_74() && c.count() > 3) {
    if (c.count() > 6) fail(kSyntaxError);
    (void)c.integer(3);
    (void)read_position_bits(c, 5);
    if (c.count() > 4) (void)c.integer(4);
  }
  const StoredString bitmap(c, c[1]);
  if (!bitmap.exists()) return c.out.number(bit == 0 ? 0 : -1);
  if (c.count() > 6) fail(kSyntaxError);
  const int64_t first = c.count() > 3 ? c.integer(3) : 0;
  const size_t position_bits = read_position_bits(c, 5);
  const bool has_end = c.count() > 4;
  const Ranks bits = bits_between(first, has_end ? c.integer(4) : -1, position_bits, bitmap);
  if (const std::optional<size_t> found = first_bit(bitmap, bit, bits)) return c.number(*found);
  // Without an end, zeros follow the bitmap.
  bit == 0 && !has_end && bits.size() > 0 ? c.number(bits.end) : c.out.number(-1);
}

enum class BitOperation { kAnd, kOr, kXor, kNot };

BitOperation read_bit_operation(const Call& c) {
  if (c.is(1, "and")) return BitOperation::kAnd;
  if (c.is(1, "or")) return BitOperation::kOr;
  if (c.is(1, "xor")) return BitOperation::kXor;
  if (!c.is(1, "not")) fail(kSyntaxError);
  if (c.count() != 4) fail("ERR BITOP NOT must be called with a single source key.");
  return BitOperation::kNot;
}

// Zeros follow both operands. NOT is an XOR with a part of ones.
void combine_part(BitOperation operation, std::string& part, std::string_view other) {
  const auto apply = [&](size_t size, auto function) {
    part.resize(size);
    char* const to = part.data();
    const char* const from = other.data();
    const size_t count = std::min(size, other.size());
    size_t at = 0;
    for (; at + kWordBytes <= count; at += kWordBytes)
      store_little_endian(
          to + at, function(load_little_endian<uint64_t>(to + at), load_little_endian<uint64_t>(from + at)));
    for (; at < count; ++at) to[at] = static_cast<char>(function(to[at], from[at]));
  };
  if (operation == BitOperation::kAnd) return apply(std::min(part.size(), other.size()), std::bit_and<>());
  const size_t size = std::max(part.size(), other.size());
  operation == BitOperation::kOr ? apply(size, std::bit_or<>()) : apply(size, std::bit_xor<>());
}

void bitop(Call& c) {
  const BitOperation operation = read_bit_operation(c);
  std::vector<StoredString> sources;
  std::vector<StoredRun> next;  // of each source, the first part that isn't combined yet
  size_t size = 0;
  for (const std::string_view key : c.from(3)) {
    next.push_back(sources.emplace_back(c, key).next_run(0));
    size = std::max(size, sources.back().size());
  }
  if (size == 0) {
    if (c.erase(c[2])) c.notify('g', "del", c[2]);
    return c.number(0);
  }
  StoredString result(c, c[2], {});
  result.grow(size, plain_bitmap_max());
  const bool begins_with_ones = operation == BitOperation::kAnd || operation == BitOperation::kNot;
  std::string part;
  for (size_t at = 0;; at += kStringPartBytes) {
    if (operation != BitOperation::kNot) at = std::ranges::min(next, {}, &StoredRun::offset).offset;
    if (at >= size) break;
    c.spend(sources.size());
    part.assign(begins_with_ones ? std::min(kStringPartBytes, size - at) : 0, '\xff');
    for (size_t i = 0; i < sources.size(); ++i) {
      const bool has_part = next[i].offset == at;
      combine_part(operation, part, has_part ? next[i].bytes : "");
      if (has_part) next[i] = sources[i].next_run(at + kStringPartBytes);
    }
    result.write(at, part);
  }
  result.save();
  c.notify('$', "set", c[2]);
  c.number(size);
}

// One operation of BITFIELD.
struct FieldOperation {
  enum class Kind { kGet, kSet, kAdd };
  enum class Overflow { kWrap, kSaturate, kFail };

  Kind kind = Kind::kGet;
  Overflow overflow = Overflow::kWrap;
  bool is_signed = false;
  BitSpan span = {};
  int64_t operand = 0;

  // Interprets the lowest `span.width` bits as a signed or unsigned number.
  [[nodiscard]] int64_t value_of(uint64_t bits) const {
    const unsigned unused = 64 - span.width;
    return is_signed ? static_cast<int64_t>(bits << unused) >> unused
                     : static_cast<int64_t>(bits << unused >> unused);
  }
  // The field's new value; nullopt on overflow with OVERFLOW FAIL.
  [[nodiscard]] std::optional<int64_t> next_value(int64_t old) const;
};

std::optional<int64_t> FieldOperation::next_value(int64_t old) const {
  const int64_t most = INT64_MAX >> (is_signed ? 64 - span.width : 63 - span.width);
  const int64_t least = is_signed ? -most - 1 : 0;
  int64_t sum = 0;
  const bool exceeds_64_bits = __builtin_add_overflow(kind == Kind::kAdd ? old : 0, operand, &sum);
  if (!exceeds_64_bits && sum >= least && sum <= most) return sum;
  if (overflow == Overflow::kFail) return std::nullopt;
  if (overflow == Overflow::kWrap) return value_of(static_cast<uint64_t>(sum));
  // As in Redis, SET treats some negative numbers as large positive ones.
  const bool seems_large = kind == Kind::kSet && (!is_signed || operand < most - INT64_MAX);
  return operand > 0 || seems_large ? most : least;
}

FieldOperation::Overflow read_overflow(const Call& c, size_t at) {
  if (c.is(at, "wrap")) return FieldOperation::Overflow::kWrap;
  if (c.is(at, "sat")) return FieldOperation::Overflow::kSaturate;
  if (!c.is(at, "fail")) fail("ERR Invalid OVERFLOW type specified");
  return FieldOperation::Overflow::kFail;
}

std::vector<FieldOperation> read_field_operations(Call& c) {
  using Kind = FieldOperation::Kind;
  c.spend(c.count() * limits::kRedisVisitWork);
  std::vector<FieldOperation> all;
  FieldOperation operation;
  for (size_t at = 2; at < c.count();) {
    const size_t left = c.count() - 1 - at;
    if (c.is(at, "overflow") && left >= 1) {
      operation.overflow = read_overflow(c, at + 1);
      at += 2;
      continue;
    }
    operation.kind = c.is(at, "set") ? Kind::kSet : c.is(at, "incrby") ? Kind::kAdd : Kind::kGet;
    if (operation.kind == Kind::kGet ? !c.is(at, "get") || left < 2 : left < 3) fail(kSyntaxError);
    const std::string_view type = c[at + 1];
    operation.is_signed = type.starts_with('i');
    const int64_t width =
        operation.is_signed || type.starts_with('u') ? exact_number(type.substr(1)).value_or(0) : 0;
    if (width < 1 || width > (operation.is_signed ? 64 : 63))
      fail(
          "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
    operation.span.width = static_cast<unsigned>(width);
    operation.span.offset = read_bit_offset(c[at + 2], operation.span.width);
    at += 3;
    if (operation.kind != Kind::kGet) operation.operand = c.integer(at++);
    all.push_back(operation);
  }
  return all;
}

void bitfield(Call& c) {
  using Kind = FieldOperation::Kind;
  const std::vector<FieldOperation> operations = read_field_operations(c);
  size_t written_end = 0;
  for (const FieldOperation& operation : operations) {
    if (operation.kind != Kind::kGet) written_end = std::max(written_end, operation.span.end_byte());
  }
  if (written_end > 0 && c.name() == "bitfield_ro") fail("ERR BITFIELD_RO only supports the GET subcommand");
  StoredString bitmap(c, c[1]);
  // The string grows even if the operation overflows and fails.
  const bool grows = written_end > bitmap.size();
  if (grows) bitmap.grow(written_end, plain_bitmap_max());
  bool has_written = false;
  c.out.array(operations.size());
  for (const FieldOperation& operation : operations) {
    const int64_t old = operation.value_of(read_bits(bitmap, operation.span));
    const std::optional<int64_t> next = operation.kind == Kind::kGet ? old : operation.next_value(old);
    next ? c.out.number(operation.kind == Kind::kAdd ? *next : old) : c.out.null();
    if (operation.kind == Kind::kGet || !next || (*next == old && !grows)) continue;
    write_bits(bitmap, operation.span, static_cast<uint64_t>(*next));
    has_written = true;
  }
  if (grows || has_written) bitmap.save();
  if (has_written) c.notify('$', "setbit", c[1]);
}

constexpr std::string_view kFieldOptions = "get set incrby overflow wrap sat fail";
constexpr KeyPositions kKeysAfterOperation{2, -1, 1};
constexpr CommandInfo kBitmapCommands[] = {
    {"bitcount", bitcount, -2, kReads, kOneKey, "Counts the bits that are set", protocol::kBitmaps,
     "byte bit"},
    {"bitfield", bitfield, -2, kAdds, kOneKey, "Reads and changes numbers of any width in a string",
     protocol::kBitmaps, kFieldOptions},
    {"bitfield_ro", bitfield, -2, kReads, kOneKey, "Reads numbers of any width in a string",
     protocol::kBitmaps, kFieldOptions},
    {"bitop", bitop, -4, kAdds, kKeysAfterOperation, "Combines the bits of strings, and stores the result",
     protocol::kBitmaps, "and or xor not"},
    {"bitpos", bitpos, -3, kReads, kOneKey, "Finds the first bit that is set, or clear", protocol::kBitmaps,
     "byte bit"},
    {"getbit", getbit, 3, kReads, kOneKey, "Returns a bit", protocol::kBitmaps},
    {"setbit", setbit, 4, kAdds, kOneKey, "Sets or clears a bit, and returns the old one",
     protocol::kBitmaps},
};

}  // namespace

std::span<const CommandInfo> bitmap_commands() { return kBitmapCommands; }

}  // namespace patronus::redis
