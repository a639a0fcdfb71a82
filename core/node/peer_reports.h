// What other nodes say about who belongs to the cluster. This node's own log may be behind, so it can't judge
// alone whether an unknown node has become a member, or whether it was removed itself. A certificate proves a
// node's name, so this counts names, not data directories. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "core/base/time.h"
#include "core/base/types.h"
#include "core/node/message.h"

namespace patronus {

// Reports expire after limits::kPeerReportsValid.
class PeerReports {
 public:
  // What another node can claim about this one.
  enum class Claim : uint8_t { kRemoved, kDiskRolledBack };
  using Names = std::set<NodeId>;

  // `is_outdated`: the list confirms its members, but denies nobody.
  void lists(const MemberName& by, MembersResponse list, Instant now, bool is_outdated = false);
  void claims(const NodeId& by, Claim what, Instant now);

  // How many other nodes say that `who` is a member, and how many deny it. `who` itself doesn't count, so
  // nobody can pass for a member with the certificate of a single node.
  // `later_than`: index of this node's latest configuration. A node that denies it without knowing a later
  // one may be behind, and doesn't count. nullopt: all nodes count.
  // `confirmed_since`: who said earlier that `who` is a member doesn't count, since it may have been removed.
  struct Opinions {
    size_t in_favour = 0;
    size_t against = 0;
    NodeId denier;  // one of those that are against
  };
  [[nodiscard]] Opinions on(const MemberName& who, std::optional<Index> later_than, Instant now,
                            Instant confirmed_since = {}) const;
  // True if another node has said since `since` that `who` is a member.
  [[nodiscard]] bool is_confirmed(const MemberName& who, Instant since) const;
  // When `by` last claimed it; nullopt if never.
  [[nodiscard]] std::optional<Instant> claimed_at(const NodeId& by, Claim what) const;
  // True if there are lists, so that on() can say something.
  [[nodiscard]] bool has_lists(Instant now) const;
  [[nodiscard]] bool has_list_of(const NodeId& by, Instant now) const;
  // True if any node except `but` has said who the members are, and counts itself among them. One that
  // doesn't may be joining, like this node, with a state that is just as old. Outdated lists don't count.
  [[nodiscard]] bool has_list_of_member(const NodeId& but, Instant now) const;
  // Since when this node has been ignoring the requests of `id`. Call it whenever one is ignored.
  [[nodiscard]] Instant refused_since(const NodeId& id, Instant now);
  // The nodes that claim it.
  [[nodiscard]] Names that_claim(Claim what, Instant now) const;
  // True if at least `needed` of the known nodes claim it, or at least `needed` nodes of any kind, but no
  // fewer than two.
  [[nodiscard]] bool agree(Claim what, size_t needed, const Names& known, Instant now) const;

  // Nodes whose requests were ignored within limits::kPeerReportsValid.
  [[nodiscard]] Names refused(Instant now) const;

  // True at most once in limits::kRefusedPeerInterval for each node and subject, so that nobody can flood the
  // log.
  enum class Subject : uint8_t { kUnknownNode, kRefused, kOtherCluster };
  [[nodiscard]] bool may_log(Subject subject, const NodeId& about, Instant now);

 private:
  struct Report {
    Instant last;  // last change of this report; the oldest one is evicted
    std::optional<Instant> listed_at;
    MembersResponse list;
    bool lists_itself = false;
    bool is_outdated = false;
    std::array<std::optional<Instant>, 2> claimed_at;
    std::optional<Instant> refused_at;  // the last time
    Instant refused_since;
    std::array<std::optional<Instant>, 3> logged_at;
  };
  Report& report_of(const NodeId& id, Instant now);

  std::map<NodeId, Report> reports_;
  std::optional<Instant> listed_at_;  // the latest of all lists
};

}  // namespace patronus
