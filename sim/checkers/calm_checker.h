// Looks at a while in which nothing goes wrong: then nodes must not do anything without a reason, and must
// answer as fast as networks and disks allow. This finds needless elections, restarts, transfers, checkpoints
// and messages, and requests that wait for a timer instead of for their event.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/checkers/checkers.h"
#include "sim/workload/courier.h"
#include "sim/world/host.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"

namespace patronus::sim {

class CalmChecker {
 public:
  CalmChecker(const Profile& profile, const std::vector<std::unique_ptr<Host>>& hosts, const Network& network,
              const Checkers& checkers, const Courier& courier)
      : profile_(profile), hosts_(hosts), network_(network), checkers_(checkers), courier_(courier) {}

  // Nothing goes wrong between these two calls, and only the courier asks for something. Throws Violation.
  void begin(Instant now);
  void end(Instant now) const;

 private:
  struct Counts {
    Instant when;
    uint64_t elections = 0;
    std::vector<uint32_t> boots;  // of each host
    std::vector<bool> voters;
    uint64_t messages = 0;
    uint64_t committed = 0;
    std::vector<uint64_t> checkpoints;  // of each host
    std::vector<uint64_t> log_bytes;
  };
  Counts count(Instant now) const;
  void answers_are_prompt() const;
  void checkpoints_are_due(const Counts& now) const;
  void messages_are_needed(const Counts& now) const;

  const Profile& profile_;
  const std::vector<std::unique_ptr<Host>>& hosts_;
  const Network& network_;
  const Checkers& checkers_;
  const Courier& courier_;
  Counts before_;
};

}  // namespace patronus::sim
