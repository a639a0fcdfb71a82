// What the links between members mean for the failure tolerance and for leadership.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "core/node/links/limits.h"
#include "core/node/links/link_handover.h"
#include "core/node/links/link_matrix.h"

namespace patronus::link_matrix_test {
namespace {

using namespace std::chrono_literals;

// The members are a, b, c and so on, and a leads.
class Links {
 public:
  explicit Links(size_t members) {
    for (size_t i = 0; i < members; ++i) {
      const NodeId id(1, static_cast<char>('a' + i));
      configuration_.members.push_back({id, Incarnation{i + 1}, "", "", MemberState::kVoter});
      rows_.push_back({id});
    }
    for (LinkRow& row : rows_) {
      for (const LinkRow& other : rows_) {
        if (&other != &row) row.links.push_back({other.node, LinkState::kUp, 1'000, 1'000});
      }
    }
  }

  // `pair` has the ids of both ends.
  Links& says(std::string_view pair, LinkState state, uint32_t round_trip_us = 400'000) {
    for (LinkReport& link : row(pair[0]).links) {
      if (link.peer.front() == pair[1]) link = {link.peer, state, round_trip_us, 1'000};
    }
    return *this;
  }
  Links& both_say(std::string_view pair, LinkState state, uint32_t round_trip_us = 400'000) {
    return says(pair, state, round_trip_us).says(std::string{pair[1], pair[0]}, state, round_trip_us);
  }
  Links& cut(std::string_view pair) { return both_say(pair, LinkState::kDown); }
  LinkRow& row(char id) { return rows_.at(static_cast<size_t>(id - 'a')); }

  LinkMatrix matrix() const {
    LinkMatrix::Rows rows{};
    for (size_t i = 0; i < rows_.size(); ++i) rows.at(i) = rows_[i].links.empty() ? nullptr : &rows_[i];
    return {configuration_, rows};
  }
  size_t spare() const {
    return matrix().spare("a", [](const Member&) { return true; });
  }
  bool survives_loss_of(std::string_view lost) const {
    return matrix().keeps_a_leader("a", [&](const Member& member) { return !lost.contains(member.id); });
  }

 private:
  Configuration configuration_;
  std::vector<LinkRow> rows_;
};

TEST(LinkMatrix, WithAllLinksAMinorityMayFail) {
  for (const size_t members : {1U, 3U, 5U, 7U}) EXPECT_EQ(Links(members).spare(), members / 2);
}

TEST(LinkMatrix, TwoFollowersThatAreCutOffFromEachOtherCannotReplaceTheLeader) {
  const Links links = Links(3).cut("bc");
  EXPECT_EQ(links.spare(), 0U);
  EXPECT_FALSE(links.survives_loss_of("a"));
  EXPECT_TRUE(links.survives_loss_of("b"));
}

TEST(LinkMatrix, AFollowerThatIsCutOffFromTheLeaderHelpsToReplaceIt) {
  const Links links = Links(3).cut("ab");
  EXPECT_TRUE(links.survives_loss_of("a"));
  EXPECT_FALSE(links.survives_loss_of("c"));
}

// d reaches a majority, but gets no vote from b or c if their logs are longer.
TEST(LinkMatrix, AnElectionThatDependsOnTheLogsDoesNotCount) {
  EXPECT_FALSE(Links(5).cut("bc").survives_loss_of("ae"));
  EXPECT_EQ(Links(5).cut("bc").spare(), 1U);
}

TEST(LinkMatrix, ALinkIsDownOnlyIfBothEndsSaySo) {
  Links links = Links(3).says("bc", LinkState::kDown).says("cb", LinkState::kUnknown);
  EXPECT_EQ(links.matrix().between("b", "c"), LinkState::kUnknown);
  links.row('c').links.clear();
  EXPECT_EQ(links.matrix().between("b", "c"), LinkState::kUnknown);
  EXPECT_EQ(links.spare(), 1U);
}

TEST(LinkMatrix, TheNodeWithoutAGoodLinkHasTheSlowNetwork) {
  Links links = Links(3).says("ba", LinkState::kSlow);
  EXPECT_FALSE(links.matrix().has_slow_network("a"));
  links.cut("ac");
  EXPECT_TRUE(links.matrix().has_slow_network("a"));
  EXPECT_FALSE(links.matrix().has_slow_network("b"));
}

// The target, or "" if a stays the leader.
std::string successor(const Links& links, const std::vector<Contender>& contenders, uint8_t priority = 0) {
  LinkHandover handover;
  const LinkHandover::Leader self{"a", Instant{}, priority};
  EXPECT_FALSE(handover.review(Instant{}, self, links.matrix(), contenders));
  const auto choice = handover.review(Instant{} + limits::kSlowLinksLast, self, links.matrix(), contenders);
  return choice ? choice->target : "";
}

Links with_slow_leader() {
  return Links(3).both_say("ab", LinkState::kSlow).both_say("ac", LinkState::kSlow);
}

TEST(LinkHandover, GoesToAVoterThatReachesAMajorityMuchSooner) {
  EXPECT_EQ(successor(with_slow_leader(), {{"c"}}), "c");
  EXPECT_EQ(successor(with_slow_leader().both_say("bc", LinkState::kUp, 250'000), {{"c"}}), "");
  EXPECT_EQ(successor(with_slow_leader(), {{.id = "c", .has_bad_links = true}}), "");
}

TEST(LinkHandover, NeitherDistanceNorOneSlowLinkIsAReason) {
  EXPECT_EQ(successor(Links(3).both_say("ab", LinkState::kUp).both_say("ac", LinkState::kUp), {{"c"}}), "");
  EXPECT_EQ(successor(Links(3).both_say("ab", LinkState::kSlow), {{"c"}}), "");
  EXPECT_EQ(successor(Links(3).both_say("ab", LinkState::kSlow).both_say("ac", LinkState::kUnknown), {{"c"}}),
            "");
}

TEST(LinkHandover, StaysInThePreferredZone) {
  constexpr uint8_t kZone = limits::kLeaderZonePriority;
  EXPECT_EQ(successor(with_slow_leader(), {{"b"}}, kZone), "");
  EXPECT_EQ(successor(with_slow_leader(), {{"b"}, {"c", kZone}}, kZone + 5), "c");
}

}  // namespace
}  // namespace patronus::link_matrix_test
