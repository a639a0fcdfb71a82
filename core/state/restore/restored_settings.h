// The settings that a restore of some namespaces gives them. A namespace that has settings keeps them. One
// that is restored in place gets the snapshot's. A copy under another name is never more open than its
// original.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/state/kv/keys.h"
#include "core/state/restore/restore_ops.h"
#include "core/state/rights/registry.h"

namespace patronus {

// Those of a snapshot, by namespace.
using SavedSettings = Registry::ByName<NamespaceSettings>;

// What to store for a namespace that is restored in place, given the snapshot's settings; nullopt if it keeps
// what it has. One that is private stays so.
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
