#include "core/state/kv/collections/element_parts.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/state/kv/collections/collection.h"

namespace patronus {
namespace {

constexpr size_t kPartNameSizeBytes = 2;
constexpr size_t kPartNumberBytes = 4;
constexpr size_t kPartNameBytes = kElementNameBytesMax + kPartNameSizeBytes + 2 * kPartNumberBytes;
static_assert(1 + sizeof(uint64_t) + kPartNameBytes <= limits::kRowKeyBytesMax);

void put_part_number(std::string& out, size_t number, size_t bytes) {
  while (bytes-- > 0) out += static_cast<char>(number >> (8 * bytes));
}

size_t take_part_number(std::string_view& in, size_t bytes) {
  size_t number = 0;
  for (const char byte : in.substr(0, bytes)) number = number << 8U | static_cast<uint8_t>(byte);
  in.remove_prefix(bytes);
  return number;
}

}  // namespace

std::optional<ElementPart> ElementPart::of(std::string_view row_name) {
  if (row_name.size() != kPartNameBytes) return std::nullopt;
  const std::string_view filled = row_name.substr(0, kElementNameBytesMax);
  std::string_view numbers = row_name.substr(kElementNameBytesMax);
  const size_t name_bytes = take_part_number(numbers, kPartNameSizeBytes);
  const ElementPart part{filled.substr(0, name_bytes), take_part_number(numbers, kPartNumberBytes),
                         take_part_number(numbers, kPartNumberBytes)};
  const bool is_valid = name_bytes > 0 && name_bytes <= filled.size() &&
                        filled.find_first_not_of('\0', name_bytes) == std::string_view::npos &&
                        part.element_bytes > element_row_bytes() &&
                        part.element_bytes <= kLargeElementBytesMax && part.offset < part.element_bytes &&
                        part.offset % element_row_bytes() == 0;
  return is_valid ? std::optional(part) : std::nullopt;
}

std::optional<ElementPart> ElementPart::after(std::string_view row_name, std::string_view element,
                                              size_t element_bytes) {
  ElementPart part{element, element_bytes};
  if (const std::optional<ElementPart> last = of(row_name);
      last && last->element == element && last->element_bytes == element_bytes)
    part.offset = last->offset;
  for (; part.offset < element_bytes; part.offset += element_row_bytes()) {
    if (part.row_name() > row_name) return part;
  }
  return std::nullopt;
}

std::string ElementPart::row_name() const {
  std::string name(element);
  name.resize(kElementNameBytesMax);
  put_part_number(name, element.size(), kPartNameSizeBytes);
  put_part_number(name, element_bytes, kPartNumberBytes);
  put_part_number(name, offset, kPartNumberBytes);
  return name;
}

size_t ElementPart::size() const { return std::min(element_row_bytes(), element_bytes - offset); }

bool PartJoiner::add(std::string_view row_key, const ElementPart& part, std::string_view value) {
  const std::string_view common = row_key.substr(0, row_key.size() - kPartNumberBytes);
  if (value.size() != part.size()) return false;
  if (bytes_.empty() && part.offset == 0) {
    bytes_.reserve(common.size() + part.element_bytes);
    bytes_ = common;
  }
  if (!bytes_.starts_with(common) || bytes_.size() != common.size() + part.offset) return false;
  bytes_ += value;
  return true;
}

std::string PartJoiner::take() { return std::exchange(bytes_, {}); }

}  // namespace patronus
