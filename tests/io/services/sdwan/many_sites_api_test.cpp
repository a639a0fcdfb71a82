// Sites as operators keep them: their files, their routing fields, and finding and changing many at once.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "io/base/json/members.h"
#include "io/base/percent.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::many_sites_api_test {
namespace {

using test::ApiAnswer;

class ManySitesApi : public testing::Test {
 protected:
  void SetUp() override {
    const ApiAnswer answer =
        import("?default_port=7000",
               "Site;IP Address;Port;Line type;Cost per GB;Tags;Subnets;Gateway;Interface\n"
               "site-10;192.0.2.1;7001;Dark Fiber;0,15 €;shop;10.1.0.0 255.255.255.0;192.0.2.254;eth1\n"
               ";2001:db8::1;;4G/LTE;4 €;;;;\n"
               "Site-2;192.0.2.13/30;;dsl;n/a;shop, eu;;;\n"
               "Zürich;hub.example.org:9;;fiber;0;;\"10.9.0.0/16; fd00::/8\";;\n");
    ASSERT_EQ(answer.text("created"), "3") << answer.body;
    EXPECT_NE(answer.body.find("type '4G/LTE' is stored as 4G-LTE"), std::string::npos);
    EXPECT_NE(answer.body.find("row 3 has no name"), std::string::npos);
  }

  ApiAnswer import(const std::string& query, const std::string& file) {
    return api_.ask("POST /api/v1/sites/import" + query, file, "Content-Type: text/csv\r\n");
  }
  std::string exported(const std::string& format = "csv") {
    return api_.ask("GET /api/v1/sites/export?format=" + format).body;
  }
  picojson::value site(const std::string& name) {
    return api_.ask("GET /api/v1/sites?name=" + name).json().get("items").get(0);
  }
  // From pages of two sites.
  std::string names(const std::string& query) {
    std::string all;
    std::string cursor;
    do {
      const picojson::value page = api_.ask("GET /api/v1/sites?sort=name&limit=2" + query + cursor).json();
      for (const picojson::value& item : json::array_of(page, "items"))
        all += json::text_of(item, "name") + " ";
      cursor = page.get("cursor").is<std::string>()
                   ? "&cursor=" + percent_encoded(page.get("cursor").to_str())
                   : "";
    } while (!cursor.empty());
    return all;
  }

  test::ApiNode api_;
};

TEST_F(ManySitesApi, AnOperatorsFileIsExportedInCleanFormAndComesBackUnchanged) {
  EXPECT_EQ(exported(),
            "\xEF\xBB\xBFname,address,interface_type,cost_per_gb,tags,latitude,longitude,networks,gateway,"
            "interface\r\n"
            "Site-2,192.0.2.13:7000,dsl,,\"shop, eu\",,,,,\r\n"
            "Zürich,hub.example.org:9,fiber,0,,,,\"10.9.0.0/16, fd00::/8\",,\r\n"
            "site-10,192.0.2.1:7001,Dark-Fiber,0.15,shop,,,10.1.0.0/24,'192.0.2.254,eth1\r\n"
            "site-10,[2001:db8::1]:7000,4G-LTE,4,shop,,,10.1.0.0/24,,\r\n");
  for (const char* format : {"csv", "json"}) {
    EXPECT_EQ(import("", exported(format)).text("unchanged"), "3");
    test::ApiNode other;
    EXPECT_EQ(other.ask("POST /api/v1/sites/import", exported(format)).status, 200);
    EXPECT_EQ(other.ask("GET /api/v1/sites/export").body, exported("json"));
  }
}

TEST_F(ManySitesApi, AListFromNetBoxLeavesTheLinesAlone) {
  const picojson::value lines = site("site-10").get("endpoints");
  const ApiAnswer answer = import(
      "",
      "ID,Name,Slug,Status,Region,Time zone,Physical address,Latitude,Longitude,Comments,Tags\n"
      "1,site-10,site-10,Active,Europe,Europe/Oslo,\"Storgata 1\nOslo\",59.910000,10.750000,,\"shop,north\"\n"
      "2,Lyon,lyon,Planned,Europe,,,,,,\n");
  EXPECT_EQ(answer.text("created") + answer.text("changed") + answer.text("removals"), "110") << answer.body;
  EXPECT_EQ(site("site-10").get("endpoints"), lines);
  EXPECT_EQ(site("site-10").get("latitude").get<double>(), 59.91);
  EXPECT_EQ(import("", "Sites\nName,Status,Facility\nLyon,Active,\n").text("unchanged"), "1");
}

TEST_F(ManySitesApi, AnImportCanAddLines) {
  const std::string file = "name,address,interface,tags,networks\nsite-10,h:1,sat,,\n";
  EXPECT_EQ(import("?dry_run=1", file).text("removals"), "1");
  EXPECT_EQ(import("?add=true", file).text("changed"), "1");
  EXPECT_EQ(import("?add=true", file).text("unchanged"), "1");
  EXPECT_EQ(json::array_of(site("site-10"), "endpoints").size(), 3U);
  EXPECT_EQ(names("&tag=shop&address=10.1.0.9"), "site-10 ");
  std::string more = "name,address,interface\n";
  for (int port = 2; port <= 7; ++port) more += "site-10,h:" + std::to_string(port) + ",sat\n";
  EXPECT_NE(import("?add=1", more).body.find("would have 9 uplinks"), std::string::npos);
}

TEST_F(ManySitesApi, AColumnOfRoutersPortsIsIgnoredOnlyOnRequest) {
  const std::string file = "name,address,type,port\na,h:1,dsl,ge-0/0/1\n";
  EXPECT_EQ(import("", file).outcome(), "422 invalid_file");
  EXPECT_EQ(import("?columns=port%3Dnone", file).status, 200);
}

TEST_F(ManySitesApi, MistakesInAFileNameTheirCause) {
  const std::string header = "name,address,type,port,cost,gateway,networks\n";
  for (const auto& [file, message] : std::vector<std::pair<std::string, std::string>>{
           {header + "a,h,dsl,,,,", "unless a port column or a default port"},
           {header + "a,h:1,dsl,7700,,,", "does not match the port in the address"},
           {header + "a,h,dsl,70000,,,", "is not a valid port"},
           {header + "a,192168100200,dsl,1,,,", "is a number"},
           {header + "a,Main Street 1,dsl,1,,,", "postal addresses"},
           {header + "a,h:1,dsl,,$1,,\nb,h:1,dsl,,1 €,,", "convert them to a single currency"},
           {header + "a,h:1,dsl,,,router,", "is not a valid IP address"},
           {header + "a,h:1,dsl,,,,10.0.0.0/8\na,h:2,dsl,,,,11.0.0.0/8", "conflicts with an earlier row"},
           {header + "a,h:1,dsl,,,,\n\n,h:2,dsl,,,,", "must not be empty"},
           {"name,adress,type\n", "resembles address"},
           {"name,type\n", "but other columns describe uplinks"},
           {"name,source_site,destination_site\n", "a policy file"}})
    EXPECT_NE(import("", file).body.find(message), std::string::npos) << import("", file).body;
  EXPECT_EQ(import("?default_port=0", header).outcome(), "400 bad_parameter");
}

TEST_F(ManySitesApi, APutTakesTypedTextsAndKeepsWhatItDoesNotName) {
  const std::string put = "PUT /api/v1/sites/" + json::text_of(site("site-10"), "id");
  const auto body = [](const std::string& line, const std::string& more) {
    return R"({"name":"site-10","endpoints":[{"address":"192.0.2.1:7001","interface_type":"Dark Fiber")" +
           line + "}]" + more + "}";
  };
  EXPECT_EQ(api_.ask(put, body(R"(,"cost_per_gb":"$0.25")",
                               R"(,"tags":"a; b","latitude":"33,9 S","longitude":"18.4")"))
                .status,
            200);
  EXPECT_TRUE(exported().ends_with("Dark-Fiber,0.25,\"a, b\",-33.9,18.4,10.1.0.0/24,'192.0.2.254,eth1\r\n"))
      << exported();
  EXPECT_EQ(
      api_.ask(put, body(R"(,"gateway":"")", R"(,"networks":null,"latitude":"","longitude":"")")).status,
      200);
  EXPECT_TRUE(exported().ends_with("Dark-Fiber,,\"a, b\",,,,,eth1\r\n")) << exported();
  EXPECT_EQ(api_.ask(put, body("", R"(,"networks":["10.1.0.1/24"])")).outcome(), "422 invalid_fields");
}

TEST_F(ManySitesApi, SitesAreFoundAndSortedAsPeopleExpect) {
  EXPECT_EQ(names(""), "Site-2 site-10 Zürich ");
  EXPECT_EQ(names("&find=SITE"), "Site-2 site-10 ");
  EXPECT_EQ(names("&find=zur"), "Zürich ");
  EXPECT_EQ(names("&tag=eu"), "Site-2 ");
  EXPECT_EQ(names("&address=192.0.2.1"), "site-10 ");
  EXPECT_EQ(names("&address=192.0.2.0%2F24"), "Site-2 site-10 ");
  EXPECT_EQ(names("&address=Example.org"), "Zürich ");
  EXPECT_EQ(names("&status=inactive&find=-1"), "site-10 ");
  EXPECT_EQ(names("&status=active"), "");
  EXPECT_EQ(json::array_of(api_.ask("GET /api/v1/sites?tag=shop").json(), "items").size(), 2U);
  EXPECT_EQ(api_.ask("GET /api/v1/sites?status=odd").outcome(), "400 bad_parameter");
}

TEST_F(ManySitesApi, ManyAreChangedAllOrNone) {
  const auto change = [&](const std::string& fields) {
    const ApiAnswer answer =
        api_.ask("POST /api/v1/sites/change", R"({"sites":["site-10","Site-2",")" +
                                                  json::text_of(site("Site-2"), "id") + "\"" + fields + "}");
    return answer.status == 200 ? answer.text("changed") + " " + answer.text("unchanged") : answer.body;
  };
  EXPECT_NE(change(R"(,"Lyon"],"add_tags":"x")").find("'Lyon', which does not exist"), std::string::npos);
  EXPECT_NE(change(R"(],"add_tags":"x,1,2,3,4,5,6")").find("'Site-2' would have more than 8 tags"),
            std::string::npos);
  EXPECT_EQ(names("&tag=x"), "");
  EXPECT_EQ(change(R"(],"add_tags":["eu"])"), "1 1");
  EXPECT_EQ(change(R"(],"remove_tags":"shop","maintenance":{"until":"2200-01-01"})"), "2 0");
  EXPECT_EQ(names("&status=maintenance&tag=eu") + names("&tag=shop"), "Site-2 site-10 ");
  EXPECT_EQ(change(R"(],"maintenance":null)"), "2 0");
  EXPECT_EQ(names("&status=maintenance"), "");
}

}  // namespace
}  // namespace patronus::api::many_sites_api_test
