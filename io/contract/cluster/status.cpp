#include "io/contract/cluster/status.h"

namespace patronus {

std::string_view write_service_name(WriteService service) {
  static constexpr std::string_view kNames[] = {"served", "no_leader", "no_quorum", "disks_full"};
  return kNames[static_cast<size_t>(service)];
}

std::string_view if_lost_name(IfLost outcome) {
  static constexpr std::string_view kNames[] = {"continues", "no_spare", "stops"};
  return kNames[static_cast<size_t>(outcome)];
}

}  // namespace patronus
