#include "core/node/links/link_matrix.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstdint>

#include "core/base/mutant.h"
#include "core/raft/quorum.h"

namespace patronus {

const LinkRow* LinkMatrix::row(const NodeId& id) const {
  const auto found = std::ranges::find_if(
      rows_, [&](const LinkRow* known) { return known != nullptr && known->node == id; });
  return found == rows_.end() ? nullptr : *found;
}

LinkState LinkMatrix::between(const NodeId& a, const NodeId& b) const {
  const auto said_by = [this](const NodeId& from, const NodeId& to) {
    const LinkRow* own = row(from);
    return own == nullptr ? LinkState::kUnknown : own->state_of(to);
  };
  const LinkState there = said_by(a, b);
  const LinkState back = said_by(b, a);
  if (there == back) return there;
  for (const LinkState state : {LinkState::kSlow, LinkState::kUp}) {
    if (there == state || back == state) return state;
  }
  return LinkState::kUnknown;
}

bool LinkMatrix::has_broken_link(const NodeId& id) const {
  return std::ranges::any_of(configuration_.members,
                             [&](const Member& other) { return between(id, other.id) == LinkState::kDown; });
}

bool LinkMatrix::has_slow_network(const NodeId& id) const {
  const auto count = [&](LinkState state) {
    return std::ranges::count_if(configuration_.members,
                                 [&](const Member& other) { return between(id, other.id) == state; });
  };
  const auto slow = count(LinkState::kSlow);
  return slow > 0 && slow + count(LinkState::kDown) > 1 && count(LinkState::kUp) == 0;
}

bool LinkMatrix::needs_slow_links(const NodeId& id) const {
  const auto has_majority_with = [&](LinkState also) {
    return quorum::has_majority(configuration_, [&](const Member& other) {
      const LinkState state = between(id, other.id);
      return other.id == id || state == LinkState::kUp || state == also;
    });
  };
  return has_majority_with(LinkState::kSlow) && !has_majority_with(LinkState::kUnknown);
}

std::optional<Duration> LinkMatrix::time_to_majority(const NodeId& id) const {
  const LinkRow* own = row(id);
  if (own == nullptr) return std::nullopt;
  // The times are negated, because reached_by_majority() looks for the highest value.
  const auto reached = quorum::reached_by_majority<int64_t>(configuration_, [&](const Member& other) {
    if (other.id == id) return int64_t{0};
    const LinkReport* link = own->link_to(other.id);
    return link != nullptr && link->responds() ? -int64_t{link->round_trip_us} : INT64_MIN;
  });
  if (reached == INT64_MIN) return std::nullopt;
  return std::chrono::microseconds(-reached);
}

LinkMatrix::Set LinkMatrix::bit_of(const Member& member) const {
  return 1U << static_cast<size_t>(&member - configuration_.members.data());
}

LinkMatrix::Set LinkMatrix::set_of(const Selection& holds) const {
  Set set = 0;
  for (const Member& member : configuration_.members) set |= holds(member) ? bit_of(member) : 0;
  return set;
}

bool LinkMatrix::is_majority(Set members) const {
  return quorum::has_majority(configuration_,
                              [&](const Member& member) { return (members & bit_of(member)) != 0; });
}

LinkMatrix::Neighbours LinkMatrix::neighbours() const {
  Neighbours all{};
  for (size_t i = 0; i < configuration_.members.size(); ++i) {
    all.at(i) = set_of([&](const Member& other) {
      return between(configuration_.members[i].id, other.id) != LinkState::kDown ||
             MUTANT(kIgnoreBrokenLinks);
    });
  }
  return all;
}

// A voter refuses a candidate whose log is shorter than its own. So a member that can't win may still have
// the longest log, and then gives its vote to nobody. An election is certain to succeed only among members of
// which each reaches a majority of the others.
bool LinkMatrix::keeps_a_leader(const NodeId& leader, Set left, const Neighbours& linked) const {
  const std::vector<Member>& members = configuration_.members;
  const auto wins = [&](size_t i) { return (left >> i & 1U) != 0 && is_majority(left & linked.at(i)); };
  for (size_t i = 0; i < members.size(); ++i) {
    if (members[i].id == leader && wins(i)) return true;
  }
  for (Set before = 0; before != left;) {
    before = left;
    for (size_t i = 0; i < members.size(); ++i) left &= wins(i) ? ~0U : ~(1U << i);
  }
  return left != 0;
}

bool LinkMatrix::keeps_a_leader(const NodeId& leader, const Selection& is_left) const {
  return keeps_a_leader(leader, set_of(is_left), neighbours());
}

size_t LinkMatrix::spare(const NodeId& leader, const Selection& is_left) const {
  size_t most = quorum::spare(configuration_, is_left);
  if (std::ranges::none_of(configuration_.members,
                           [&](const Member& member) { return has_broken_link(member.id); }))
    return most;
  const Set left = set_of(is_left);
  const Neighbours linked = neighbours();
  for (Set lost = 0; lost <= left && most > 0; ++lost) {
    const auto count = static_cast<size_t>(std::popcount(lost));
    if ((lost & ~left) == 0 && count <= most && !keeps_a_leader(leader, left & ~lost, linked))
      most = std::max<size_t>(count, 1) - 1;
  }
  return most;
}

}  // namespace patronus
