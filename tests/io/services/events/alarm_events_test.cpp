// When alarms become events.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>

#include "io/base/json/members.h"
#include "io/services/events/limits.h"
#include "tests/io/services/events/recording.h"

namespace patronus::api::alarm_events_test {
namespace {

class AlarmEvents : public test::Recording {
 protected:
  AlarmEvents() {
    write(PutSiteOp{"s", true, {"Shop", {{"s:1", "dsl", 0}, {"s:2", "lte", 0}}, 1}, {}});
    set_site(true);
  }
  void write(TableOp op) { EXPECT_EQ(api_.node.write(std::move(op)).value().outcome, Outcome::kOk); }
  void set_line(const std::string& line, bool is_up) { write(VerdictsOp{{{"s", line, is_up, 1}}, {}}); }
  // One line follows the other, as with real probes.
  void set_site(bool is_up) {
    set_line("s:1", is_up);
    run(1);
    set_line("s:2", is_up);
  }
  void set_maintenance(const std::string& window) {
    EXPECT_EQ(
        ask("PUT /api/v1/sites/s", R"({"name":"Shop","endpoints":[{"address":"s:1","interface_type":"dsl"},)"
                                   R"({"address":"s:2","interface_type":"lte"}],"maintenance":)" +
                                       window + "}")
            .status,
        200);
  }
  Texts alarms() {
    Texts texts;
    const picojson::value page = ask("GET /api/v1/alarms").json();
    for (const picojson::value& item : json::array_of(page, "items"))
      texts.push_back(json::text_of(item, "text"));
    return texts;
  }
};

TEST_F(AlarmEvents, ASiteThatFailsOnceIsClearedSoon) {
  run(10);
  set_site(false);
  run(5);
  EXPECT_EQ(history(), Texts{"site_down s open"});
  EXPECT_EQ(latest().subject.name, "Shop");
  set_site(true);
  EXPECT_EQ(alarms(), Texts{});
  run(76);
  EXPECT_EQ(history(), Texts{"site_down s ended"});
}

TEST_F(AlarmEvents, ASiteThatIsDown30SecondsInEvery90IsOneEventAndOneAlarm) {
  for (int round = 0; round < 6; ++round) {
    set_site(false);
    run(29);
    EXPECT_EQ(alarms(), Texts{R"(site "Shop" is down)"});
    set_site(true);
    run(30);
    if (round == 3) change_leader();
    run(29);
    EXPECT_EQ(history(), Texts{"site_down s open"});
    EXPECT_EQ(alarms().size(), round == 0 ? 0U : 1U);
  }
  EXPECT_EQ(alarms(), Texts{R"(site "Shop" is currently reachable, but has gone down 6 times)"});
  run(65);
  EXPECT_EQ(history(), Texts{"site_down s ended"});
  EXPECT_EQ(alarms(), Texts{});
}

TEST_F(AlarmEvents, TheEventOfALineLastsWhileItsWholeSiteIsDown) {
  set_line("s:1", false);
  run(10);
  set_line("s:2", false);
  run(200);
  EXPECT_EQ(history(), (Texts{"line_down s open", "site_down s open"}));
}

TEST_F(AlarmEvents, WhatIsStillDownAfterMaintenanceIsNews) {
  const std::string window = R"({"until":"2100-01-01"})";
  set_maintenance(window);
  set_site(false);
  run(30);
  EXPECT_EQ(writes_, 0);
  set_maintenance("null");
  run(5);
  set_maintenance(window);
  run(100);
  EXPECT_EQ(history(), Texts{"site_down s planned"});
  set_maintenance("null");
  run(2);
  EXPECT_EQ(history(), Texts{"site_down s open"});
  EXPECT_EQ(events::head_of(state()).sequence, 3U);
}

TEST_F(AlarmEvents, BeyondTheLimitAlarmsShareAnEventAndTheClusterKeepsItsOwn) {
  ImportSitesOp many{"aaaaaaa", {}};
  VerdictsOp verdicts;
  for (size_t i = 0; i < 500; ++i) {
    many.rows.push_back({{"n" + std::to_string(i), {{"n:1", "dsl", 0}}, 0}});
    verdicts.endpoints.push_back({"aa" + std::to_string(100'000 + i).substr(1), "n:1", false, 1});
  }
  write(many);
  write(verdicts);
  findings_.problems = {about_node("silent", "b")};
  run(9);
  EXPECT_EQ(std::ranges::count(history(), "silent b open"), 1);
  run(60);
  EXPECT_EQ(history().size(), limits::kOpenEventsMax + 2);
  EXPECT_EQ(std::ranges::count(history(), "more_alarms  open"), 1);
  EXPECT_LE(writes_, 7);
  for (auto& endpoint : verdicts.endpoints) endpoint.reachable = true;
  write(verdicts);
  run(90);
  EXPECT_EQ(events::open_events(state()).size(), 1U);
}

}  // namespace
}  // namespace patronus::api::alarm_events_test
