// Each struct lists its fields once, for encoding and for decoding, so that the two can't differ:
//
//   void serialize(auto& ar) { ar(id, limits::kAccountIdBytesMax); ar(expected); }
//
// Text takes its greatest size, an enumerator the last valid one, and a vector or deque the greatest number
// of elements, the least bytes that each takes, and then what an element takes. A variant is the tag of its
// alternative, then its value.
//
// What a release has encoded never changes. New alternatives and values name their protocol version with
// needs(), and new fields with added(). So the version that a command needs follows from its content.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"

namespace patronus {

template <typename Enum>
concept Enumeration = std::is_enum_v<Enum>;
// A vector or deque.
template <typename All>
concept Sequence = requires(All& all) { all.resize(0); };

// The permanent number of an alternative of a variant. A variant within a variant specialises it.
template <typename T>
inline constexpr uint8_t kTagOf = T::kTag;

// True if the alternatives have different tags, and none has one of the retired ones.
template <typename... Ts, typename... Retired>
consteval bool has_own_tags(std::type_identity<std::variant<Ts...>>, Retired... retired) {
  std::array<int, sizeof...(Ts) + sizeof...(Retired)> tags{kTagOf<Ts>..., retired...};
  std::sort(tags.begin(), tags.end());
  return std::adjacent_find(tags.begin(), tags.end()) == tags.end();
}

template <typename... Ts>
[[nodiscard]] uint8_t tag_of(const std::variant<Ts...>& v) {
  static_assert(has_own_tags(std::type_identity<std::variant<Ts...>>{}));
  static constexpr uint8_t kTags[] = {kTagOf<Ts>...};
  return kTags[v.index()];
}

// Knows the protocol version of an encoding, and learns which one its content needs.
class VersionedArchive {
 public:
  protocol::Version needed() const { return needed_; }
  void needs(protocol::Version version) { needed_ = std::max(needed_, version); }
  // True if the encoding is of this version or a later one; for a limit that a version has raised.
  bool has(protocol::Version since) const { return version_ >= since; }

 protected:
  explicit VersionedArchive(protocol::Version version) : version_(version) {}

 private:
  protocol::Version version_;
  protocol::Version needed_ = protocol::kOldest;
};

class OutputArchive : public VersionedArchive {
 public:
  explicit OutputArchive(Writer out, protocol::Version version = protocol::kOldest)
      : VersionedArchive(version), out_(out) {}

  // False if decoding would refuse what was encoded, because something is above its limit.
  [[nodiscard]] bool is_valid() const { return is_valid_; }

  void operator()(std::string_view text, size_t size_max) {
    check(text.size() <= size_max);
    out_.bytes(text);
  }
  void operator()(const Blob& bytes, size_t size_max) {
    check(bytes.size() <= size_max);
    out_.bytes(bytes.view());
  }
  void operator()(bool v) { out_.boolean(v); }
  void operator()(uint8_t v) { out_.u8(v); }
  void operator()(uint16_t v) { out_.u16(v); }
  void operator()(uint32_t v) { out_.u32(v); }
  void operator()(uint64_t v) { out_.u64(v); }
  void operator()(int64_t v) { out_.i64(v); }
  template <typename Tag>
  void operator()(const Counter<Tag>& v) {
    out_.u64(v.value);
  }
  template <Enumeration Enum>
  void operator()(Enum v, Enum last) {
    check(static_cast<uint8_t>(v) <= static_cast<uint8_t>(last));
    out_.u8(static_cast<uint8_t>(v));
  }
  template <typename T, typename... Limits>
  void operator()(const std::optional<T>& v, Limits... limits) {
    out_.boolean(v.has_value());
    if (v) (*this)(*v, limits...);
  }
  template <Sequence All, typename... Limits>
  void operator()(const All& all, size_t count_max, size_t, Limits... limits) {
    check(all.size() <= count_max);
    out_.u32(static_cast<uint32_t>(all.size()));
    for (const auto& one : all) (*this)(one, limits...);
  }
  template <typename... Ts>
  void operator()(const std::variant<Ts...>& v) {
    out_.u8(tag_of(v));
    std::visit(*this, v);
  }
  template <typename T>
    requires requires(T& v, OutputArchive& ar) { v.serialize(ar); }
  void operator()(const T& v) {
    const_cast<T&>(v).serialize(*this);  // which only reads
  }
  // A field that version `since` has added. Earlier encodings lack it, so any value but the default one needs
  // that version.
  template <typename T, typename... Limits>
  void added(protocol::Version since, const T& v, Limits... limits) {
    if (has(since)) (*this)(v, limits...);
    if (v != T{}) needs(since);
  }
  // A time in milliseconds, from 0 to kStampMax.
  void time(int64_t ms) {
    check(ms >= 0 && ms <= limits::kStampMax);
    out_.i64(ms);
  }
  // The same in as few bytes as possible, for rows of which there may be many.
  void short_time(int64_t ms) {
    check(ms >= 0 && ms <= limits::kStampMax);
    out_.varint(static_cast<uint64_t>(ms));
  }
  void short_number(uint64_t v) { out_.varint(v); }
  // Bytes without a length, up to the end.
  void rest(const Blob& bytes) { out_.raw(bytes.view()); }
  // The last field of a value that earlier versions wrote without it: takes no bytes if it is nullopt.
  void last(const std::optional<uint64_t>& v) {
    if (v) out_.u64(*v);
  }
  // The same for a struct, which takes no bytes while it has its default value.
  template <typename T>
  void last_struct(const T& v) {
    if (v != T{}) (*this)(v);
  }
  // Whether further fields follow at the end of a row. They do only if one of them `is_set`.
  bool continues(bool is_set) const { return is_set; }
  // One byte: 0 for nullopt, then the values in order.
  template <typename T>
  void compact(const std::optional<T>& v, T) {
    out_.u8(v ? static_cast<uint8_t>(static_cast<uint8_t>(*v) + std::is_same_v<T, bool>) : 0);
  }
  // Decoding fails unless this holds.
  void check(bool holds) { is_valid_ = is_valid_ && holds; }
  // For what has another encoding.
  Writer& writer() { return out_; }

 private:
  Writer out_;
  bool is_valid_ = true;
};

class InputArchive : public VersionedArchive {
 public:
  explicit InputArchive(Reader& in, protocol::Version version = protocol::kOldest)
      : VersionedArchive(version), in_(in) {}

  // While this is on, texts are passed over, which needs no memory.
  void skip_texts(bool on) { skips_texts_ = on; }

  void operator()(std::string& text, size_t size_max) {
    const std::string_view found = in_.bytes(size_max);
    if (!skips_texts_) text.assign(found);
  }
  // Valid as long as the bytes that are read.
  void operator()(std::string_view& text, size_t size_max) { text = in_.bytes(size_max); }
  void operator()(Blob& bytes, size_t size_max) { bytes = Blob(in_.text(size_max)); }
  void operator()(bool& v) { v = in_.boolean(); }
  void operator()(uint8_t& v) { v = in_.u8(); }
  void operator()(uint16_t& v) { v = in_.u16(); }
  void operator()(uint32_t& v) { v = in_.u32(); }
  void operator()(uint64_t& v) { v = in_.u64(); }
  void operator()(int64_t& v) { v = in_.i64(); }
  template <typename Tag>
  void operator()(Counter<Tag>& v) {
    v.value = in_.u64();
  }
  template <Enumeration Enum>
  void operator()(Enum& v, Enum last) {
    v = in_.enumerated<Enum>(static_cast<uint8_t>(last));
  }
  template <typename T, typename... Limits>
  void operator()(std::optional<T>& v, Limits... limits) {
    if (in_.boolean()) (*this)(v.emplace(), limits...);
  }
  template <Sequence All, typename... Limits>
  void operator()(All& all, size_t count_max, size_t bytes_each, Limits... limits) {
    all.resize(in_.count(count_max, bytes_each));
    for (auto& one : all) (*this)(one, limits...);
  }
  template <typename... Ts>
  void operator()(std::variant<Ts...>& v) {
    value_of_tag(in_.u8(), v);
  }
  // The value of a variant without its tag, which is known already.
  template <typename... Ts>
  void value_of_tag(uint8_t tag, std::variant<Ts...>& v) {
    check(((tag == kTagOf<Ts> && ((*this)(v.template emplace<Ts>()), true)) || ...));
  }
  template <typename T>
    requires requires(T& v, InputArchive& ar) { v.serialize(ar); }
  void operator()(T& v) {
    v.serialize(*this);
  }
  template <typename T, typename... Limits>
  void added(protocol::Version since, T& v, Limits... limits) {
    if (has(since)) (*this)(v, limits...);
    if (v != T{}) needs(since);
  }
  void time(int64_t& ms) {
    ms = in_.i64();
    check(ms >= 0 && ms <= limits::kStampMax);
  }
  void short_time(int64_t& ms) {
    ms = static_cast<int64_t>(in_.varint());
    check(ms >= 0 && ms <= limits::kStampMax);
  }
  void short_number(uint64_t& v) { v = in_.varint(); }
  void rest(Blob& bytes) { bytes = Blob(std::string(in_.raw(in_.remaining()))); }
  void last(std::optional<uint64_t>& v) {
    if (in_.remaining() > 0) v = in_.u64();
  }
  template <typename T>
  void last_struct(T& v) {
    if (in_.remaining() == 0) return;
    (*this)(v);
    check(v != T{});
  }
  bool continues(bool) const { return in_.remaining() > 0; }
  template <typename T>
  void compact(std::optional<T>& v, T last) {
    constexpr uint8_t kShift = std::is_same_v<T, bool> ? 1 : 0;
    const uint8_t byte = in_.u8();
    check(byte <= static_cast<uint8_t>(last) + kShift);
    if (byte > 0) v = static_cast<T>(byte - kShift);
  }
  void check(bool holds) {
    if (!holds) in_.fail();
  }
  Reader& reader() { return in_; }

 private:
  Reader& in_;
  bool skips_texts_ = false;
};

// Text whose limit the version `since` has raised.
void widened(auto& ar, auto& text, size_t size_max, protocol::Version since, size_t wide_size_max) {
  ar(text, ar.has(since) ? wide_size_max : size_max);
  if (text.size() > size_max) ar.needs(since);
}

// Only commands and messages name their version. Everything else may have what any version permits, since
// only a command of that version can have put it there; so it can't have added() fields.
template <typename T>
  requires requires(T& v, OutputArchive& ar) { v.serialize(ar); }
void encode(Writer& out, const T& v) {
  OutputArchive{out, protocol::kNewest}(v);
}
// Fails the reader if the value is invalid.
template <typename T>
[[nodiscard]] T decode(Reader& in) {
  T v;
  InputArchive{in, protocol::kNewest}(v);
  return v;
}
template <typename T>
[[nodiscard]] std::string serialized(const T& v, size_t bytes_expected = 0) {
  std::string bytes;
  bytes.reserve(bytes_expected);
  OutputArchive{Writer(bytes), protocol::kNewest}(v);
  return bytes;
}
// nullopt if the bytes are not exactly one valid T.
template <typename T>
[[nodiscard]] std::optional<T> deserialized(std::string_view bytes) {
  Reader in(bytes);
  T v = decode<T>(in);
  return in.done() ? std::optional(std::move(v)) : std::nullopt;
}

}  // namespace patronus
