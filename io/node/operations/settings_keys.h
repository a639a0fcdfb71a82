// Helpers for the operations on namespaces, groups and the cluster's settings. Each of these objects is
// stored as a key in a system namespace (core/state/rights/registry.h).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/kv/key_ops.h"
#include "core/state/state_view.h"
#include "io/node/operations/call.h"
#include "io/node/operations/problem.h"

namespace patronus::api {

// The key's mod_revision; 0 if it doesn't exist.
[[nodiscard]] Index revision_of_key(const StateView& store, std::string_view ns, std::string_view key);

// Like write_conditions(). It also takes If-Match: "0", which is the ETag of settings that nobody has set.
Checked<Expected> settings_conditions(const http::Request& request);
// The 412 response for settings whose revision is `present` instead of the expected revision.
[[nodiscard]] Problem settings_changed(Index present);

// A batch that stores the value, or deletes the key if `value` is nullopt.
[[nodiscard]] BatchOp settings_batch(std::string_view ns, const std::string& key,
                                     std::optional<std::string>&& value, const Expected& expected);
// Writes such a batch with the request's If-Match, If-None-Match and Idempotency-Key. After a success,
// `respond` gets the key's new revisions, which are 0 if it was deleted.
[[nodiscard]] Step write_settings_key(const StateView& store, const Call& call, std::string_view ns,
                                      const std::string& key, std::optional<std::string>&& value,
                                      std::function<Step(const Record& stored)>&& respond);

// The sum of all namespaces' own history budgets.
[[nodiscard]] uint64_t history_budgets(const Registry& registry);

}  // namespace patronus::api
