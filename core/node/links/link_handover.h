// Decides whether a leader should hand over because it reaches its majority only through slow links.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/node/links/link_matrix.h"
#include "core/node/transfer_policy.h"

namespace patronus {

class LinkHandover {
 public:
  struct Leader {
    NodeId id;
    Instant since;
    uint8_t priority = 0;
    LogSpace room = LogSpace::kPlenty;
  };
  // Call it regularly while this node leads. If this returns a choice, the caller must start the transfer.
  [[nodiscard]] std::optional<TransferPolicy::Choice> review(Instant now, const Leader& self,
                                                             const LinkMatrix& links,
                                                             const std::vector<Contender>& contenders);

 private:
  std::optional<Instant> slow_since_;
  Instant not_before_;
};

}  // namespace patronus
