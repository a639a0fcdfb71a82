// Networks, gateways, policies from a tag and changes of many sites, with the limits of each cluster version.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "tests/core/state/restarted_state.h"

namespace patronus::test::site_routing_test {
namespace {

using enum Outcome;
using Texts = std::vector<std::string>;

std::vector<Network> networks(const char* text) { return {Network::parse(text).value()}; }

SiteFields site_with(const std::string& name, size_t lines) {
  SiteFields fields{name, {}, 1};
  for (size_t i = 1; i <= lines; ++i) fields.endpoints.push_back({"h:" + std::to_string(i), "lte", 1});
  return fields;
}

PolicyFields to_hub(const std::string& name) {
  return {name, true, "", "hub", PathPreference::kLatency, 50'000, {}, {}, "shop"};
}

// The hub has two lines and the tag "shop" itself.
class SiteRouting : public testing::Test, public RestartedState {
 protected:
  SiteRouting() {
    write(RaiseVersionOp{2});
    run(PutSiteOp{"hub", true, site_with("hub", 2), {}, {Texts{"shop"}, {}, {}}});
  }
  void upgrade() { write(RaiseVersionOp{protocol::kSiteRouting}); }
  WriteResult run(TableOp op) { return write(std::move(op)); }
  [[nodiscard]] const Tables& tables() const { return store.tables(); }
  [[nodiscard]] const SiteContent& hub() const { return tables().site("hub")->fields; }
  [[nodiscard]] std::string last_audit() const { return store.audit().rbegin()->second.detail_text(); }
  // Their ids are s00000 and so on.
  WriteResult import_shops(size_t count, size_t lines) {
    ImportSitesOp op{"s00000", {}};
    for (size_t i = 0; i < count; ++i)
      op.rows.push_back({site_with("shop " + std::to_string(i), lines), {Texts{"shop"}, {}, {}}});
    return run(std::move(op));
  }
  Work work_of(TableOp op) {
    const Work before = store.meter().done();
    EXPECT_EQ(run(std::move(op)).outcome, kOk);
    return store.meter().done() - before;
  }
};

TableLimit limit_of(const WriteResult& result) {
  EXPECT_EQ(result.outcome, kLimitReached);
  return static_cast<TableLimit>(result.number);
}

TEST_F(SiteRouting, AClientThatKnowsNoNewFieldRemovesNone) {
  upgrade();
  restarts_after_each_entry = true;
  const Recurrence sundays{64, 0, 120, 60, "Europe/Oslo", ""};
  run(PutSiteOp{
      "hub",
      false,
      site_with("hub", 2),
      {},
      {{}, {}, {}, sundays, networks("10.0.0.0/16"), {{"h:1", "192.0.2.1", "eth1"}, {"h:2", {}, "wg0"}}}});
  EXPECT_NE(last_audit().find("the gateway of h:1 from none to 192.0.2.1"), std::string::npos);
  run(PutSiteOp{"hub", false, site_with("hub", 1), {}});
  EXPECT_EQ(
      hub().details,
      (SiteDetails{{"shop"}, {}, {}, sundays, networks("10.0.0.0/16"), {{"h:1", "192.0.2.1", "eth1"}}}));
  run(PutSiteOp{"hub",
                false,
                site_with("hub", 1),
                {},
                {.tags = {}, .coordinates = {}, .maintenance = {}, .exits = {{"h:1", ""}}}});
  EXPECT_EQ(hub().details.exit_of("h:1"), (LineExit{"h:1", "", "eth1"}));

  PolicyFields fields = to_hub("p");
  fields.networks = networks("10.0.1.0/24");
  fields.priority = 5;
  run(PutPolicyOp{"p", true, fields, {}});
  PolicyFields as_read = to_hub("p");
  as_read.source_tag.clear();
  EXPECT_EQ(run(PutPolicyOp{"p", false, as_read, {}}).outcome, kOk);
  EXPECT_EQ(tables().policy("p")->fields, fields);
  run(PutPolicyOp{"p", false, as_read, {}, {}, true, true});
  EXPECT_EQ(tables().policy("p")->fields, to_hub("p"));
}

TEST_F(SiteRouting, AFaultNamesItsField) {
  const auto field_with = [](const DetailsChange& change) {
    return fault_of(content_after(site_with("a", 2), change, nullptr)).value_or(FieldFault{}).field;
  };
  EXPECT_EQ(field_with({{}, {}, {}, {}, networks("10.0.0.1/24")}), "networks");
  EXPECT_EQ(field_with({{}, {}, {}, {}, {}, {{"h:2", "router"}}}), "endpoints[1].gateway");
  for (const char* name : {"-j", "eth 0", "..", "a/b"})
    EXPECT_EQ(field_with({{}, {}, {}, {}, {}, {{"h:1", {}, name}}}), "endpoints[0].interface");
  EXPECT_EQ(field_with({{}, {}, {}, Recurrence{0, 0, 0, 1, "UTC", ""}}), "recurring_maintenance.days");
  EXPECT_EQ(field_with({{}, {}, {}, Recurrence{1, 0, 0, 1, "../UTC", ""}}),
            "recurring_maintenance.time_zone");
  PolicyFields both = to_hub("p");
  both.source_site = "a";
  EXPECT_EQ(fault_of(both).value().field, "source_tag");
}

TEST_F(SiteRouting, AnImportCanAddLines) {
  upgrade();
  const SiteFields row{"hub", {{"h:3", "fiber", 1}, {"h:1", "mpls", 1}}, 1};
  run(ImportSitesOp{"i00000", {{row}}, true, true});
  const std::vector<SiteEndpoint> all{{"h:1", "mpls", 1}, {"h:2", "lte", 1}, {"h:3", "fiber", 1}};
  EXPECT_EQ(hub().endpoints, all);
  EXPECT_EQ(run(ImportSitesOp{"i00000", {{site_with("hub", 0), {}, true}}}).number, 0U);
  EXPECT_EQ(hub().endpoints, all);
}

TEST_F(SiteRouting, ManySitesChangeTogetherOrNotAtAll) {
  upgrade();
  import_shops(2, 1);
  run(PutPolicyOp{"p", true, to_hub("p"), {}});
  const WriteResult unknown = run(ChangeSitesOp{{"s00000", "none"}, {}, {"shop"}});
  EXPECT_TRUE(unknown.outcome == kNotFound && unknown.id == "none");
  const WriteResult crowded = run(ChangeSitesOp{{"s00001"}, {"1", "2", "3", "4", "5", "6", "7", "8"}});
  EXPECT_TRUE(crowded.outcome == kRefused && crowded.id == "s00001");
  EXPECT_EQ(tables().pair_count(), 2U);
  EXPECT_EQ(run(ChangeSitesOp{{"s00000", "s00000"}, {"closed"}, {"shop"}}).number, 1U);
  EXPECT_NE(last_audit().find("shop 0: tags from shop to closed"), std::string::npos);
  EXPECT_EQ(run(DeleteSiteOp{"s00001", {}}).outcome, kOk) << "no policy names it";
  EXPECT_TRUE(tables().paths().empty());
  EXPECT_EQ(run(DeleteSiteOp{"hub", {}}).outcome, kInUse);
}

TEST_F(SiteRouting, FallbacksBeginWithTheSelectedPathAndEndWithDeadOnes) {
  upgrade();
  import_shops(1, 3);
  run(PutPolicyOp{"p", true, to_hub("p"), {}});
  const auto measure = [&](const char* from, const char* to, uint32_t ms,
                           PathStatus status = PathStatus::kUp) {
    run(VerdictsOp{{}, {{{"s00000", from, "hub", to}, status, ms * 1'000, 0, 0, 90}}});
  };
  measure("h:3", "h:2", 20);
  measure("h:1", "h:1", 1, PathStatus::kDown);
  measure("h:2", "h:1", 60);
  measure("h:2", "h:2", 30);
  measure("h:3", "h:1", 19);
  std::string order;
  for (const PathKey* key : fallback_order(tables(), tables().pairs().at(0)))
    order += key->source_endpoint.substr(2) + key->destination_endpoint.substr(2) + " ";
  EXPECT_EQ(order, "32 31 22 21 12 11 ");
}

TEST_F(SiteRouting, LimitsRiseWithTheClustersVersion) {
  constexpr size_t kShops = limits::kEndpointsMax / 8;
  EXPECT_EQ(limit_of(import_shops(kShops, 8)), TableLimit::kUnnamed);
  restart();
  EXPECT_EQ(tables().limits_in_force().paths, limits::kPathsMax);
  upgrade();
  EXPECT_EQ(import_shops(kShops, 8).outcome, kOk);
  EXPECT_EQ(limit_of(import_shops(limits::kWideEndpointsMax / 8, 8)), TableLimit::kEndpoints);
  EXPECT_EQ(limit_of(import_shops(limits::kSitesMax, 0)), TableLimit::kSites);
  run(PutSiteOp{"hub", false, site_with("hub", 4), {}});
  EXPECT_EQ(limit_of(run(PutPolicyOp{"p", true, to_hub("p"), {}})), TableLimit::kPaths);
}

TEST_F(SiteRouting, TagsCannotMakeMorePairsThanTheLimit) {
  upgrade();
  ImportPoliciesOp policies{"p00000", {}};
  for (size_t i = 0; i < limits::kWidePoliciesMax; ++i)
    policies.rows.push_back({.policy_name = std::to_string(i),
                             .source_site = "",
                             .destination_site = "hub",
                             .source_tag = "shop"});
  EXPECT_EQ(run(policies).outcome, kOk);
  EXPECT_EQ(limit_of(run(PutPolicyOp{"more", true, to_hub("more"), {}})), TableLimit::kPolicies);
  EXPECT_EQ(limit_of(import_shops(5'000, 0)), TableLimit::kPairs);
  EXPECT_EQ(import_shops(2, 0).outcome, kOk);
  EXPECT_EQ(tables().pair_count(), limits::kPairsMax);
  EXPECT_EQ(limit_of(import_shops(3, 0)), TableLimit::kPairs);
}

TEST_F(SiteRouting, PathsAreInTheOrderOfTheirAddressesWhateverThatOfTheLines) {
  upgrade();
  SiteFields shop = site_with("shop", 2);
  std::swap(shop.endpoints[0], shop.endpoints[1]);
  run(PutSiteOp{"shop", true, shop, {}, {Texts{"shop"}, {}, {}}});
  run(PutPolicyOp{"p", true, to_hub("p"), {}});
  Texts found;
  for (const Tables::PathRow* row : tables().paths_of(*tables().site("shop"), *tables().site("hub")))
    found.push_back(row->first.source_endpoint + " " + row->first.destination_endpoint);
  EXPECT_EQ(found, (Texts{"h:1 h:1", "h:1 h:2", "h:2 h:1", "h:2 h:2"}));
}

TEST_F(SiteRouting, AmongManyPairsAnEntryCostsLittleAndAHistoryIsShort) {
  upgrade();
  import_shops(1, 1);
  run(PutPolicyOp{"p", true, to_hub("p"), {}});
  const auto verdict = [](PathStatus status) {
    return VerdictsOp{{}, {{{"s00000", "h:1", "hub", "h:1"}, status}}};
  };
  const auto work_of_small_entries = [&] {
    return work_of(verdict(PathStatus::kUp)) + work_of(verdict(PathStatus::kDown)) +
           work_of(PutSiteOp{"new", true, site_with("new", 1), {}, {Texts{"shop"}, {}, {}}}) +
           work_of(DeleteSiteOp{"new", {}});
  };
  const Work among_few = work_of_small_entries();
  import_shops(limits::kPairsWithLongHistoryMax + 1, 1);
  EXPECT_LT(work_of_small_entries(), 2 * among_few);

  run(VerdictsOp{{}, {{{"s00000", "h:1", "hub", "h:2"}, PathStatus::kDown}}});
  for (int hour = 0; hour < 800; ++hour) {
    run(verdict(PathStatus::kUp));
    pass(2'700'000);
    run(verdict(PathStatus::kDown));
    pass(900'000);
  }
  const Selection& selection = *tables().selection(tables().pairs().at(0));
  EXPECT_LT(serialized(selection).size(), 2 * limits::kKiB);
  EXPECT_NEAR(selection.share_within(24, now.wall_ms).value(), 0.75, 0.02);
  EXPECT_NEAR(selection.share_within(720, now.wall_ms).value(), 0.75, 0.02);
}

}  // namespace
}  // namespace patronus::test::site_routing_test
