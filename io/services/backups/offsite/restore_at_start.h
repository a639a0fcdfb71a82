// PATRONUS_RESTORE: an empty node restores a lost cluster before it starts.
#pragma once

#include <functional>
#include <string>

#include "core/base/result.h"
#include "io/contract/settings/config.h"

namespace patronus::backup {

// Gives patronusctl the node's cluster secrets, which may come from any source of settings.
inline constexpr const char* kRestoreSecretsVariable = "PATRONUS_BACKUP_RESTORE_SECRETS";

// Runs patronusctl to restore into the data directory, if that is empty and the setting names this node. If a
// configured peer belongs to a cluster, nothing is restored, and this node will join that cluster. Uses
// the patronusctl beside this program, else the one in PATH. `say` gets progress lines. After an error the
// node must not start. Call it before the process starts threads.
Result<> restore_at_start(const Config& config, const std::function<void(const std::string&)>& say);

}  // namespace patronus::backup
