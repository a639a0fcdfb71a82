// The log operations for upgrades: the cluster's version rises, unless an operator holds it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/protocol.h"
#include "core/state/kv/key_ops.h"
#include "core/state/system_data.h"

namespace patronus {

// From this entry on, apply() behaves as this version defines. Earlier releases can't decode the entry, so
// they stop at it. The version never decreases.
struct RaiseVersionOp {
  static constexpr uint8_t kTag = 10;
  protocol::Version version = protocol::kNewest;

  void serialize(auto& ar) {
    ar(version);
    ar.check(version > protocol::kOldest && version <= UINT8_MAX);
    ar.needs(version);
  }
  friend bool operator==(const RaiseVersionOp&, const RaiseVersionOp&) = default;
};

inline constexpr std::string_view kHoldKey = "hold";

// Returns the write that begins or ends an operator's hold, which keeps the cluster's version from rising.
[[nodiscard]] inline BatchOp hold_version(bool holds) {
  const BatchStep step{holds ? StepKind::kPut : StepKind::kDelete, std::string(kHoldKey), {}, {}};
  return {std::string(kUpgradeNamespace), {}, {step}, std::nullopt};
}

}  // namespace patronus
