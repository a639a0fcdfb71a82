// Helpers for the records that hold a secret encrypted with the cluster secret
// (io/services/settings/wrapped_secrets.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/kv/key_ops.h"
#include "core/state/state_view.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/protocols/auth/secret.h"

namespace patronus::api {

// For the audit log.
inline constexpr const char* kRewrapChange = "encrypted with the new cluster secret";

// Re-encrypts `wrapped` with the active cluster secret. `context` must be the text that it was wrapped with.
// False if it already uses that secret, or if no secret decrypts it.
[[nodiscard]] inline bool rewrap(std::string& wrapped, std::string_view context,
                                 auth::ClusterSecrets& secrets) {
  std::optional<std::string> plain = secrets.active().unwrap(wrapped, context);
  const bool is_under_active = plain.has_value();
  if (!plain) plain = secrets.unwrap(wrapped, context);
  if (!plain) return false;
  if (!is_under_active) wrapped = secrets.wrap(*plain, context);
  auth::wipe(*plain);
  return !is_under_active;
}

// A compare-and-swap that replaces the key's value unless the key changes meanwhile. The key must exist.
[[nodiscard]] inline BatchOp replacement_of(const StateView& state, std::string_view ns, std::string_view key,
                                            std::string value) {
  const uint64_t revision = state.get(ns, key)->mod_revision.value;
  return {std::string(ns),
          {{std::string(key), CompareTarget::kModRevision, CompareRelation::kEqual, revision, Blob()}},
          {{StepKind::kPut, std::string(key), Blob(std::move(value)), ""}},
          std::nullopt};
}

}  // namespace patronus::api
