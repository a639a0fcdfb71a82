// Invitations claim each site once, revocations last, and rows go with their sites and pairs.
#include "core/state/sdwan/site_agents.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/core/state/feeder.h"
#include "tests/core/state/store_copies.h"

namespace patronus::test::site_agents_test {
namespace {

using Verdict = EndRouting::Verdict;

// The policy p leads from the sites a and b, which have the tag shop, to the hub.
class SiteAgentRows : public testing::Test {
 protected:
  SiteAgentRows() {
    for (const protocol::Version next : {protocol::kSiteDetails, protocol::kSiteRouting})
      (void)feeder_.write(RaiseVersionOp{next});
    for (const char* id : {"a", "b", "hub"}) put_site(id, true, {"shop"});
    put_policy("", "shop");
    EXPECT_EQ(invite("all", {"a", "b", "hub"}), Outcome::kOk);
  }
  const Tables& tables() const { return feeder_.store.tables(); }
  void change(TableOp op) { ASSERT_EQ(feeder_.write(std::move(op)).outcome, Outcome::kOk); }
  Outcome write(SiteAgentOp op, int64_t lease_ms = 0) {
    return feeder_.write(std::move(op), {}, lease_ms).outcome;
  }
  void put_site(const std::string& id, bool create, std::vector<std::string> tags) {
    change(PutSiteOp{
        id, create, {id, {{id + ":1", "dsl", 0}}, create ? 1U : 0U}, {}, {std::move(tags), {}, {}}});
  }
  void put_policy(const std::string& source, const std::string& tag) {
    PolicyFields fields{"p", true, source, "hub", PathPreference::kScore, {}, {}, {}, tag};
    change(PutPolicyOp{"p", tables().policy("p") == nullptr, fields, {}});
  }
  Outcome invite(const std::string& id, std::vector<std::string> sites, int64_t life_ms = 1'000) {
    return write(InviteSitesOp{id, "hash", std::move(sites), life_ms});
  }
  Outcome claim(const std::string& invitation, const std::string& site, const std::string& credential) {
    return write(ClaimSiteOp{invitation, site, credential, {"host", "1", RoutingMode::kOn}});
  }
  Index claim_of(const std::string& site) const { return tables().agents().agents.find(site)->revision; }
  void report(const std::string& site, const std::string& peer, AppliedRoute applied = {}) {
    ASSERT_EQ(write(AgentReportsOp{{}, {{site, claim_of(site), "p", peer, std::move(applied)}}}),
              Outcome::kOk);
  }
  uint32_t generation(const std::string& site) const { return tables().site(site)->fields.key_generation; }
  Verdict verdict(PairEnd end = PairEnd::kSource, int64_t lease_ms = 0) const {
    return routing_at(tables(), tables().pair(*tables().policy("p"), "a").value(), end, lease_ms).verdict;
  }
  // Also shows that the rows can be loaded.
  size_t route_rows() const { return copy_of(feeder_.store).tables().agents().routes.size(); }

  feeder::Feeder feeder_;
};

TEST_F(SiteAgentRows, AnInvitationClaimsEachOfItsSitesOnce) {
  EXPECT_EQ(claim("all", "a", "first"), Outcome::kOk);
  const Index claimed = claim_of("a");
  EXPECT_EQ(claim("all", "a", "first"), Outcome::kOk);
  EXPECT_EQ(claim_of("a"), claimed);
  EXPECT_EQ(claim("all", "a", "second"), Outcome::kExists);
  EXPECT_EQ(claim("all", "b", "second"), Outcome::kOk);
  EXPECT_EQ(generation("a"), 1U);

  EXPECT_EQ(invite("one", {"a"}), Outcome::kOk);
  EXPECT_EQ(claim("one", "hub", "third"), Outcome::kNoSuchSite);
  EXPECT_EQ(claim("one", "a", "third"), Outcome::kOk);
  EXPECT_EQ(generation("a"), 2U) << "the replaced machine has the old key";
}

TEST_F(SiteAgentRows, AWithdrawnOrExpiredInvitationClaimsNothing) {
  EXPECT_EQ(write(WithdrawInvitationOp{"all"}), Outcome::kOk);
  EXPECT_EQ(claim("all", "a", "first"), Outcome::kNotFound);
  EXPECT_EQ(invite("brief", {"a"}, 0), Outcome::kOk);
  EXPECT_EQ(claim("brief", "a", "first"), Outcome::kNotFound);
  EXPECT_EQ(invite("next", {"a"}), Outcome::kOk);
  EXPECT_FALSE(tables().agents().invitations.contains("brief"));
  EXPECT_EQ(invite("unordered", {"b", "a"}), Outcome::kRefused);
}

TEST_F(SiteAgentRows, InvitationsTogetherNameALimitedNumberOfSites) {
  std::vector<std::string> most;
  most.reserve(limits::kSitesMax);
  for (size_t i = 0; i < limits::kSitesMax; ++i) most.push_back(std::to_string(100'000 + i));
  for (const char* id : {"1", "2", "3"}) EXPECT_EQ(invite(id, most), Outcome::kOk);
  EXPECT_EQ(invite("4", most), Outcome::kLimitReached);
  EXPECT_EQ(write(WithdrawInvitationOp{"all"}), Outcome::kOk);
  EXPECT_EQ(invite("4", most), Outcome::kOk);
}

TEST_F(SiteAgentRows, ARevocationEndsTheCredentialTheKeyAndEarlierInvitations) {
  EXPECT_EQ(write(RevokeAgentOp{"a"}), Outcome::kNotFound);
  EXPECT_EQ(claim("all", "a", "first"), Outcome::kOk);
  const Index claimed = claim_of("a");
  EXPECT_EQ(invite("early", {"a"}), Outcome::kOk);
  EXPECT_EQ(write(RevokeAgentOp{"a"}), Outcome::kOk);
  EXPECT_EQ(generation("a"), 2U);
  EXPECT_EQ(tables().site("a")->fields.details.tags, std::vector<std::string>{"shop"});
  EXPECT_EQ(claim("early", "a", "second"), Outcome::kExists);
  EXPECT_EQ(invite("late", {"a"}), Outcome::kOk);
  EXPECT_EQ(claim("late", "a", "first"), Outcome::kSuperseded);
  EXPECT_EQ(claim("late", "a", "second"), Outcome::kOk);
  // A node may still have had these to write.
  EXPECT_EQ(feeder_.write(SiteAgentOp{AgentReportsOp{{{"a", claimed}}, {{"a", claimed, "p", "hub"}}}}).number,
            0U);
}

TEST_F(SiteAgentRows, APutRevivesNoKeyOfASiteThatHasHadAnAgent) {
  const auto put = [&](const std::string& id, uint32_t desired) {
    change(PutSiteOp{id, false, {id, {{id + ":1", "dsl", 0}}, desired}, {}});
    return generation(id);
  };
  EXPECT_EQ(claim("all", "a", "first"), Outcome::kOk);
  EXPECT_EQ(write(RevokeAgentOp{"a"}), Outcome::kOk);
  EXPECT_EQ(put("a", 1), 2U);
  EXPECT_EQ(put("a", 3), 3U);
  EXPECT_EQ(put("b", 2), 2U);
  EXPECT_EQ(put("b", 1), 1U);
}

TEST_F(SiteAgentRows, ARestoreRevivesNoAgentAndNoKey) {
  EXPECT_EQ(claim("all", "a", "first"), Outcome::kOk);
  const Tables earlier = tables();
  put_site("new", true, {"shop"});
  EXPECT_EQ(invite("new", {"new"}), Outcome::kOk);
  EXPECT_EQ(claim("new", "new", "second"), Outcome::kOk);
  report("new", "hub");
  EXPECT_EQ(write(RevokeAgentOp{"a"}), Outcome::kOk);
  Tables restored = tables();
  RestoreCounts counts;
  restored.become(earlier, feeder_.store.applied().next(), counts);
  EXPECT_EQ(restored.agents().active("a"), nullptr);
  EXPECT_EQ(restored.site("a")->fields.key_generation, 2U);
  EXPECT_FALSE(restored.agents().agents.contains("new"));
  EXPECT_EQ(restored.agents().routes.size(), 0U);
}

TEST_F(SiteAgentRows, RowsGoWithTheirSiteOrPair) {
  for (const char* site : {"a", "b", "hub"}) EXPECT_EQ(claim("all", site, site), Outcome::kOk);
  report("a", "hub");
  report("hub", "b");
  report("a", "b");
  EXPECT_EQ(route_rows(), 2U);
  change(DeleteSiteOp{"b", {}});
  EXPECT_EQ(route_rows(), 1U);
  put_site("b", true, {});
  EXPECT_EQ(claim("all", "b", "again"), Outcome::kExists) << "the invitation is older than this site";
  put_policy("a", "");
  EXPECT_EQ(route_rows(), 1U);
  put_policy("b", "");
  EXPECT_EQ(route_rows(), 0U);
  report("hub", "b");
  change(DeletePolicyOp{"p", {}});
  EXPECT_EQ(route_rows(), 0U);
}

TEST_F(SiteAgentRows, EachEndIsComparedWithTheSelectedPath) {
  EXPECT_EQ(verdict(), Verdict::kNoAgent);
  EXPECT_EQ(claim("all", "a", "first"), Outcome::kOk);
  EXPECT_EQ(verdict(), Verdict::kNotRouting);
  const PathKey path{"a", "a:1", "hub", "hub:1"};
  change(VerdictsOp{{}, {{path, PathStatus::kUp, 1'000, 0, 0, 90}}});
  EXPECT_EQ(verdict(), Verdict::kDiffers);
  for (const auto& [applied, expected] : std::vector<std::pair<AppliedRoute, Verdict>>{
           {{RouteState::kLeftDeadLine, 7}, Verdict::kDiffers},
           {{RouteState::kFailed, path_number(path)}, Verdict::kDiffers},
           {{RouteState::kNothingToRoute}, Verdict::kNotRouting},
           {{RouteState::kApplied, path_number(path)}, Verdict::kApplied}}) {
    report("a", "hub", applied);
    EXPECT_EQ(verdict(), expected);
  }
  EXPECT_EQ(verdict(PairEnd::kDestination), Verdict::kNoAgent);
  EXPECT_EQ(verdict(PairEnd::kSource, limits::kAgentSilenceMs), Verdict::kSilent);
  EXPECT_EQ(write(AgentReportsOp{{{"a", claim_of("a"), {"host", "1", RoutingMode::kDryRun}}}, {}}, 1),
            Outcome::kOk);
  EXPECT_EQ(verdict(PairEnd::kSource, limits::kAgentSilenceMs), Verdict::kNotRouting);
}

TEST_F(SiteAgentRows, AReachIsStoredAndItsKeyKeepsItsAge) {
  (void)feeder_.write(RaiseVersionOp{protocol::kUplinks});
  AgentReach reach{"key"};
  ASSERT_EQ(write(ClaimSiteOp{"all", "a", "first", {}, reach}), Outcome::kOk);
  reach.learned = {"", "192.0.2.1"};
  ASSERT_EQ(write(AgentReportsOp{{{"a", claim_of("a"), {}, reach}}, {}}), Outcome::kOk);
  const SiteAgent loaded = *copy_of(feeder_.store).tables().agents().active("a");
  EXPECT_EQ(loaded.reach, reach);
  EXPECT_EQ(loaded.key_revision, claim_of("a"));
}

}  // namespace
}  // namespace patronus::test::site_agents_test
