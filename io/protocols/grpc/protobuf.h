// Reads and writes protobuf messages by field number, without a schema, and gRPC's frame around a message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::grpc {

// The fields of a message. They point into the message's bytes, which must outlive them.
class Fields {
 public:
  enum class Kind : uint8_t { kInteger, kBytes, kOther };
  struct One {
    uint32_t number = 0;
    Kind kind = Kind::kOther;
    uint64_t integer = 0;
    std::string_view bytes = {};
  };

  // nullopt if the message is malformed or has more than `count_max` fields.
  [[nodiscard]] static std::optional<Fields> parse(std::string_view message, size_t count_max);
  // Decodes a packed repeated field of varints; nullopt if it is malformed or has more than `count_max`
  // numbers.
  [[nodiscard]] static std::optional<std::vector<uint64_t>> unpack(std::string_view bytes, size_t count_max);

  [[nodiscard]] std::span<const One> all() const { return all_; }
  // The last field with this number; null if there is none.
  [[nodiscard]] const One* find(uint32_t number) const;
  // These return 0 or "" if the field is missing or of another kind.
  [[nodiscard]] uint64_t integer(uint32_t number) const;
  [[nodiscard]] std::string_view bytes(uint32_t number) const;

 private:
  std::vector<One> all_;
};

// These append a field, even if it has the default value.
void append_integer(std::string& out, uint32_t number, uint64_t value);
void append_bytes(std::string& out, uint32_t number, std::string_view value);
// Turns the bytes of `out` from offset `begin` into a length-delimited field, by inserting its tag and
// length.
void wrap_field(std::string& out, size_t begin, uint32_t number);
// The tag and length of a length-delimited field whose content has `bytes` bytes.
[[nodiscard]] std::string field_head(uint32_t number, size_t bytes);
// The encoded size of a varint field.
[[nodiscard]] size_t integer_size(uint32_t number, uint64_t value);
// The encoded size of a length-delimited field whose content has `bytes` bytes.
[[nodiscard]] size_t field_size(uint32_t number, size_t bytes);

// A frame's header is a compression flag (1 byte) and the message's size (4 bytes, big-endian).
inline constexpr size_t kFrameHeadBytes = 5;
[[nodiscard]] std::string frame_head(size_t size);
// The message size in a frame's header. `bytes` must have at least kFrameHeadBytes.
[[nodiscard]] size_t frame_size(std::string_view bytes);

}  // namespace patronus::grpc
