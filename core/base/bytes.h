// Little-endian encoding. A Reader never reads beyond its bytes and remembers the first failure. So a parser
// reads everything and checks once, at the end.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace patronus {

// The number in the next sizeof(T) bytes. Compilers make one instruction of this, but not of a loop of
// shifts.
template <typename T>
T load_little_endian(const char* at) {
  std::array<char, sizeof(T)> bytes{};
  std::copy_n(at, sizeof(T), bytes.begin());
  if constexpr (std::endian::native == std::endian::big) std::reverse(bytes.begin(), bytes.end());
  return std::bit_cast<T>(bytes);
}

template <typename T>
void store_little_endian(char* at, T number) {
  auto bytes = std::bit_cast<std::array<char, sizeof(T)>>(number);
  if constexpr (std::endian::native == std::endian::big) std::reverse(bytes.begin(), bytes.end());
  std::copy_n(bytes.begin(), sizeof(T), at);
}

// Immutable bytes. Log, messages, disk writes and state share them without copying.
class Blob {
 public:
  Blob() = default;
  explicit Blob(std::string bytes) : bytes_(std::make_shared<const std::string>(std::move(bytes))) {}

  std::string_view view() const { return bytes_ ? std::string_view(*bytes_) : std::string_view(); }
  size_t size() const { return bytes_ ? bytes_->size() : 0; }
  bool empty() const { return size() == 0; }
  friend bool operator==(const Blob& a, const Blob& b) { return a.view() == b.view(); }

 private:
  std::shared_ptr<const std::string> bytes_;
};

// Bytes that are made of many small parts. To append one takes a few instructions, where std::string calls
// two functions.
class ByteBuffer {
 public:
  ByteBuffer() = default;
  // It grows beyond that size if it must.
  explicit ByteBuffer(size_t expected) : room_(expected, '\0') {}

  void push_back(char byte) { *extend(1) = byte; }
  void append(const char* bytes, size_t count) { std::copy_n(bytes, count, extend(count)); }
  // Keeps the memory.
  void clear() { size_ = 0; }
  [[nodiscard]] std::string_view view() const { return {room_.data(), size_}; }
  [[nodiscard]] std::string text() && {
    room_.resize(std::exchange(size_, 0));
    return std::move(room_);
  }

 private:
  char* extend(size_t count) {
    if (size_ + count > room_.size()) grow(count);
    return room_.data() + std::exchange(size_, size_ + count);
  }
  // Kept apart, so that the rest is small enough to be inlined.
  [[gnu::noinline]] void grow(size_t count) { room_.resize(2 * size_ + count); }

  std::string room_;
  size_t size_ = 0;
};

// Appends to a string or a ByteBuffer that it doesn't own.
template <typename Bytes>
class BasicWriter {
 public:
  explicit BasicWriter(Bytes& out) : out_(out) {}

  void u8(uint8_t v) { out_.push_back(static_cast<char>(v)); }
  void u16(uint16_t v) { fixed(v); }
  void u32(uint32_t v) { fixed(v); }
  void u64(uint64_t v) { fixed(v); }
  void i64(int64_t v) { fixed(static_cast<uint64_t>(v)); }
  void boolean(bool v) { u8(v ? 1 : 0); }
  // Seven bits in each byte, so that small numbers take little space (LEB128).
  void varint(uint64_t v) {
    for (; v > 0x7f; v >>= 7) u8(static_cast<uint8_t>(0x80 | (v & 0x7f)));
    u8(static_cast<uint8_t>(v));
  }
  void raw(std::string_view bytes) { out_.append(bytes.data(), bytes.size()); }
  // A 32-bit length, then the bytes.
  void bytes(std::string_view v) {
    u32(static_cast<uint32_t>(v.size()));
    raw(v);
  }

 private:
  template <typename T>
  void fixed(T v) {
    char buffer[sizeof(T)];
    store_little_endian(buffer, v);
    out_.append(buffer, sizeof(T));
  }

  Bytes& out_;
};
using Writer = BasicWriter<std::string>;
using BufferWriter = BasicWriter<ByteBuffer>;

// Reads from bytes that it doesn't own. After a failure, every read returns zero or an empty value, and ok()
// stays false.
class Reader {
 public:
  explicit Reader(std::string_view in) : in_(in) {}

  uint8_t u8() { return fixed<uint8_t>(); }
  uint16_t u16() { return fixed<uint16_t>(); }
  uint32_t u32() { return fixed<uint32_t>(); }
  uint64_t u64() { return fixed<uint64_t>(); }
  int64_t i64() { return static_cast<int64_t>(fixed<uint64_t>()); }
  // Accepts only 0 and 1, so that every value has exactly one encoding.
  bool boolean() {
    const uint8_t v = u8();
    if (v > 1) fail();
    return v == 1;
  }
  // Accepts only the shortest encoding.
  uint64_t varint() {
    constexpr size_t kBytesMax = 10;  // the last of them has one bit
    const size_t bytes_max = std::min(remaining(), kBytesMax);
    uint64_t v = 0;
    for (size_t i = 0; i < bytes_max; ++i) {
      const uint64_t byte = static_cast<uint8_t>(in_[at_ + i]);
      v |= (byte & 0x7f) << (7 * i);
      if (byte > 0x7f) continue;
      if (i > 0 && (byte == 0 || (i + 1 == kBytesMax && byte > 1))) break;
      at_ += i + 1;
      return v;
    }
    fail();
    return 0;
  }
  // An enumeration with the values 1 to `last`.
  template <typename Enum>
  Enum enumerated(uint8_t last) {
    const uint8_t v = u8();
    if (v < 1 || v > last) fail();
    return static_cast<Enum>(v);
  }
  std::string_view raw(size_t size) {
    if (size > remaining()) {
      fail();
      return {};
    }
    const std::string_view v = in_.substr(at_, size);
    at_ += size;
    return v;
  }
  // Length-prefixed bytes. Fails if there are more than `size_max`.
  std::string_view bytes(size_t size_max) {
    const uint32_t size = u32();
    if (size > size_max) {
      fail();
      return {};
    }
    return raw(size);
  }
  std::string text(size_t size_max) { return std::string(bytes(size_max)); }
  // The number of items that follow. Fails if it is above `count_max`, or if the remaining bytes are too few
  // for that many items of at least `bytes_each`.
  size_t count(size_t count_max, size_t bytes_each) {
    const uint32_t n = u32();
    if (n > count_max || n > remaining() / bytes_each) {
      fail();
      return 0;
    }
    return n;
  }

  void fail() {
    ok_ = false;
    at_ = in_.size();
  }
  bool ok() const { return ok_; }
  // True if nothing failed and no bytes are left.
  bool done() const { return ok_ && at_ == in_.size(); }
  size_t remaining() const { return in_.size() - at_; }
  size_t position() const { return at_; }

 private:
  template <typename T>
  T fixed() {
    if (sizeof(T) > remaining()) {
      fail();
      return 0;
    }
    const T v = load_little_endian<T>(in_.data() + at_);
    at_ += sizeof(T);
    return v;
  }

  std::string_view in_;
  size_t at_ = 0;
  bool ok_ = true;
};

}  // namespace patronus
