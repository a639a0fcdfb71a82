#include "sim/checkers/version_checks.h"

#include <string>

#include "sim/world/host.h"
#include "sim/world/violation.h"

namespace patronus::sim {

void check_version(const Entry& entry, const Store& before, const std::vector<std::unique_ptr<Host>>& hosts) {
  if (entry.kind != EntryKind::kCommand) return;
  const protocol::Version needed = protocol_of_command(entry.payload.view());
  if (needed <= before.version()) return;
  const std::string what =
      "entry " + std::to_string(entry.index.value) + " needs version " + std::to_string(needed);
  if (!raises_version(entry.payload.view())) throw Violation("versions", what + ", which the cluster lacks");
  if (before.is_version_held()) throw Violation("versions", what + ", although the upgrade is held");
  for (const auto& host : hosts) {
    if (before.members().configuration().is_member(host->name(), host->disk().incarnation()) &&
        host->boots() > 0 && host->newest_version() < needed)
      throw Violation("versions", what + ", which " + host->name() + " has never run");
  }
}

void check_no_alarm(const Host& host) {
  if (host.node().comparison().has_doubts())
    throw Violation("false alarm", host.name() + " believes that the states of nodes differ");
}

}  // namespace patronus::sim
