// Finds objects that an archive lacks, from the lists alone. It needs no key, and reads no object.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/storage/archive/archive.h"

namespace patronus::archive {

struct Damage {
  Index index;       // of the base, or of the first entry that is missing
  std::string text;  // what can't be restored
};

struct Inspection {
  std::vector<Damage> damages;  // the latest ones, in ascending order
};

Result<bool> has_all_parts(Archive& archive, const BaseName& base, size_t part_bytes);
[[nodiscard]] Damage damage_of(const BaseName& incomplete);

// Lists the whole log. A gap that the next base declares doesn't count as damage.
Result<Inspection> inspect(Archive& archive, size_t part_bytes);

}  // namespace patronus::archive
