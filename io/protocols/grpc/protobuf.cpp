#include "io/protocols/grpc/protobuf.h"

#include <array>
#include <protozero/exception.hpp>
#include <protozero/pbf_reader.hpp>
#include <protozero/types.hpp>
#include <protozero/varint.hpp>
#include <ranges>

namespace patronus::grpc {
namespace {

constexpr size_t kUsualFields = 6;

uint64_t tag_of(uint32_t number, protozero::pbf_wire_type type) {
  return uint64_t{number} << 3U | static_cast<uint64_t>(type);
}

uint64_t tag_of_bytes(uint32_t number) { return tag_of(number, protozero::pbf_wire_type::length_delimited); }

// A field begins with two numbers: its tag, and its value or size.
class FieldHead {
 public:
  FieldHead(uint64_t tag, uint64_t number) {
    size_ = protozero::add_varint_to_buffer(bytes_.data(), tag);
    size_ += protozero::add_varint_to_buffer(bytes_.data() + size_, number);
  }
  [[nodiscard]] std::string_view view() const { return {bytes_.data(), static_cast<size_t>(size_)}; }

 private:
  std::array<char, 2 * size_t{protozero::max_varint_length}> bytes_{};
  int size_ = 0;
};

}  // namespace

std::optional<Fields> Fields::parse(std::string_view message, size_t count_max) {
  Fields fields;
  if (!message.empty()) fields.all_.reserve(kUsualFields);
  try {
    for (protozero::pbf_reader in(message.data(), message.size()); in.next();) {
      if (fields.all_.size() == count_max) return std::nullopt;
      if (in.wire_type() == protozero::pbf_wire_type::varint) {
        fields.all_.push_back({in.tag(), Kind::kInteger, in.get_uint64()});
      } else if (in.wire_type() == protozero::pbf_wire_type::length_delimited) {
        const uint32_t number = in.tag();
        const protozero::data_view view = in.get_view();
        fields.all_.push_back({number, Kind::kBytes, 0, {view.data(), view.size()}});
      } else {
        fields.all_.push_back({in.tag()});
        in.skip();
      }
    }
  } catch (const protozero::exception&) {
    return std::nullopt;
  }
  return fields;
}

std::optional<std::vector<uint64_t>> Fields::unpack(std::string_view bytes, size_t count_max) {
  std::vector<uint64_t> numbers;
  const char* const end = bytes.data() + bytes.size();
  try {
    for (const char* at = bytes.data(); at != end;) {
      if (numbers.size() == count_max) return std::nullopt;
      numbers.push_back(protozero::decode_varint(&at, end));
    }
  } catch (const protozero::exception&) {
    return std::nullopt;
  }
  return numbers;
}

const Fields::One* Fields::find(uint32_t number) const {
  for (const One& field : all_ | std::views::reverse) {
    if (field.number == number) return &field;
  }
  return nullptr;
}

uint64_t Fields::integer(uint32_t number) const {
  const One* field = find(number);
  return field == nullptr ? 0 : field->integer;
}

std::string_view Fields::bytes(uint32_t number) const {
  const One* field = find(number);
  return field == nullptr ? std::string_view() : field->bytes;
}

void append_integer(std::string& out, uint32_t number, uint64_t value) {
  out.append(FieldHead(tag_of(number, protozero::pbf_wire_type::varint), value).view());
}

void append_bytes(std::string& out, uint32_t number, std::string_view value) {
  out.append(FieldHead(tag_of_bytes(number), value.size()).view()).append(value);
}

// protozero's own nested writers leave out a message that is empty, but its presence has a meaning.
void wrap_field(std::string& out, size_t begin, uint32_t number) {
  out.insert(begin, FieldHead(tag_of_bytes(number), out.size() - begin).view());
}

std::string field_head(uint32_t number, size_t bytes) {
  return std::string(FieldHead(tag_of_bytes(number), bytes).view());
}

size_t integer_size(uint32_t number, uint64_t value) {
  return FieldHead(tag_of(number, protozero::pbf_wire_type::varint), value).view().size();
}

size_t field_size(uint32_t number, size_t bytes) {
  return static_cast<size_t>(protozero::length_of_varint(tag_of_bytes(number)) +
                             protozero::length_of_varint(bytes)) +
         bytes;
}

std::string frame_head(size_t size) {
  std::string head(kFrameHeadBytes, '\0');
  for (size_t at = kFrameHeadBytes - 1; at > 0; --at, size >>= 8U) head[at] = static_cast<char>(size & 0xffU);
  return head;
}

size_t frame_size(std::string_view bytes) {
  size_t size = 0;
  for (size_t at = 1; at < kFrameHeadBytes; ++at) size = size << 8U | static_cast<unsigned char>(bytes[at]);
  return size;
}

}  // namespace patronus::grpc
