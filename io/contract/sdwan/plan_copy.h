// A site agent's copy of its plan. The plan lists the pairs (a policy and a peer site) that the agent must
// route, and is divided into numbered parts. The agent sends the digests of its parts, and a node responds
// with the parts that differ. So any node can continue where another node stopped.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/contract/sdwan/site_agent.h"

namespace patronus::contract {

// Maps a part's number to its digest. Parts without pairs are omitted.
using PartDigests = std::map<uint32_t, uint64_t>;
[[nodiscard]] std::string encode_digests(const PartDigests& digests);
// Parses PlanRequest::digests; nullopt if the text is invalid.
[[nodiscard]] std::optional<PartDigests> decode_digests(std::string_view text);
// Reads 16 hexadecimal digits: a digest, or a path's id.
[[nodiscard]] std::optional<uint64_t> parse_hex_id(std::string_view text);

class PlanCopy {
 public:
  using PairId = std::pair<std::string, std::string>;  // PlannedPair::policy and peer
  struct Difference {
    bool has_site = false;        // site() has changed
    std::vector<PairId> changed;  // changed or new pairs, even if only `recorded` has changed
    std::vector<PairId> removed;
  };

  // The next request for changes. The caller fills in `status` and `wait_seconds`.
  [[nodiscard]] PlanRequest request() const;
  Difference take(PlanChanges changes);
  // The whole plan, for storing on disk. To load it, pass it to take() of an empty PlanCopy.
  [[nodiscard]] PlanChanges whole() const;

  // False until a response has said that no further parts differ. Until then, pairs may be missing.
  [[nodiscard]] bool is_complete() const { return is_complete_; }
  [[nodiscard]] const PlannedSite& site() const { return site_; }
  [[nodiscard]] const std::map<PairId, PlannedPair>& pairs() const { return pairs_; }

 private:
  void replace_part(PlanPart part, Difference& difference);

  PlannedSite site_;
  std::string site_digest_;
  PartDigests digests_;
  std::map<uint32_t, std::vector<PairId>> parts_;
  std::map<PairId, PlannedPair> pairs_;
  bool is_complete_ = false;
};

}  // namespace patronus::contract
