// Recurring maintenance by the rules of real time zones. It needs the package tzdata.
#include "io/contract/sdwan/maintenance_windows.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <variant>

#include "io/base/time_text.h"
#include "io/base/time_zones.h"
#include "io/contract/sdwan/site_texts.h"
#include "tests/io/services/api_node.h"

namespace patronus::sdwan::maintenance_windows_test {
namespace {

class MaintenanceWindows : public testing::Test {
 protected:
  void SetUp() override { list_time_zones(); }
  void TearDown() override { remove_tzdata(); }
  static void remove_tzdata() { list_time_zones("/nonexistent"); }

  // In UTC. It also checks that the site is in maintenance exactly within that window.
  static std::string window_at(const std::string& now, const std::string& rule,
                               const std::string& zone = "Europe/Zurich") {
    SiteDetails site{{}, {}, {}, *typed::recurrence_in(rule)};
    site.recurrence->zone = zone;
    const Maintenance window = next_recurring_window(site, parse_time(now).value()).value();
    EXPECT_FALSE(is_in_maintenance(site, window.from_wall_ms - 1));
    EXPECT_TRUE(is_in_maintenance(site, window.from_wall_ms));
    EXPECT_TRUE(is_in_maintenance(site, window.until_wall_ms - 1));
    EXPECT_FALSE(is_in_maintenance(site, window.until_wall_ms));
    return rfc3339(window.from_wall_ms).substr(0, 16) + " " + rfc3339(window.until_wall_ms).substr(11, 5);
  }

  static std::string site_in(const std::string& zone) {
    return R"({"name":"a","endpoints":[],"recurring_maintenance":{"days":"daily","start":"2am","minutes":1440,"time_zone":")" +
           zone + "\"}}";
  }
};

TEST_F(MaintenanceWindows, FollowTheClocksOfTheirZone) {
  EXPECT_EQ(window_at("2025-01-01", "sun 02:00-04:00"), "2025-01-05T01:00 03:00");
  EXPECT_EQ(window_at("2025-07-01", "sun 02:00-04:00"), "2025-07-06T00:00 02:00");
  EXPECT_EQ(window_at("2025-01-05T03:00Z", "sun 02:00-04:00"), "2025-01-12T01:00 03:00");
  EXPECT_EQ(window_at("2025-01-01", "mon 02:00-04:00", "Asia/Kolkata"), "2025-01-05T20:30 22:30");
  EXPECT_EQ(window_at("2025-01-05T23:30Z", "sun 23:00-01:00"), "2025-01-05T22:00 00:00")
      << "it is Monday there";
}

TEST_F(MaintenanceWindows, AChangeOfTheClocksMakesNoneShorter) {
  EXPECT_EQ(window_at("2025-03-29", "sun 02:15-02:45"), "2025-03-30T01:00 01:30") << "the clocks skip it";
  EXPECT_EQ(window_at("2025-03-29", "sun 01:00-04:00"), "2025-03-30T00:00 03:00");
  EXPECT_EQ(window_at("2025-10-25", "sun 02:00-04:00"), "2025-10-26T00:00 03:00");
  EXPECT_EQ(window_at("2025-10-25", "sun 02:15-02:45"), "2025-10-26T00:15 00:45");
  EXPECT_EQ(window_at("2025-10-26T01:20Z", "sun 02:15-02:45"), "2025-11-02T01:15 01:45")
      << "it isn't repeated";
}

TEST_F(MaintenanceWindows, MayComeOnceAMonth) {
  EXPECT_EQ(window_at("2025-03-02", "first sat 22:00-02:00", "UTC"), "2025-03-01T22:00 02:00");
  EXPECT_EQ(window_at("2025-03-02T02:00Z", "first sat 22:00-02:00", "UTC"), "2025-04-05T22:00 02:00");
  EXPECT_EQ(window_at("2025-03-01", "fourth sat 01:00-02:00", "UTC"), "2025-03-22T01:00 02:00");
  EXPECT_EQ(window_at("2025-03-01", "last sat 01:00-02:00", "UTC"), "2025-03-29T01:00 02:00");
}

TEST_F(MaintenanceWindows, AnUnknownZoneGetsASuggestion) {
  EXPECT_EQ(find_time_zone("america/new york")->name(), "America/New_York");
  for (const char* name : {"Zürich", "Europe/Zuerich", "Europa/Zurich", "../Europe/Zurich"}) {
    EXPECT_EQ(find_time_zone(name), nullptr);
    EXPECT_EQ(time_zone_advice(name), "is not a valid time zone; did you mean Europe/Zurich?");
  }
  for (const char* name : {"EST", "localtime", "right/Europe/Zurich", "UTC+1", ""})
    EXPECT_EQ(find_time_zone(name), nullptr) << name;
}

TEST_F(MaintenanceWindows, ANodeWithoutTzdataSaysSoAndSilencesNothing) {
  test::ApiNode api;
  const test::ApiAnswer created = api.ask("POST /api/v1/sites", site_in("asia/tokyo"));
  EXPECT_EQ(created.json().get("recurring_maintenance"),
            test::parsed_json(R"({"days":["mon","tue","wed","thu","fri","sat","sun"],"week":0,"start":"02:00",
                                  "minutes":1440,"time_zone":"Asia/Tokyo","reason":""})"));
  EXPECT_EQ(created.text("in_maintenance"), "true");
  EXPECT_EQ(api.ask("GET /api/v1/alarms").text("sites_in_maintenance"), "1");
  EXPECT_EQ(api.ask("POST /api/v1/sites/import", api.ask("GET /api/v1/sites").body).text("unchanged"), "1");

  remove_tzdata();
  const std::string path = created.header("Location");
  EXPECT_EQ(api.ask("GET " + path).text("in_maintenance"), "");
  EXPECT_NE(api.ask("GET " + path).text("maintenance_problem").find("tzdata"), std::string::npos);
  EXPECT_NE(api.ask("PUT " + path, site_in("Asia/Tokyo")).body.find("install the tzdata package"),
            std::string::npos);
  EXPECT_EQ(api.ask("PUT " + path, site_in("UTC")).text("in_maintenance"), "true");
}

}  // namespace
}  // namespace patronus::sdwan::maintenance_windows_test
