// An agent's copy of its plan. The agent sends the digests of the parts that it has, and a node responds with
// the parts that differ. So any node can continue where another one stopped.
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

// By the part's number. A part without pairs has none.
using PartDigests = std::map<uint32_t, uint64_t>;
[[nodiscard]] std::string encode_digests(const PartDigests& digests);
// nullopt: the text is not PlanRequest::digests.
[[nodiscard]] std::optional<PartDigests> decode_digests(std::string_view text);
// Reads 16 hexadecimal digits: a digest, or a path's id.
[[nodiscard]] std::optional<uint64_t> parse_hex_id(std::string_view text);

class PlanCopy {
 public:
  using PairId = std::pair<std::string, std::string>;  // PlannedPair::policy and peer
  struct Difference {
    bool has_site = false;        // site() has changed
    std::vector<PairId> changed;  // or new; also if only `recorded` has changed
    std::vector<PairId> removed;
  };

  // The caller adds its status, and how long to wait.
  [[nodiscard]] PlanRequest request() const;
  Difference take(PlanChanges changes);
  // All of it, to be stored. take() of an empty copy reads it.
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
