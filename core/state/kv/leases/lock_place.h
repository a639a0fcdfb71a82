// The names of places in the queues of locks, which are keys in kLockNamespace (leases.cpp).
#pragma once

#include <string>
#include <string_view>

#include "core/base/types.h"
#include "core/state/kv/leases/lease_ops.h"

namespace patronus {

// Lower than all characters that a lock's name may have, so that the places of one lock follow each other.
inline constexpr char kPlaceSeparator = '\n';

inline std::string place_key(std::string_view lock, FencingToken token) {
  return std::string(lock) + kPlaceSeparator + to_hex(token.value);
}

}  // namespace patronus
