// Decides which settings namespaces get in a partial restore. A namespace that has settings keeps them.
// Otherwise, a namespace that is restored under its own name gets the snapshot's settings. A copy under
// another name never gives more access than its original.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/state/kv/keys.h"
#include "core/state/restore/restore_ops.h"
#include "core/state/rights/registry.h"

namespace patronus {

// The settings in a snapshot, by namespace.
using SavedSettings = Registry::ByName<NamespaceSettings>;

// Returns the settings to store for a namespace that is restored under its own name; nullopt if it keeps its
// current settings. `saved` is from the snapshot. A private namespace stays private.
[[nodiscard]] std::optional<NamespaceSettings> settings_in_place(std::string_view ns, NamespaceSettings saved,
                                                                 const Registry& present);

// The settings to store for the destination; nullopt if it keeps what it has.
[[nodiscard]] std::optional<NamespaceSettings> restored_settings(const RestoredNamespace& names,
                                                                 const SavedSettings& saved,
                                                                 const Keys& present);

// Why the destination of a copy is more open than the original, as a sentence; nullopt if it isn't.
[[nodiscard]] std::optional<std::string> check_exposure(const RestoredNamespace& names,
                                                        const SavedSettings& saved, const Keys& present);

}  // namespace patronus
