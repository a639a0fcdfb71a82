// Messages of protobuf by the numbers of their fields, and gRPC's frame around a message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::grpc {

// The fields of a message. They point into its bytes.
class Fields {
 public:
  enum class Kind : uint8_t { kInteger, kBytes, kOther };
  struct One {
    uint32_t number = 0;
    Kind kind = Kind::kOther;
    uint64_t integer = 0;
    std::string_view bytes = {};
  };

  // nullopt if the bytes are no message, or one with more fields.
  [[nodiscard]] static std::optional<Fields> parse(std::string_view message, size_t count_max);
  // The numbers of a packed list; nullopt if the bytes are none, or more.
  [[nodiscard]] static std::optional<std::vector<uint64_t>> unpack(std::string_view bytes, size_t count_max);

  [[nodiscard]] std::span<const One> all() const { return all_; }
  // The last one counts. Null if there is none.
  [[nodiscard]] const One* find(uint32_t number) const;
  // The default, if the field is missing or of another kind.
  [[nodiscard]] uint64_t integer(uint32_t number) const;
  [[nodiscard]] std::string_view bytes(uint32_t number) const;

 private:
  std::vector<One> all_;
};

// These append a field, also if it has its default.
void append_integer(std::string& out, uint32_t number, uint64_t value);
void append_bytes(std::string& out, uint32_t number, std::string_view value);
// Turns what was appended from `begin` on into a field.
void wrap_field(std::string& out, size_t begin, uint32_t number);
// What comes before the content of a field with so many bytes.
[[nodiscard]] std::string field_head(uint32_t number, size_t bytes);
// Of a field with this number.
[[nodiscard]] size_t integer_size(uint32_t number, uint64_t value);
// Of a field with so many bytes.
[[nodiscard]] size_t field_size(uint32_t number, size_t bytes);

// A frame begins with a byte that says whether it is compressed, and its size.
inline constexpr size_t kFrameHeadBytes = 5;
[[nodiscard]] std::string frame_head(size_t size);
// `bytes` begins with a whole head.
[[nodiscard]] size_t frame_size(std::string_view bytes);

}  // namespace patronus::grpc
