#include "core/base/bytes.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <cstdint>
#include <string>
#include <utility>

namespace patronus::bytes_test {
namespace {

TEST(Bytes, AreLittleEndian) {
  std::string bytes;
  Writer out(bytes);
  out.u16(0x0102);
  out.u32(0x03040506);
  out.u64(0x0708090a0b0c0d0e);
  EXPECT_EQ(bytes, std::string("\x02\x01\x06\x05\x04\x03\x0e\x0d\x0c\x0b\x0a\x09\x08\x07", 14));
}

RC_GTEST_PROP(Bytes, AreReadAsTheyWereWritten,
              (uint8_t a, uint16_t b, uint32_t c, uint64_t d, int64_t e, bool f, const std::string& g)) {
  std::string bytes;
  Writer out(bytes);
  out.u8(a);
  out.u16(b);
  out.u32(c);
  out.u64(d);
  out.i64(e);
  out.boolean(f);
  out.bytes(g);
  Reader in(bytes);
  RC_ASSERT(in.u8() == a);
  RC_ASSERT(in.u16() == b);
  RC_ASSERT(in.u32() == c);
  RC_ASSERT(in.u64() == d);
  RC_ASSERT(in.i64() == e);
  RC_ASSERT(in.boolean() == f);
  RC_ASSERT(in.text(g.size()) == g);
  RC_ASSERT(in.done());
}

RC_GTEST_PROP(Bytes, AreTheSameInABuffer, (uint8_t expected, uint64_t number, const std::string& text)) {
  const auto write = [&](auto out) {
    out.varint(number);
    out.bytes(text);
    out.raw({});
    out.u64(number);
  };
  std::string bytes;
  write(Writer(bytes));
  ByteBuffer buffer(expected);
  write(BufferWriter(buffer));
  RC_ASSERT(buffer.view() == bytes);
  buffer.clear();
  write(BufferWriter(buffer));
  RC_ASSERT(std::move(buffer).text() == bytes);
}

TEST(Reader, TakesOnlyTheShortestFormOfAVarint) {
  for (unsigned bits = 0; bits < 64; ++bits) {
    for (const uint64_t number : {uint64_t{1} << bits, (uint64_t{1} << bits) - 1, UINT64_MAX >> bits}) {
      std::string bytes;
      Writer(bytes).varint(number);
      Reader in(bytes);
      EXPECT_TRUE(in.varint() == number && in.done());
    }
  }
  const std::string nine(9, '\xff');
  for (const std::string& bytes : {std::string(), std::string("\x80"), std::string("\x81\0", 2), nine,
                                   nine + '\x02', nine + "\x81\x01"}) {
    Reader in(bytes);
    EXPECT_TRUE(in.varint() == 0 && !in.ok());
  }
}

TEST(Reader, StaysFailedAndGivesZeroAfterwards) {
  Reader in("\x01\x02\x03");
  EXPECT_EQ(in.u32(), 0U);
  EXPECT_FALSE(in.ok());
  EXPECT_EQ(in.u8(), 0U);
  EXPECT_EQ(in.remaining(), 0U);
  EXPECT_FALSE(in.done());
}

// If a value had two encodings, replicas could differ in their bytes.
TEST(Reader, RefusesBooleansOtherThanZeroAndOne) {
  Reader in("\x02");
  EXPECT_FALSE(in.boolean());
  EXPECT_FALSE(in.ok());
}

TEST(Reader, RefusesALengthAboveItsBound) {
  std::string bytes;
  Writer(bytes).bytes("12345");
  EXPECT_EQ(Reader(bytes).bytes(5), "12345");
  Reader in(bytes);
  EXPECT_EQ(in.bytes(4), "");
  EXPECT_FALSE(in.ok());
}

// A count is accepted only if the remaining bytes can hold that many items. So nobody can cause a large
// allocation.
TEST(Reader, RefusesACountThatCannotBeThere) {
  std::string bytes;
  Writer(bytes).u32(3);
  bytes += "123456";
  EXPECT_EQ(Reader(bytes).count(3, 2), 3U);
  EXPECT_EQ(Reader(bytes).count(2, 2), 0U);
  EXPECT_EQ(Reader(bytes).count(3, 3), 0U);
  Reader in(bytes);
  EXPECT_EQ(in.count(3, 3), 0U);
  EXPECT_FALSE(in.ok());
}

TEST(Reader, IsNotDoneWhileBytesAreLeft) {
  Reader in("abcde");
  EXPECT_EQ(in.raw(3), "abc");
  EXPECT_TRUE(in.ok() && !in.done());
  EXPECT_EQ(in.position(), 3U);
  EXPECT_EQ(in.remaining(), 2U);
}

}  // namespace
}  // namespace patronus::bytes_test
