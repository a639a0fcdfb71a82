// Why leadership was not transferred as requested.
#pragma once

#include <cstdint>

namespace patronus {

enum class TransferFailure : uint8_t {
  // Reported by the leader, so these values are sent over the network.
  kUnknownNode = 1,  // no member has this id
  kLeadsAlready,     // the target is the leader
  kNotVoter,         // a learner can't be elected
  kUnhealthy,        // the leader hasn't heard it for a contact timeout
  kLagging,          // it lacks too many entries
  kDraining,         // it is draining
  kNobody,           // no target was named, and no voter can take over
  // Reported by the node that took the request.
  kNoLeader,  // there is no leader that could transfer leadership
  kTimeout,   // no other node took over in time
  kBusy,      // too many transfer requests are waiting here
  // Never reported: the leader can't tell yet, so it is asked again.
  kNotYet,
};

}  // namespace patronus
