#include "io/storage/archive/names.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <system_error>
#include <utility>

#include "core/base/limits.h"

namespace patronus::archive {
namespace {

constexpr int64_t kFolderMs = 600'000;
constexpr size_t kIndexDigits = 20;
constexpr size_t kFolderDigits = 10;
constexpr size_t kPartDigits = 6;
constexpr std::string_view kMergerPrefix = "merged.";

// So that names sort like their numbers.
std::string padded(uint64_t number, size_t digits) {
  const std::string text = std::to_string(number);
  return std::string(digits - std::min(digits, text.size()), '0') + text;
}

// Takes numbers from the front of the name, each with the dash that follows it.
template <size_t Count>
std::optional<std::array<uint64_t, Count>> take_numbers(std::string_view& name) {
  std::array<uint64_t, Count> numbers{};
  for (uint64_t& number : numbers) {
    const std::optional<uint64_t> read = leading_number(name);
    const size_t dash = name.find('-');
    if (!read || dash == std::string_view::npos) return std::nullopt;
    number = *read;
    name.remove_prefix(dash + 1);
  }
  return numbers;
}

}  // namespace

std::string BaseName::path() const {
  return std::string(kBasesFolder) + "/" + padded(index.value, kIndexDigits) + "-" +
         std::to_string(stamp.lease_ms) + "-" + std::to_string(stamp.wall_ms) + "-" + std::to_string(bytes) +
         (follows_gap ? "-1-" : "-0-") + secret;
}

std::string BaseName::part_path(uint64_t number) const {
  return std::string(kPartsFolder) + "/" + padded(index.value, kIndexDigits) + "-" + secret + "/" +
         padded(number, kPartDigits);
}

std::optional<BaseName> BaseName::parse(std::string_view name) {
  std::string_view rest = name;
  const auto numbers = take_numbers<5>(rest);
  if (!numbers || !is_node_id(std::string(rest))) return std::nullopt;
  const auto [index, lease_ms, wall_ms, bytes, gap] = *numbers;
  BaseName base{Index{index},
                {static_cast<int64_t>(lease_ms), static_cast<int64_t>(wall_ms)},
                bytes,
                gap != 0,
                std::string(rest)};
  const bool is_valid = base.index && std::max(base.stamp.lease_ms, base.stamp.wall_ms) <= limits::kStampMax;
  if (!is_valid || base.path().substr(kBasesFolder.size() + 1) != name) return std::nullopt;
  return base;
}

std::string SegmentName::path() const {
  return log_folder_path(folder) + "/" + padded(first.value, kIndexDigits) + "-" +
         padded(last.value, kIndexDigits) + "-" + std::to_string(wall_ms) + "-" + std::to_string(bytes) +
         "-" + writer;
}

std::optional<SegmentName> SegmentName::parse(uint64_t folder, std::string_view name) {
  std::string_view rest = name;
  const auto numbers = take_numbers<4>(rest);
  if (!numbers) return std::nullopt;
  const auto [first, last, wall_ms, bytes] = *numbers;
  SegmentName segment{Index{first}, Index{last}, folder, static_cast<int64_t>(wall_ms), bytes, NodeId(rest)};
  const bool is_valid =
      first > 0 && first <= last && segment.wall_ms <= limits::kStampMax && is_node_id(segment.writer);
  if (!is_valid || segment.path() != log_folder_path(folder) + "/" + std::string(name)) return std::nullopt;
  return segment;
}

std::optional<int64_t> SegmentName::merged_ms() const {
  if (!writer.starts_with(kMergerPrefix)) return std::nullopt;
  const std::optional<uint64_t> time = leading_number(writer.substr(kMergerPrefix.size()));
  if (!time || std::cmp_greater(*time, limits::kStampMax)) return std::nullopt;
  return static_cast<int64_t>(*time);
}

NodeId merger_at(int64_t lease_ms) { return std::string(kMergerPrefix) + std::to_string(lease_ms); }

std::string marker_path(std::string_view marker, Index index) {
  return std::string(kBasesFolder) + "/" + std::string(marker) + std::to_string(index.value);
}

uint64_t folder_at(const Stamp& stamp) { return static_cast<uint64_t>(stamp.lease_ms / kFolderMs); }

std::string log_folder_path(uint64_t folder) {
  return std::string(kLogFolder) + "/" + padded(folder, kFolderDigits);
}

std::optional<uint64_t> leading_number(std::string_view name) {
  name = name.substr(0, name.find('-'));
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
  if (error != std::errc() || end != name.data() + name.size() || number > limits::kCounterMax)
    return std::nullopt;
  return number;
}

}  // namespace patronus::archive
