#include "sim/trials/node_alone.h"

#include <string>

namespace patronus::sim {

std::vector<Member> NodeAlone::voters(size_t count) {
  std::vector<Member> members;
  for (size_t i = 1; i <= count; ++i) {
    const NodeId id = "n" + std::to_string(i);
    members.push_back({id, Incarnation{100 + i}, id + ":7443", id + ":8443", MemberState::kVoter});
  }
  return members;
}

Boot NodeAlone::empty_boot(const Member& self) {
  Boot boot;
  boot.id = self.id;
  boot.incarnation = self.incarnation;
  boot.peer_address = self.peer_address;
  boot.api_address = self.api_address;
  boot.election_timeout = kElectionTimeout;
  boot.heartbeat_interval = kHeartbeat;
  boot.seed = 5;
  return boot;
}

}  // namespace patronus::sim
