// Checks that a target has the keys of namespaces, and that they are recent.
#pragma once

#include <string>

#include "io/services/backups/offsite/copy_state.h"
#include "io/services/backups/offsite/verify.h"

namespace patronus::backup {

struct KeysReport {
  bool ok = false;
  std::string detail;  // for the operator: where the keys are and how old, or the error
};
// Unless the archive contains the node's last checkpoint, this fetches the node's newest copy of the state
// and checks it, with one part in memory. `database` is that of the node.
[[nodiscard]] KeysReport verify_keys(const Verify& what, const DatabaseMeta& database,
                                     const StateTarget& target);

}  // namespace patronus::backup
