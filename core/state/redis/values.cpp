#include "core/state/redis/values.h"

#include <algorithm>
#include <bit>

#include "core/base/bytes.h"
#include "core/state/kv/collections/field_ends.h"
#include "core/state/rows.h"

namespace patronus::redis {
namespace {

constexpr uint64_t kSignBit = uint64_t{1} << 63U;
// An order-preserving encoding of numbers: one byte for sign and length, then the significant bytes,
// big-endian.
constexpr int kZeroMark = 0x80;

void put_ordered(std::string& out, uint64_t number, bool is_negative) {
  const int size = (std::bit_width(is_negative ? ~number : number) + 7) / 8;
  out += static_cast<char>(is_negative ? kZeroMark - 1 - size : kZeroMark + size);
  for (int shift = 8 * size - 8; shift >= 0; shift -= 8)
    out += static_cast<char>(number >> static_cast<unsigned>(shift));
}

uint64_t take_ordered(std::string_view& bytes) {
  if (bytes.empty()) return 0;
  const int mark = static_cast<uint8_t>(bytes.front());
  const auto size = static_cast<size_t>(mark < kZeroMark ? kZeroMark - 1 - mark : mark - kZeroMark);
  uint64_t number = mark < kZeroMark ? UINT64_MAX : 0;
  for (const char byte : bytes.substr(1, size)) number = number << 8U | static_cast<uint8_t>(byte);
  bytes.remove_prefix(std::min(bytes.size(), 1 + size));
  return number;
}

std::string whole_position(uint64_t number) {
  std::string position;
  put_ordered(position, number, (number & kSignBit) != 0);
  return position;
}

}  // namespace

std::string Field::encoded() const {
  std::string payload = TimedPayload::prefix(time_ms);
  Writer(payload).varint(arrival);
  payload += value;
  return payload;
}

Field Field::of(std::string_view payload, protocol::Version version) {
  const TimedPayload timed =
      version >= protocol::kFieldExpiry ? TimedPayload::of(payload) : TimedPayload{0, payload};
  Reader in(timed.rest);
  const uint64_t arrival = in.varint();
  return {arrival, in.raw(in.remaining()), timed.time_ms};
}

uint64_t score_order(double score) {
  const auto bits = std::bit_cast<uint64_t>(score == 0 ? 0.0 : score);
  return (bits & kSignBit) != 0 ? ~bits : bits | kSignBit;
}

std::string encode_score(double score) { return row_name(score_order(score)); }

double score_in(std::string_view bytes) {
  uint64_t order = 0;
  for (const char byte : bytes.substr(0, kScoreBytes)) order = order << 8U | static_cast<uint8_t>(byte);
  return std::bit_cast<double>((order & kSignBit) != 0 ? order ^ kSignBit : ~order);
}

std::string position_before(std::string_view first) { return whole_position(take_ordered(first) - 1); }

std::string position_after(std::string_view last) { return whole_position(take_ordered(last) + 1); }

// No fraction ends with a zero byte, so there is always a position between two others.
std::string position_between(std::string_view before, std::string_view after) {
  std::string_view low = before;
  take_ordered(low);
  std::string position(before.substr(0, before.size() - low.size()));
  bool is_bounded = after.starts_with(position);
  const std::string_view high = is_bounded ? after.substr(position.size()) : std::string_view();
  for (size_t i = 0;; ++i) {
    const int least = i < low.size() ? static_cast<uint8_t>(low[i]) : 0;
    const int most = is_bounded && i < high.size() ? static_cast<uint8_t>(high[i]) : 256;
    if (most - least > 1) return position += static_cast<char>((least + most) / 2);
    position += static_cast<char>(least);
    is_bounded = is_bounded && most == least;
  }
}

std::string encode_id(StreamId id) {
  std::string name;
  put_ordered(name, id.ms, false);
  put_ordered(name, id.sequence, false);
  return name;
}

StreamId id_in(std::string_view row_name) { return {take_ordered(row_name), take_ordered(row_name)}; }

std::string id_text(StreamId id) { return std::to_string(id.ms) + '-' + std::to_string(id.sequence); }

}  // namespace patronus::redis
