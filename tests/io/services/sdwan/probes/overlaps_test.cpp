// The search for overlapping networks agrees with a comparison of each route with each other.
#include "io/services/sdwan/probes/overlaps.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/random.h"
#include "core/state/sdwan/policy_routes.h"

namespace patronus::sdwan::overlaps_test {
namespace {

using Found = std::set<std::tuple<std::string, std::string, std::string>>;  // ids of a site and two policies

Found by_definition(const Tables& tables) {
  std::vector<std::tuple<const Site*, PolicyPair, Network>> routes;
  for (const PolicyPair& pair : tables.pairs()) {
    if (!pair.policy->fields.enabled) continue;
    for (const Network& network : networks_at_source(pair)) routes.emplace_back(pair.source, pair, network);
    for (const Network& network : networks_at_destination(pair))
      routes.emplace_back(pair.destination, pair, network);
  }
  Found found;
  for (const auto& [site, target, network] : routes) {
    for (const auto& [other_site, other, other_network] : routes) {
      if (site == other_site && target != other && network.overlaps(other_network) &&
          target.policy->fields.priority == other.policy->fields.priority)
        found.emplace(site->id, target.policy->id, other.policy->id);
    }
  }
  return found;
}

class OverlapSearch : public testing::Test {
 protected:
  std::string one_of(const char* kind, uint64_t count) { return kind + std::to_string(random_.below(count)); }
  std::vector<Network> networks() {
    std::set<Network> drawn;
    for (uint64_t left = random_.below(3); left > 0; --left) {
      const std::string text =
          one_of("10.", 4) + one_of(".", 2) + ".0/" + std::to_string(14 + 2 * random_.below(6));
      drawn.insert(Network::parse(text).value().masked());
    }
    return {drawn.begin(), drawn.end()};
  }
  void apply(const TableOp& op) {
    at_ = at_.next();
    (void)tables_.apply(op, at_, Stamp{1, 1});
  }
  void draw_sites() {
    tables_ = Tables{};
    for (const char* id : {"s0", "s1", "s2", "s3"})
      apply(PutSiteOp{id, true, {id, {}, 1}, {}, {std::vector{one_of("t", 2)}, {}, {}, {}, networks()}});
  }
  PutPolicyOp draw_policy(const std::string& id) {
    PolicyFields fields{id, random_.below(8) > 0, "", one_of("s", 4), PathPreference::kScore, {}, {}, {}};
    if (random_.below(2) == 0) {
      fields.source_site = one_of("s", 4);
    } else {
      fields.source_tag = one_of("t", 2);
    }
    fields.networks = networks();
    fields.priority = static_cast<uint16_t>(random_.below(2));
    return {id, true, fields, {}};
  }

  Random random_{1};
  Tables tables_;
  Index at_;
  WorkMeter meter_;
};

TEST_F(OverlapSearch, AgreesWithAComparisonOfAllRoutes) {
  int refused = 0;
  for (int round = 0; round < 300; ++round) {
    draw_sites();
    for (const std::string id : {"p0", "p1", "p2", "p3"}) {
      const PutPolicyOp op = draw_policy(id);
      if (tables_.plan(op).outcome != Outcome::kOk) continue;
      const bool is_foreseen = first_new_overlap(tables_, tables_.plan(op), meter_).has_value();
      apply(op);
      const Found expected = by_definition(tables_);
      const auto is_new = [&](const auto& entry) {
        return std::get<1>(entry) == id && std::get<2>(entry) != id;
      };
      ASSERT_EQ(is_foreseen, std::ranges::any_of(expected, is_new)) << round;
      refused += is_foreseen ? 1 : 0;
      const std::vector<Overlap> found = find_overlaps(tables_, meter_);
      ASSERT_EQ(found.empty(), expected.empty()) << round;
      for (const Overlap& overlap : found)
        ASSERT_TRUE(expected.contains({overlap.site, overlap.policy, overlap.other_policy})) << overlap.text;
    }
  }
  EXPECT_GT(refused, 50);
}

}  // namespace
}  // namespace patronus::sdwan::overlaps_test
