// The client secret for single sign-on, as it is stored in the ProviderRecord.
#pragma once

#include <optional>
#include <string_view>

#include "core/base/archive.h"
#include "io/node/operations/rewrap.h"
#include "io/services/stored_records.h"

namespace patronus::api {

inline constexpr std::string_view kClientSecretPlace = "sso-client-secret";

// Returns the write that re-encrypts the client secret with the active cluster secret; nullopt if none is
// needed.
[[nodiscard]] inline std::optional<BatchOp> rewrapped_client_secret(const StateView& store,
                                                                    auth::ClusterSecrets& secrets) {
  auto record = stored_record<ProviderRecord>(store, kConfigNamespace, kProviderKey);
  if (!record || !rewrap(record->wrapped_secret, kClientSecretPlace, secrets)) return std::nullopt;
  record->change = kRewrapChange;
  return replacement_of(store, kConfigNamespace, kProviderKey, serialized(*record));
}

}  // namespace patronus::api
