// Files of sites and policies: as people save them, all or nothing, and back unchanged.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "io/base/json/members.h"
#include "io/services/sdwan/table_files.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::imports_api_test {
namespace {

using namespace std::string_literals;

constexpr const char* kHeader = "name,address,interface_type,cost_per_gb,tags,latitude,longitude\n";

std::string clean_file() {
  return kHeader + "Zürich,z:1,fiber,0.5,\"hub, eu\",47.377,-8.5\nZürich,z:2,lte,1200,,,\n"s;
}

std::string errors_in(const std::string& bytes) {
  std::string text;
  for (const json::FieldError& error : read_sites_file(bytes).errors)
    text += error.field + " " + error.reason + "\n";
  return text;
}

std::string as_utf16(const std::u16string& text, bool has_mark) {
  std::string bytes = has_mark ? "\xFF\xFE" : "";
  for (const char16_t unit : text) bytes += {static_cast<char>(unit & 0xFFU), static_cast<char>(unit >> 8U)};
  return bytes;
}

TEST(SiteFiles, UsualVariantsGiveTheSameSites) {
  const ImportSitesOp expected = read_sites_file(clean_file()).op;
  ASSERT_EQ(expected.rows.size(), 1U);
  EXPECT_EQ(expected.rows[0].fields.endpoints,
            (std::vector<SiteEndpoint>{{"z:1", "fiber", 500'000}, {"z:2", "lte", 1'200'000'000}}));
  EXPECT_EQ(expected.rows[0].details.applied_to({}),
            (SiteDetails{{"hub", "eu"}, Coordinates{47'377'000, -8'500'000}, {}}));
  const std::u16string tabs =
      u"name\taddress\tinterface_type\tcost_per_gb\ttags\tlat\tlon\r\nZürich\tz:1\tfiber\t.5\thub, "
      u"eu\t47.377\t−8.5\r\n"
      u"Zürich\tz:2\tlte\t1,200.00\r\n";
  for (
      const std::string& variant :
      {"\xEF\xBB\xBF" + clean_file(), as_utf16(tabs, true), as_utf16(tabs, false),
       "Our sites, as of May;;\r\n;;;\r\nLongitude;LATITUDE;Tags;Cost per GB;Interface Type;Address; Name "
       ";Notes\r\n"
       "-8,5;47,377;hub,eu;0,5;fiber;z:1;Z\xFCrich;x\r\n;;;;;;;\r\n-8,5;47,377;\"eu; hub\";1.200;lte;z:2;Z\xFCrich;\r\n"s,
       "sep=,\n"s + kHeader +
           "Zu\u0308rich\u00A0, z:1, fiber, 5E-1, \"hub,eu\", 47.377°, -8.5\n\nZürich,z:2,lte,1 200,,,"s,
       R"([{"name":"Zürich","tags":["hub","eu"],"latitude":47.377,"longitude":-8.5,"id":"x","endpoints":[
           {"address":"z:1","interface_type":"fiber","cost_per_gb":0.5,"reachable":null},
           {"address":"z:2","interface_type":"lte","cost_per_gb":1200}]}])"s}) {
    EXPECT_EQ(errors_in(variant), "") << variant;
    EXPECT_EQ(read_sites_file(variant).op, expected) << variant;
  }
}

TEST(SiteFiles, ErrorsNameTheRowTheColumnAndTheCause) {
  const std::string header = kHeader;
  for (const auto& [file, message] : std::vector<std::pair<std::string, std::string>>{
           {"", "the file: no data found"},
           {"PK\x03\x04", "the file: corrupt or incomplete workbook"},
           {"a,z:1,lte\n", "the file: no header row found"},
           {"name,address\n", "row 1, interface_type: this column is missing"},
           {"name,Site,address,interface\n", "row 1, name: multiple columns"},
           {"name;address;interface;cost\na;z:1;lte;1,200\n",
            "row 2, cost_per_gb: '1,200' is ambiguous; write 1200 if"},
           {header + "b,z:1,lte,1,,,\n\na,z:1,lte,0,5,,,", "row 4: found 8 cells"},
           {"name;address;interface;cost\n10.1;z:1;lte;1.200\n", "row 2, cost_per_gb: '1.200' is ambiguous"},
           {header + std::string(2'000, 'a') + ",z:1,lte", "row 2, name: 'aaa"},
           {R"([{"name":"","endpoints":[]},{"name":" ","endpoints":[]}])",
            "sites[0].name must not be empty\nsites[1].name"},
           {header + "a,z,lte", "row 2, address: 'z' must be host:port"},
           {header + "a,z:1,lte,cheap", "row 2, cost_per_gb: 'cheap' is not a valid number"},
           {header + "a,z:1,lte,1,,91,0", "row 2, latitude: '91' must be between -90 and 90"},
           {header + "a,z:1,lte,1,,9,", "row 2, longitude: is empty"},
           {header + "a,z:1,lte\na,z:1,dsl", "row 3, address: already appears in an earlier row"},
           {header + "a,z:1,lte,1,x\na,z:2,lte,1,y", "row 3, tags: conflicts with an earlier row"},
           {header + "a,z:1,lte\nTotal: 1 site", "row 3, address: is empty"},
           {header + "\"a,z:1,lte\n", "row 2: a quoted cell is missing its closing quote"},
           {header + "\xCC\xEE\xF1\xEA\xE2\xE0,z:1,lte", "the file: line 2 is not valid UTF-8"},
           {header + "Z\x9Frich,z:1,lte", "the file: line 2 is not valid UTF-8"},
           {header + "Zürich,z:1,lte\nZ\xFCrich,z:2,lte", "the file: line 2 is UTF-8, but"},
           {R"({"sites":[{"name":"a","endpoints":[],"tag":[]}]})", "sites[0].tag "}})
    EXPECT_TRUE(errors_in(file).starts_with(message)) << errors_in(file) << "is not: " << message;
}

TEST(SiteFiles, LongRowsOfCombiningMarksAreNotNormalized) {
  std::string name = "a";
  for (int i = 0; i < 10; ++i) name += "\u0301\u0323";
  const TableFile<ImportSitesOp> file = read_sites_file(kHeader + name + ",z:1,lte");
  EXPECT_EQ(file.op.rows.at(0).name(), name) << "that would take quadratic time";
  EXPECT_EQ(file.notes.size(), 1U) << "the row is short";
}

class ImportsApi : public testing::Test {
 protected:
  // "created changed unchanged", or the problem.
  std::string import(const std::string& target, const std::string& file) {
    const test::ApiAnswer answer = api_.ask("POST /api/v1/" + target, file, "Content-Type: text/csv\r\n");
    if (answer.status != 200) return answer.outcome();
    return answer.text("created") + " " + answer.text("changed") + " " + answer.text("unchanged");
  }
  std::string exported(const std::string& table, const std::string& format = "csv") {
    return api_.ask("GET /api/v1/" + table + "/export?format=" + format).body;
  }
  Index revision() { return (*api_.node).store().applied(); }

  test::ApiNode api_;
};

TEST_F(ImportsApi, PreviewsThenImportsAndARepetitionWritesNothing) {
  EXPECT_EQ(import("sites/import?dry_run=1", clean_file()), "1 0 0");
  EXPECT_EQ(import("sites/import", clean_file() + "Bad,address,lte\n"), "422 invalid_file");
  EXPECT_EQ(import("sites/import", clean_file()), "1 0 0");
  const Index imported = revision();
  EXPECT_EQ(import("sites/import", clean_file()), "0 0 1");
  EXPECT_EQ(revision(), imported);
}

TEST_F(ImportsApi, ANewNameThatIsNearlyAnotherOneGetsANote) {
  ASSERT_EQ(import("sites/import", clean_file()), "1 0 0");
  for (const std::string name : {"ZÜRICH", "Zu\u0308rich"}) {
    const test::ApiAnswer preview =
        api_.ask("POST /api/v1/sites/import?dry_run=1", R"([{"endpoints":[],"name":")" + name + "\"}]");
    EXPECT_EQ(preview.json().get("notes").get(0).to_str(),
              "'" + name + "' is treated as a new name, although it closely resembles 'Zürich'");
  }
}

TEST_F(ImportsApi, AMissingColumnKeepsWhatItWouldSay) {
  ASSERT_EQ(import("sites/import", clean_file()), "1 0 0");
  EXPECT_EQ(import("sites/import", "name,address,interface_type\nZürich,z:1,dsl\nBern,none,\n"), "1 1 0");
  EXPECT_EQ(
      exported("sites"),
      "\xEF\xBB\xBFname,address,interface_type,cost_per_gb,tags,latitude,longitude\r\nBern,none,,,,,\r\n"
      "Zürich,z:1,dsl,0.5,\"hub, eu\",47.377,-8.5\r\n");
  ASSERT_EQ(import("policies/import",
                   "name;source;destination;max latency (ms);max_packet_loss_pct\np;Bern;Zürich;12,5 ms;1 %"),
            "1 0 0");
  EXPECT_EQ(import("policies/import", "name,source,destination,enabled,max_loss\np,Bern,Zürich,FALSE,"),
            "0 1 0");
  EXPECT_TRUE(exported("policies").ends_with("\r\np,Bern,Zürich,no,score,12.5,,\r\n"));
  EXPECT_EQ(import("policies/import", exported("policies", "json")), "0 0 1");
  EXPECT_EQ(import("policies/import", "name,source,destination\nq,Bern,Basel"), "422 invalid_file");
}

TEST_F(ImportsApi, ExportedCellsAreNoFormulasAndComeBackUnchanged) {
  const std::vector<std::pair<std::string, std::string>> cells{
      {"=1+1", "'=1+1"},     {"+41", "'+41"},        {"@x", "'@x"},         {"007", "'007"},
      {"'=x", "''=x"},       {"'t Hart", "'t Hart"}, {"a;=b", "\"a;'=b\""}, {"a;'=b", "\"a;''=b\""},
      {"MAR-01", "'MAR-01"}, {"u\u0308", "'u\u0308"}};
  for (const auto& [name, cell] : cells) {
    const std::string site =
        R"({"name":")" + name + R"(","tags":["-x"],"endpoints":[{"address":"-h:1","interface_type":"-"}]})";
    ASSERT_EQ(api_.ask("POST /api/v1/sites", site).status, 201);
    EXPECT_NE(exported("sites").find("\n" + cell + ",'-h:1,'-,,'-x,,\r\n"), std::string::npos) << name;
  }
  for (const char* format : {"csv", "json"})
    EXPECT_EQ(import("sites/import", exported("sites", format)), "0 0 10");
}

TEST_F(ImportsApi, NothingIsImportedBeyondTheLimitOfPaths) {
  std::string sites = "name,address,interface_type\n";
  std::string wider = sites;
  std::string policies = "name,source,destination\n";
  static_assert(size_t{1'024} * 8 * 8 == limits::kWidePathsMax);
  for (int i = 0; i <= 1'025; ++i) {
    const std::string name = "s" + std::to_string(i);
    for (int port = 1; port <= 8; ++port)
      (port == 1 ? sites : wider) += name + ",h:" + std::to_string(port) + ",lte\n";
    wider += name + ",h:1,lte\n";
    if (i > 0) policies.append(name).append(",s0,").append(name).append("\n");
  }
  ASSERT_EQ(import("sites/import", sites), "1026 0 0");
  ASSERT_EQ(import("policies/import", policies), "1025 0 0");
  EXPECT_EQ(import("sites/import", wider), "507 limit_reached");
  EXPECT_EQ(import("sites/import", sites), "0 0 1026");
}

}  // namespace
}  // namespace patronus::api::imports_api_test
