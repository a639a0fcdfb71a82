// A few commands that change a part of a string. They show what becomes of long strings under faults.
#include <algorithm>
#include <bit>

#include "sim/model/redis.h"

namespace patronus::sim::model {

Json redis_setbit(const Redis& r) {
  std::string bytes = r.value();
  const auto offset = static_cast<size_t>(r.number(2));
  const auto mask = static_cast<char>(0x80U >> (offset % 8));
  bytes.resize(std::max(bytes.size(), offset / 8 + 1));
  const int64_t old = (bytes[offset / 8] & mask) != 0 ? 1 : 0;
  if (old != r.number(3)) bytes[offset / 8] = static_cast<char>(bytes[offset / 8] ^ mask);
  if (bytes != r.value()) r.edit(bytes, r.run.rules.plain_bitmap_bytes);
  return to_json(old);
}

Json redis_bitcount(const Redis& r) {
  int ones = 0;
  for (const char byte : r.value()) ones += std::popcount(static_cast<uint8_t>(byte));
  return to_json(ones);
}

Json redis_setrange(const Redis& r) {
  std::string bytes = r.value();
  const auto offset = static_cast<size_t>(r.number(2));
  const std::string& written = r.words[3];
  if (written.empty()) return to_json(bytes.size());
  bytes.resize(std::max(bytes.size(), offset + written.size()));
  r.edit(bytes.replace(offset, written.size(), written), r.plain_edited_bytes());
  return to_json(bytes.size());
}

int64_t long_string_bytes(const std::string& bytes) {
  constexpr size_t kModelPartBytes = 2'000;
  size_t counted = 0;
  for (size_t at = 0; at < bytes.size(); at += kModelPartBytes) {
    const size_t stored = bytes.substr(at, kModelPartBytes).find_last_not_of('\0') + 1;
    if (stored > 0) counted += 36 + stored;
  }
  return static_cast<int64_t>(counted);
}

}  // namespace patronus::sim::model
