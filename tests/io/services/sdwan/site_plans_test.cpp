// An agent's copy equals its plan whatever has happened, and a switch costs a hub one part.
#include "io/services/sdwan/site_plans.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "io/contract/sdwan/plan_copy.h"
#include "sim/world/sim_crypto.h"
#include "tests/core/state/agent_life.h"
#include "tests/core/state/feeder.h"
#include "tests/core/state/store_copies.h"
#include "tests/core/state/table_life.h"

namespace patronus::api::site_plans_test {
namespace {

using contract::PlanCopy;

// Returns how many pairs were sent, and 1 for the site.
size_t catch_up(PlanCopy& copy, SitePlans& plans, const Store& store, const std::string& site) {
  sim::SimCrypto crypto("secret", 1);
  size_t sent = 0;
  for (bool more = true; more;) {
    const contract::PlanRequest request = copy.request();
    contract::PlanChanges changes =
        plans.changes(store, crypto, *store.tables().site(site),
                      {request.site_digest, contract::decode_digests(request.digests).value()});
    sent += changes.site ? 1U : 0U;
    for (const contract::PlanPart& part : changes.parts) sent += std::max<size_t>(part.pairs.size(), 1);
    more = changes.more;
    copy.take(std::move(changes));
  }
  return sent;
}

// The order of fallback paths is that of the time when the pair was sent.
std::map<PlanCopy::PairId, contract::PlannedPair> without_order(const PlanCopy& copy) {
  auto pairs = copy.pairs();
  for (auto& [id, pair] : pairs) std::ranges::sort(pair.paths, {}, &contract::PlannedPath::id);
  return pairs;
}

void apply_random_entry(test::TableLife& life, Store& store) {
  Entry entry = life.next(store);
  if (entry.kind == EntryKind::kCommand) {
    Command command = decode_command(entry.payload.view()).value();
    if (store.version() < protocol::kSiteRouting) {
      command.op = RaiseVersionOp{static_cast<protocol::Version>(store.version() + 1)};
    } else if (life.pick(3) == 0) {
      command.op = test::random_agent_op(store.tables(), [&](uint64_t bound) { return life.pick(bound); });
    }
    entry.payload = Blob(encode_command(command));
  }
  (void)store.apply(entry);
}

TEST(SitePlanCopies, FollowEveryHistoryAndAreWokenForEachChange) {
  size_t pairs_compared = 0;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    test::TableLife life(seed);
    Store store;
    SitePlans plans;
    std::map<std::pair<std::string, Index>, PlanCopy> copies;
    for (int step = 0; step < 400; ++step) {
      apply_random_entry(life, store);
      plans.follow(store);
      const std::optional<std::set<std::string>> news = plans.take_news();
      for (const auto& [site, agent] : store.tables().agents().agents.rows()) {
        if (agent.is_revoked) continue;
        PlanCopy& copy = copies[{site, agent.revision}];
        const bool may_change = !copy.is_complete() || !news || news->contains(site);
        ASSERT_TRUE(catch_up(copy, plans, store, site) == 0 || may_change) << step;
        SitePlans other_node;
        ASSERT_EQ(catch_up(copy, other_node, store, site), 0U) << step;
        PlanCopy fresh;
        catch_up(fresh, other_node, store, site);
        ASSERT_TRUE(without_order(copy) == without_order(fresh) && copy.site() == fresh.site()) << step;
        pairs_compared += copy.pairs().size();
      }
      if (step % 20 == 0) (void)test::copy_of(store);
    }
  }
  EXPECT_GT(pairs_compared, 500U);
}

TEST(SitePlanCopies, ASwitchCostsAHubOnePart) {
  constexpr size_t kShops = 4'000;
  feeder::Feeder log;
  const auto write = [&](WriteOp op) { ASSERT_EQ(log.write(std::move(op)).outcome, Outcome::kOk); };
  for (const protocol::Version next : {protocol::kSiteDetails, protocol::kSiteRouting})
    write(RaiseVersionOp{next});
  ImportSitesOp shops{"import00000", {}};
  for (size_t i = 0; i < kShops; ++i)
    shops.rows.push_back({{"shop " + std::to_string(i), {{"s:1", "dsl", 0}}, 0}, {{{"shop"}}, {}, {}}});
  write(TableOp{shops});
  write(TableOp{PutSiteOp{"hub", true, {"hub", {{"h:1", "dsl", 0}}, 1}, {}}});
  write(TableOp{
      PutPolicyOp{"p", true, {"p", true, "", "hub", PathPreference::kScore, {}, {}, {}, "shop"}, {}}});
  write(SiteAgentOp{InviteSitesOp{"i", "hash", {"hub"}, 1'000}});
  write(SiteAgentOp{ClaimSiteOp{"i", "hub", "credential"}});
  SitePlans plans;
  PlanCopy copy;
  const Work at_start = log.store.meter().done();
  EXPECT_EQ(catch_up(copy, plans, log.store, "hub"), kShops + 1);
  const Work of_whole = log.store.meter().done() - at_start;

  const PathKey path{log.store.tables().site_by_name("shop 7")->id, "s:1", "hub", "h:1"};
  write(TableOp{VerdictsOp{{}, {{path, PathStatus::kUp, 1'000, 0, 0, 90}}}});
  const Work before = log.store.meter().done();
  EXPECT_LT(catch_up(copy, plans, log.store, "hub"), kShops / 100);
  EXPECT_LT(log.store.meter().done() - before, of_whole / 100);
  EXPECT_EQ(copy.pairs().at({"p", path.source_site}).selected_path, path_id(path));

  PlanCopy stored;
  stored.take(copy.whole());
  EXPECT_EQ(catch_up(stored, plans, log.store, "hub"), 0U);
  write(TableOp{DeletePolicyOp{"p", {}}});
  catch_up(stored, plans, log.store, "hub");
  EXPECT_TRUE(stored.pairs().empty());
}

}  // namespace
}  // namespace patronus::api::site_plans_test
