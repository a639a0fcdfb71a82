// The SD-WAN's parts of BundledStorage.
#pragma once

#include "io/storage/bundled_storage.h"

namespace patronus::sdwan {

[[nodiscard]] std::span<const SqlTable> sql_tables();
[[nodiscard]] std::vector<Revocation> revocations(const StateView& restored, const StateView& later,
                                                  const std::function<uint64_t()>& random);

}  // namespace patronus::sdwan
