#include "io/programs/agents/postgres/tables.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/base/json/value.h"
#include "io/programs/agents/postgres/failure.h"

namespace patronus::ctl::postgres::tables_test {
namespace {

picojson::value parsed(std::string_view text) { return *json::parse(text); }

TEST(ExportTables, ARowHasOnlyTheListedColumns) {
  const auto user = parsed(R"({"id": "u", "password": "$argon2id$", "groups": ["a"], "disabled": false})");
  EXPECT_EQ(row_of(kUsersTable, user), R"({"id":"u","groups":["a"],"disabled":false})");
}

TEST(ExportTables, NulInATextIsReplaced) {
  EXPECT_EQ(row_of(kAuditTable, parsed(R"({"detail": "a\u0000b"})")), "{\"detail\":\"a\uFFFDb\"}");
}

TEST(ExportTables, EndpointsNameTheirSiteAndPosition) {
  const auto site = parsed(R"({"id": "s", "endpoints": [{"address": "b:1"}, {"address": "a:1"}]})");
  EXPECT_EQ(
      endpoint_rows_of(site),
      (std::vector<std::string>{R"({"site_id":"s","address":"b:1","position":0,"cost_unknown":false})",
                                R"({"site_id":"s","address":"a:1","position":1,"cost_unknown":false})"}));
}

TEST(ExportTables, KeysAndValuesAreTextOnlyIfPostgresCanStoreThem) {
  const auto text = parsed(key_row_of("n", parsed(R"({"key": "ü", "value": "", "version": 3})")));
  EXPECT_EQ(json::text_of(text, "key"), "ü");
  EXPECT_EQ(json::text_of(text, "value"), "");
  EXPECT_EQ(json::text_of(text, "version"), "3");
  EXPECT_FALSE(text.contains("key_bytes") || text.contains("value_bytes"));

  const auto bytes = parsed(key_row_of("n", parsed(R"({"key": "a\u0000", "value_base64": "/4A="})")));
  EXPECT_EQ(json::text_of(bytes, "key_bytes"), "\\x6100");
  EXPECT_EQ(json::text_of(bytes, "value_bytes"), "\\xff80");
  EXPECT_FALSE(bytes.contains("key") || bytes.contains("value"));
}

TEST(ExportTables, ACollectionHasNoValue) {
  const std::string item = R"({"key": "h", "type": "hash", "content_type": "application/x-redis-hash"})";
  const auto row = parsed(key_row_of("n", parsed(item)));
  EXPECT_EQ(json::text_of(row, "content_type"), "application/x-redis-hash");
  EXPECT_FALSE(row.contains("value") || row.contains("value_bytes"));
}

// The hash of "abc" is an example in FIPS 180-2.
TEST(ExportTables, TheIdOfAKeyIsTheHashOfItsBytes) {
  const std::string id = key_id_of("n", parsed(R"({"key": "abc"})"));
  EXPECT_EQ(json::text_of(parsed(id), "key_sha256"),
            "\\xba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  EXPECT_EQ(key_id_of("n", parsed(R"({"key_base64": "YWJj"})")), id);
  EXPECT_NE(key_id_of("m", parsed(R"({"key": "abc"})")), id);
}

TEST(ExportTables, AnItemWithoutKeyOrValueIsRefused) {
  EXPECT_THROW((void)key_row_of("n", parsed(R"({"key": "a"})")), Failure);
  EXPECT_THROW((void)key_id_of("n", parsed(R"({"key_base64": "?"})")), Failure);
  EXPECT_THROW((void)key_id_of("n", parsed("[]")), Failure);
}

}  // namespace
}  // namespace patronus::ctl::postgres::tables_test
