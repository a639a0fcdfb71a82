// Policies from a tag, their networks and priorities, and the reasons that the API gives for paths.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "io/base/json/members.h"
#include "io/services/sdwan/probes/routing_alarms.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::pairs_api_test {
namespace {

using Texts = std::vector<std::string>;

// A hub with a fiber and an LTE line, and the shops a, b and c with one line each.
class PairsApi : public testing::Test {
 protected:
  PairsApi() {
    put_site("hub", true, "10.0.0.0/16", {{"hub:1", "fiber", 0}, {"hub:2", "lte", 0}});
    put_site("a", true, "10.1.0.0/24");
    put_site("b", true, "10.2.0.0/24");
    put_site("c", true, "10.3.0.0/24");
  }
  void write(WriteOp op) { EXPECT_EQ(api_.node.write(std::move(op)).value().outcome, Outcome::kOk); }
  void put_site(const std::string& id, bool is_new, const char* network,
                std::vector<SiteEndpoint> lines = {{"shop:1", "dsl", 0}}) {
    PutSiteOp op{id, is_new, {id, std::move(lines), 1}, {}};
    op.details.tags = Texts{"shop"};
    op.details.networks = std::vector{Network::parse(network).value()};
    write(TableOp{op});
  }
  test::ApiAnswer post(const std::string& name, const std::string& fields) {
    return api_.ask("POST /api/v1/policies",
                    R"({"name":")" + name + R"(","destination_site":"hub",)" + fields + "}");
  }
  std::string create(const std::string& name, const std::string& fields) {
    const test::ApiAnswer created = post(name, fields);
    EXPECT_EQ(created.status, 201) << created.body;
    return "/api/v1/policies/" + created.text("id");
  }
  static PathKey path(const std::string& shop, int line) {
    return {shop, "shop:1", "hub", "hub:" + std::to_string(line)};
  }
  void measure(const std::string& shop, int line, PathStatus status, uint32_t latency_ms, uint8_t score) {
    write(TableOp{VerdictsOp{{}, {{path(shop, line), status, latency_ms * 1'000, 0, 0, score}}}});
  }
  // Follows the cursor with pages of one item.
  Texts sources(const std::string& target) {
    Texts found;
    for (std::string cursor;;) {
      const picojson::value page = api_.ask("GET " + target + "limit=1" + cursor).json();
      for (const picojson::value& pair : json::array_of(page, "items"))
        found.push_back(json::text_of(pair.get("source"), "name"));
      if (!page.get("cursor").is<std::string>()) return found;
      cursor = "&cursor=" + page.get("cursor").to_str();
    }
  }
  picojson::value pair_of(const std::string& site) {
    return api_.ask("GET /api/v1/pairs?paths=1&site=" + site).json().get("items").get(0);
  }
  Texts uses(const std::string& site) {
    Texts texts;
    const picojson::value pair = pair_of(site);
    for (const picojson::value& item : json::array_of(pair, "paths"))
      texts.push_back(json::text_of(item, "destination_type") + " " + json::text_of(item, "use") + ": " +
                      json::text_of(item, "why"));
    return texts;
  }
  Texts alarms() {
    Texts texts;
    const picojson::value page = api_.ask("GET /api/v1/alarms").json();
    for (const picojson::value& item : json::array_of(page, "items"))
      texts.push_back(json::text_of(item, "code") + ": " + json::text_of(item, "text"));
    return texts;
  }
  const Tables& tables() { return (*api_.node).store().tables(); }

  test::ApiNode api_;
};

TEST_F(PairsApi, APolicyFromATagHasAPairForEachSiteExceptTheHub) {
  const std::string policy = create("shops", R"("source_tag":"shop")");
  measure("a", 1, PathStatus::kUp, 10, 99);
  for (const int line : {1, 2}) measure("b", line, PathStatus::kDown, 0, 0);
  const picojson::value view = api_.ask("GET " + policy).json();
  EXPECT_EQ(view.get("pairs"), test::parsed_json(R"({"total":3,"within":1,"outside":1,"unmeasured":1})"));
  EXPECT_EQ(json::text_of(view, "compliance"), "outside");
  EXPECT_EQ(sources(policy + "/pairs?"), (Texts{"a", "b", "c"}));
  EXPECT_EQ(sources(policy + "/pairs?compliance=outside&"), Texts{"b"});
  const std::string own = create("own", R"("source_site":"c","priority":1)");
  EXPECT_EQ(api_.ask("GET /api/v1/policies?name=own").json().get("items").get(0),
            api_.ask("GET " + own).json());
  EXPECT_EQ(sources("/api/v1/pairs?site=c&"), (Texts{"c", "c"}));
  EXPECT_EQ(sources("/api/v1/pairs?site=hub&").size(), 4U);
  EXPECT_EQ(sources("/api/v1/pairs?state=differs&"), Texts{});
  EXPECT_EQ(api_.ask("GET /api/v1/pairs?state=odd").outcome(), "400 bad_parameter");
  EXPECT_EQ(api_.ask("GET " + policy + "/switches").outcome(), "400 bad_parameter");
  EXPECT_EQ(api_.ask("GET " + policy + "/switches?site=hub").outcome(), "404 not_found");
  EXPECT_EQ(api_.ask("GET " + policy + "/switches?site=a").text("total"), "1");
  EXPECT_EQ(alarms(), Texts{R"(policy_no_path: policy "shops" has no working path through site "b")"});
  for (const int line : {1, 2}) measure("a", line, PathStatus::kDown, 0, 0);
  EXPECT_EQ(alarms(),
            Texts{R"(policy_no_path: 2 pairs of policy "shops" have no working path through site "hub")"});
}

TEST_F(PairsApi, AClientThatDoesNotKnowTheNewFieldsRemovesNothing) {
  const std::string policy =
      create("shops", R"("source_tag":"shop","networks":["10.0.1.0/24"],"priority":5)");
  const auto put = [&](const std::string& fields) {
    return api_.ask("PUT " + policy, R"({"name":"shops","destination_site":"hub",)" + fields + "}");
  };
  const test::ApiAnswer kept = put(R"("source_site":"")");
  EXPECT_EQ(kept.text("source_tag") + " " + kept.text("priority"), "shop 5");
  EXPECT_EQ(kept.json().get("networks"), test::parsed_json(R"(["10.0.1.0/24"])"));
  const test::ApiAnswer plain = put(R"("source_site":"a","networks":[],"priority":null)");
  ASSERT_EQ(plain.status, 200);
  for (const char* name : {"source_tag", "networks", "priority", "pairs"})
    EXPECT_FALSE(plain.json().contains(name)) << name;
  for (const char* wrong :
       {R"("source_site":"a","source_tag":"shop")", R"("source_tag":"a,b")",
        R"("source_site":"a","networks":["10.0.0.0/33"])", R"("source_site":"a","priority":1001)"})
    EXPECT_EQ(put(wrong).outcome(), "422 invalid_fields") << wrong;
}

TEST_F(PairsApi, OverlappingPoliciesNeedDifferentPriorities) {
  const std::string shops = create("shops", R"("source_tag":"shop")");
  const test::ApiAnswer refused = post("voice", R"("source_site":"a","networks":["10.0.5.0/24"])");
  EXPECT_EQ(refused.outcome(), "409 policy_overlap");
  EXPECT_NE(refused.text("detail").find(R"(10.0.0.0/16 to "hub" via policy "shops")"), std::string::npos)
      << refused.body;
  create("off", R"("source_site":"a","enabled":false)");
  create("voice", R"("source_site":"a","networks":["10.0.5.0/24"],"priority":1)");
  EXPECT_EQ(post("video", R"("source_site":"a","networks":["10.0.6.0/24"],"priority":1)").outcome(),
            "409 policy_overlap")
      << "the hub would route the networks of a twice";
  EXPECT_EQ(
      api_.ask("POST /api/v1/policies/import?dry_run=1", "name,source,destination\nwide,b,hub\n").outcome(),
      "409 policy_overlap");
  EXPECT_EQ(alarms(), Texts{});
  put_site("b", false, "10.1.0.0/25");
  EXPECT_EQ(
      alarms(),
      Texts{
          R"(policy_overlap: site "hub" has overlapping routes: 10.1.0.0/25 to "b" via policy "shops", and 10.1.0.0/24 to "a" via policy "shops")"});
  EXPECT_EQ(api_.ask("PUT " + shops, R"({"name":"renamed","destination_site":"hub"})").status, 200);
}

TEST_F(PairsApi, FilesKeepTagsNetworksAndPriorities) {
  const std::string file =
      "Name;Source tag;Source;Destination;Networks;Priority\nshops;shop;;hub;10.0.1.0/24, "
      "10.0.2.0/24;7\nown;;a;hub;;\n";
  ASSERT_EQ(api_.ask("POST /api/v1/policies/import", file).text("created"), "2");
  const PolicyFields& fields = tables().policy_by_name("shops")->fields;
  EXPECT_EQ(fields.source_tag + " " + networks_text(fields.networks), "shop 10.0.1.0/24, 10.0.2.0/24");
  EXPECT_EQ(fields.priority, 7);
  for (const std::string format : {"csv", "json"}) {
    const std::string exported = api_.ask("GET /api/v1/policies/export?format=" + format).body;
    ASSERT_EQ(api_.ask("POST /api/v1/policies/import",
                       "name,source,destination,priority\nshops,b,hub,1\nown,a,hub,2\n")
                  .text("changed"),
              "2");
    EXPECT_EQ(api_.ask("POST /api/v1/policies/import", exported).text("changed"), "2");
    EXPECT_EQ(api_.ask("GET /api/v1/policies/export?format=" + format).body, exported);
  }
  for (const char* row : {"x,,hub,1", "x,a,hub,1.5", "x,a,hub,1001"})
    EXPECT_EQ(
        api_.ask("POST /api/v1/policies/import", std::string("name,source,destination,priority\n") + row)
            .outcome(),
        "422 invalid_file")
        << row;
}

TEST_F(PairsApi, EachPathSaysWhyItIsSelectedOrNot) {
  create("voice", R"("source_site":"a","max_latency_ms":100)");
  EXPECT_EQ(json::text_of(pair_of("a"), "why"), "some of its paths have not been measured yet");
  measure("a", 1, PathStatus::kDegraded, 250, 94);
  measure("a", 2, PathStatus::kUp, 30, 91);
  EXPECT_EQ(uses("a"), (Texts{"lte selected: no usable path has a better score",
                              "fiber unusable: its latency of 250 ms exceeds the limit of 100 ms"}));
  const auto reason = [&] { return api_.ask("GET /api/v1/paths/" + path_id(path("a", 1))).text("reason"); };
  EXPECT_EQ(reason(), R"(its latency of 250 ms exceeds the limit of 100 ms set by policy "voice")");
  measure("a", 1, PathStatus::kDegraded, 95, 90);
  EXPECT_EQ(reason(),
            R"(its latency of 95 ms is not yet 10% below the limit of 100 ms set by policy "voice")");
  EXPECT_EQ(uses("a").at(1), "fiber standby: its score (90) is worse than the selected path's (91)");
  api_.pass(std::chrono::seconds(31));
  measure("a", 1, PathStatus::kUp, 29, 94);
  EXPECT_EQ(uses("a").at(1),
            "fiber standby: its score (94) is better than the selected path's (91), but not by the required "
            "margin");
  measure("a", 1, PathStatus::kUp, 5, 99);
  EXPECT_EQ(uses("a").at(1),
            "fiber standby: it is clearly better and will take over in about 180 s if it remains better");
  write(TableOp{VerdictsOp{{{"hub", "hub:1", false, 1}}, {}}});
  measure("a", 1, PathStatus::kDown, 0, 0);
  EXPECT_EQ(reason(), R"(the fiber uplink of site "hub" (hub:1) is down)");
}

TEST_F(PairsApi, AnAgentThatDiffersOrIsSilentRaisesAnAlarmAfterAWhile) {
  create("shops", R"("source_tag":"shop")");
  measure("a", 1, PathStatus::kUp, 10, 99);
  const std::string hash(32, 'h');
  write(SiteAgentOp{InviteSitesOp{"i", hash, {"a"}, 3'600'000}});
  write(SiteAgentOp{ClaimSiteOp{"i", "a", hash, {.routing = RoutingMode::kOn}}});
  const auto report = [&](RouteState state, int line) {
    const AgentRoute route{"a",
                           tables().agents().active("a")->revision,
                           tables().policy_by_name("shops")->id,
                           "hub",
                           {state, path_number(path("a", line))}};
    write(SiteAgentOp{AgentReportsOp{{}, {route}}});
  };
  const auto codes_after = [&](int64_t ms) {
    Stamp now = (*api_.node).cluster_stamp(api_.node.now());
    now.lease_ms += ms;
    now.wall_ms += ms;
    Texts codes;
    for (const sdwan::Alarm& alarm : sdwan::routing_alarms(tables(), now, {})) codes.emplace_back(alarm.code);
    return codes;
  };
  report(RouteState::kApplied, 1);
  EXPECT_EQ(json::text_of(pair_of("a").get("source"), "state"), "applied");
  EXPECT_EQ(json::text_of(pair_of("a").get("destination"), "state"), "no_agent");
  EXPECT_EQ(codes_after(40'000), Texts{});
  report(RouteState::kLeftDeadLine, 2);
  EXPECT_EQ(sources("/api/v1/pairs?state=differs&"), Texts{"a"});
  EXPECT_EQ(json::text_of(pair_of("a").get("source"), "applied_path"), path_id(path("a", 2)));
  EXPECT_EQ(alarms(), Texts{});
  EXPECT_EQ(codes_after(40'000), Texts{"route_differs"});
  EXPECT_EQ(codes_after(80'000), Texts{"agent_silent"});
  write(TableOp{VerdictsOp{{{"a", "shop:1", false, 1}}, {}}});
  EXPECT_EQ(codes_after(80'000), Texts{}) << "the site is down, which has its own alarm";
}

TEST_F(PairsApi, ARefusalNamesTheOneLimit) {
  ImportSitesOp many{"many00000", {}};
  for (int i = 0; i < 4'096; ++i) {
    many.rows.push_back({{"n" + std::to_string(i), {}, 0}});
    many.rows.back().details.tags = Texts{"many"};
  }
  write(TableOp{many});
  std::string file = "name,source_tag,destination,priority\n";
  for (int i = 1; i <= 9; ++i) file += "p" + std::to_string(i) + ",many,hub," + std::to_string(i) + "\n";
  EXPECT_EQ(api_.ask("POST /api/v1/policies/import", file).text("detail"),
            "a cluster can have at most 32768 pairs (one per policy and source site)");
}

}  // namespace
}  // namespace patronus::api::pairs_api_test
