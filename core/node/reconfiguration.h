// The leader's work for the membership: it judges membership changes before they are logged, and then changes
// the configuration step by step until it is as wanted.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <tuple>

#include "core/node/context.h"
#include "core/node/membership.h"

namespace patronus {

class Reconfiguration : public Duty {
 public:
  explicit Reconfiguration(NodeContext& node) : Duty(node) {}

  void step(Now now, Effects& out);
  // Why this leader doesn't propose the membership change; nullopt if it may.
  [[nodiscard]] std::optional<Outcome> obstacle(Now now, const MemberOp& op) const;

 private:
  bool members_are_those_wanted() const;
  membership::View membership_view(Now now) const;
  std::optional<Outcome> obstacle_to_losing(Now now,
                                            const std::function<bool(const membership::View&)>& may) const;

  // The term, the index of the configuration, and the version of the wanted members.
  using Versions = std::tuple<Term, Index, uint64_t>;

  std::optional<Versions> settled_;          // when the members last were those wanted
  std::map<NodeId, Instant> leaving_since_;  // when this node learnt that a node is leaving
};

}  // namespace patronus
