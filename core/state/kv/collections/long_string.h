// A string that is stored like a collection (collection.h), so that a change costs only the parts that it
// touches. The head has the length, and each row has one part without the zero bytes at its end. A part that
// is all zeros has no row, so a bitmap with a few high bits is small.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/state/kv/collections/tree.h"
#include "core/state/kv/item.h"

namespace patronus {

class Keys;

// With its name, a part fills one leaf of a Tree.
inline constexpr size_t kStringPartBytes = 2'000;
// The name of a row is the number of its part, with the highest byte first.
inline constexpr size_t kStringPartNameBytes = 4;
// As in Redis, a field of up to 64 bits may begin at any offset below this one.
inline constexpr uint64_t kBitOffsetsMax = uint64_t{1} << 32U;
inline constexpr size_t kBitmapBytesMax = kBitOffsetsMax / 8 + 8;
static_assert(kBitmapBytesMax >= limits::kRedisValueBytesMax);

// The length in bytes of a plain value or a long string; 0 for other types.
[[nodiscard]] size_t string_size(const KeyView& entry);

// A contiguous range of stored bytes within one part.
struct StoredRun {
  size_t offset = SIZE_MAX;  // in the string; SIZE_MAX: there are no more stored bytes
  std::string_view bytes = {};
};
// The first stored bytes at or after the offset. The bytes before them are zeros.
[[nodiscard]] StoredRun run_from(const Tree& parts, size_t offset);
[[nodiscard]] std::string read_parts(const Tree& parts, size_t offset, size_t count);
// Writes at `offset`; the bytes must not cross the end of a part. Returns the number of bytes copied, for
// counting work.
size_t write_part(Tree& parts, size_t offset, std::string_view bytes);

// Reads all bytes of a long string, and counts the work. `entry` may be from an earlier revision. nullopt if
// the key has changed since then, because the history stores only heads.
[[nodiscard]] std::optional<std::string> read_long_string(const Keys& keys, std::string_view ns,
                                                          const KeyView& entry);

}  // namespace patronus
