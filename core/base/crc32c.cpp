#include "core/base/crc32c.h"

#include <array>
#include <cstddef>

#include "core/base/bytes.h"

namespace patronus {
namespace {

constexpr uint32_t kPolynomialReflected = 0x82f63b78;
constexpr size_t kSlices = 8;
using SliceTables = std::array<std::array<uint32_t, 256>, kSlices>;

constexpr SliceTables make_tables() {
  SliceTables tables{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? kPolynomialReflected : 0);
    tables[0][byte] = crc;
  }
  for (size_t slice = 1; slice < kSlices; ++slice) {
    for (size_t byte = 0; byte < 256; ++byte) {
      const uint32_t crc = tables[slice - 1][byte];
      tables[slice][byte] = (crc >> 8) ^ tables[0][crc & 0xff];
    }
  }
  return tables;
}

constexpr SliceTables kTables = make_tables();

#if defined(__x86_64__)
// x86 processors since 2008 have an instruction for this polynomial.
__attribute__((target("sse4.2"))) uint32_t by_instruction(std::string_view bytes, uint32_t so_far) {
  uint64_t crc = ~so_far;
  const char* at = bytes.data();
  size_t left = bytes.size();
  for (; left >= 8; at += 8, left -= 8) crc = __builtin_ia32_crc32di(crc, load_little_endian<uint64_t>(at));
  auto rest = static_cast<uint32_t>(crc);
  for (; left > 0; --left, ++at) rest = __builtin_ia32_crc32qi(rest, static_cast<unsigned char>(*at));
  return ~rest;
}

const bool kHasInstruction = __builtin_cpu_supports("sse4.2") != 0;
#endif

}  // namespace

// Slicing by eight: looks up eight bytes at a time in one table each, so that the lookups don't depend on
// each other.
uint32_t crc32c_by_table(std::string_view bytes, uint32_t so_far) {
  uint32_t crc = ~so_far;
  const char* at = bytes.data();
  size_t left = bytes.size();
  while (left >= 8) {
    const uint32_t low = load_little_endian<uint32_t>(at) ^ crc;
    const uint32_t high = load_little_endian<uint32_t>(at + 4);
    crc = kTables[7][low & 0xff] ^ kTables[6][(low >> 8) & 0xff] ^ kTables[5][(low >> 16) & 0xff] ^
          kTables[4][low >> 24] ^ kTables[3][high & 0xff] ^ kTables[2][(high >> 8) & 0xff] ^
          kTables[1][(high >> 16) & 0xff] ^ kTables[0][high >> 24];
    at += 8;
    left -= 8;
  }
  for (; left > 0; --left, ++at) {
    crc = (crc >> 8) ^ kTables[0][(crc ^ static_cast<unsigned char>(*at)) & 0xff];
  }
  return ~crc;
}

uint32_t crc32c(std::string_view bytes, uint32_t so_far) {
#if defined(__x86_64__)
  if (kHasInstruction) return by_instruction(bytes, so_far);
#endif
  return crc32c_by_table(bytes, so_far);
}

}  // namespace patronus
