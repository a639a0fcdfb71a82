// How openapi.json describes keys.
#pragma once

#include "io/node/operations/schemas.h"

namespace patronus::api {

inline constexpr Schema kCollectionType = one_of("hash set list zset stream");

// One key, and a page of a list.
extern const Object kItemWithLife;
extern const Object kItems;

}  // namespace patronus::api
