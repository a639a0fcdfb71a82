// How sites, policies and paths are shown: extreme and missing values, and their headers.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "io/base/json/members.h"
#include "io/base/percent.h"
#include "io/base/time_text.h"
#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/store_copies.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::sites_api_test {
namespace {

using test::ApiAnswer;
using test::parsed_json;

class SitesApi : public ::testing::Test {
 protected:
  std::string create_site(const std::string& name) {
    const std::string endpoints =
        R"([{"address":"h:1","interface_type":"lte"},{"address":"h:2","interface_type":"lte"}])";
    return api_.ask("POST /api/v1/sites", R"({"name":")" + name + R"(","endpoints":)" + endpoints + "}")
        .text("id");
  }
  // `more`: further members, each after a comma.
  ApiAnswer write_policy(const std::string& line, const std::string& more = {}) {
    return api_.ask(line, R"({"name":"p","source_site":")" + north_ + R"(","destination_site":")" + south_ +
                              "\"" + more + "}");
  }

  test::ApiNode api_;
  std::string north_ = create_site("north");
  std::string south_ = create_site("south");
};

TEST_F(SitesApi, ASiteKeepsExtremeValuesAndIsFoundByItsName) {
  std::string name = R"("Zürich" \ 日本/&+%)";
  name.resize(limits::kTableNameBytesMax, 'n');
  const std::string longest = std::string(limits::kEndpointAddressBytesMax - 6, 'a') + ":65535";
  const picojson::value endpoints = parsed_json(R"([
      {"address":"[2001:db8::1]:1","interface_type":"m.p-l_S","cost_per_gb":1.999999},
      {"interface_type":"a-type-that-has-32-characters...","cost_per_gb":1000000,"address":")" +
                                                longest + "\"}]");
  for (const char* generation : {"1000000000", "null"}) {
    const std::string body = R"({"name":)" + picojson::value(name).serialize() + R"(,"endpoints":)" +
                             endpoints.serialize() + R"(,"key_generation":)" + generation + "}";
    EXPECT_EQ(api_.ask("PUT /api/v1/sites/" + north_, body).text("key_generation"), "1000000000");
  }
  picojson::value site =
      api_.ask("GET /api/v1/sites?name=" + percent_encoded(name)).json().get("items").get(0);
  EXPECT_EQ(json::text_of(site, "name"), name);
  for (picojson::value& endpoint : site.get("endpoints").get<picojson::array>())
    endpoint.get<picojson::object>().erase("reachable");
  EXPECT_EQ(site.get("endpoints").serialize(), endpoints.serialize());
  const picojson::value plain = api_.ask("GET /api/v1/sites/" + south_).json().get("endpoints").get(0);
  EXPECT_EQ(json::text_of(plain, "cost_per_gb"), "0");
}

TEST_F(SitesApi, APolicyKeepsItsLimitsExactly) {
  const std::string change = "PUT /api/v1/policies/" + write_policy("POST /api/v1/policies").text("id");
  const auto expect_kept = [&](const std::string& field, std::initializer_list<const char*> values) {
    for (const char* value : values)
      EXPECT_EQ(write_policy(change, ",\"" + field + "\":" + value).json().get(field), parsed_json(value));
  };
  for (const char* field : {"max_latency_ms", "max_jitter_ms"})
    expect_kept(field, {"0.001", "1.001", "59999.999", "60000", "null"});
  expect_kept("max_packet_loss_pct", {"0", "0.0001", "0.0029", "99.9999", "100", "null"});
}

TEST_F(SitesApi, WhatIsCreatedHasItsTimeItsLocationAndAnETag) {
  const std::string now = rfc3339((*api_.node).cluster_stamp(api_.node.now()).wall_ms);
  for (const ApiAnswer& created : {api_.ask("POST /api/v1/sites", R"({"name":"west","endpoints":[]})"),
                                   write_policy("POST /api/v1/policies")}) {
    EXPECT_EQ(created.text("created_at"), now);
    const std::string location = created.header("Location");
    const std::string etag = '"' + created.text("mod_revision") + '"';
    EXPECT_EQ(api_.ask("GET " + location).json(), created.json());
    EXPECT_EQ(api_.ask("GET " + location, "", "If-None-Match: " + etag + "\r\n").status, 304);
    const ApiAnswer head = api_.ask("HEAD " + location);
    EXPECT_EQ(head.outcome() + head.header("ETag") + head.body, "200" + etag);
  }
}

TEST_F(SitesApi, EachPathIsFoundByAnIdOfItsOwn) {
  EXPECT_EQ(write_policy("POST /api/v1/policies").status, 201);
  const picojson::value page = api_.ask("GET /api/v1/paths").json();
  std::set<std::string> ids;
  for (const picojson::value& path : json::array_of(page, "items")) {
    const std::string id = *ids.insert(json::text_of(path, "id")).first;
    EXPECT_EQ(api_.ask("GET /api/v1/paths/" + id).json(), path);
    EXPECT_EQ(api_.ask("HEAD /api/v1/paths/" + id).status, 200);
  }
  EXPECT_EQ(ids.size(), 4U);
}

// The probes read the tables again only if their version has changed.
TEST_F(SitesApi, ARestoreThatOnlyDeletesOrOnlyAddsChangesTheVersionOfTheTables) {
  const Store& store = (*api_.node).store();
  const std::string with_two = test::snapshot_of(store);
  (void)create_site("west");
  const std::string with_three = test::snapshot_of(store);
  for (const auto& [snapshot, sites] : {std::pair{with_two, 2U}, {with_three, 3U}}) {
    RestoreSource source(true, 1'000, {.version = store.version()});
    ASSERT_TRUE(source.feed(snapshot).ok() && source.finish().ok());
    const SnapshotContent file = source.content();
    const std::string id = "r" + std::to_string(sites);
    const uint64_t version = store.tables().version();
    (void)api_.node.write(
        BeginRestoreOp{id, file.snapshot.index, file.snapshot.hash, file.cluster, file.rows});
    for (uint64_t number = 1; auto piece = source.take(); ++number)
      (void)api_.node.write(StageRowsOp{id, number, Blob(std::move(piece->rows))});
    (void)api_.node.write(FinishRestoreOp{id, file.rows, file.rows_hash, true});
    EXPECT_EQ(store.tables().sites().size(), sites);
    EXPECT_NE(store.tables().version(), version);
  }
}

TEST_F(SitesApi, AnUnknownCostIsNotZero) {
  const auto cost_after = [&](const std::string& more) {
    const ApiAnswer answer =
        api_.ask("PUT /api/v1/sites/" + north_,
                 R"({"name":"north","endpoints":[{"address":"h:1","interface_type":"lte")" + more + "}]}");
    if (answer.status != 200) return answer.body;
    const picojson::value line = answer.json().get("endpoints").get(0);
    return line.get("cost_per_gb").to_str() + (line.get("cost_unknown").evaluate_as_boolean() ? "?" : "");
  };
  EXPECT_EQ(cost_after(""), "0?");
  EXPECT_EQ(cost_after(R"(,"cost_per_gb":2,"cost_unknown":true)"), "2");
  EXPECT_EQ(cost_after(R"(,"cost_per_gb":0)"), "0");
  EXPECT_EQ(cost_after(""), "0") << "a program that has always left it out changes nothing";
  const ApiAnswer again =
      api_.ask("POST /api/v1/sites/import", "name,address,interface_type,cost_per_gb\nnorth,h:1,lte,\n");
  EXPECT_EQ(again.text("unchanged"), "1");
  EXPECT_NE(again.body.find("its cost remains 0"), std::string::npos);
  // As if the line had become free only after the node had read the file.
  const SiteFields without_cost{"north", {{"h:1", "lte", SiteEndpoint::kUnknownCost}}};
  api_.node.write(TableOp{ImportSitesOp{"import-0000000000", {{without_cost}}}});
  EXPECT_EQ(cost_after(""), "0");
  EXPECT_EQ(cost_after(R"(,"cost_per_gb":null)"), "0?");
  for (const std::string format : {"csv", "json"})
    EXPECT_EQ(
        api_.ask("POST /api/v1/sites/import", api_.ask("GET /api/v1/sites/export?format=" + format).body)
            .text("unchanged"),
        "2");
}

TEST_F(SitesApi, ALineOfUnknownCostIsTheLastChoice) {
  EXPECT_EQ(
      api_.ask("POST /api/v1/sites/import",
               "name,address,interface_type,cost_per_gb\nnorth,h:1,satellite,\nnorth,h:2,fiber,1000000\n")
          .status,
      200);
  EXPECT_EQ(write_policy("POST /api/v1/policies", R"(,"prefer":"cost")").status, 201);
  const Tables& tables = (*api_.node).store().tables();
  VerdictsOp all;
  for (const auto& [key, state] : tables.paths()) all.paths.push_back({key, PathStatus::kUp, 1, 1, 0, 99});
  EXPECT_TRUE(api_.node.write(TableOp{all}));
  EXPECT_EQ(tables.selection(tables.pairs().at(0))->path.value().source_endpoint, "h:2");
}

TEST_F(SitesApi, PreviewsAndAuditRecordsHaveOldAndNewValues) {
  const auto audited = [&] {
    return api_.ask("GET /api/v1/audit?limit=1").json().get("items").get(0).get("detail").to_str();
  };
  const std::string id = write_policy("POST /api/v1/policies", R"(,"max_latency_ms":12.5)").text("id");
  const std::string file =
      "name,address,interface_type,cost_per_gb\neast,e:1,lte,1\nnorth,h:2,lte,0.25\nnorth,h:3,dsl,3\n";
  const std::string text =
      "removes the line h:1 (lte, cost unknown); policies that lose a path: p; the line h:2 from (lte, cost "
      "unknown) to (lte, cost 0.25); adds the line h:3 (dsl, cost 3)";
  const ApiAnswer preview = api_.ask("POST /api/v1/sites/import?dry_run=1", file);
  EXPECT_EQ(preview.text("removals"), "1");
  EXPECT_EQ(preview.json().get("changes").get(0).get("text").to_str(), text);
  EXPECT_EQ(api_.ask("POST /api/v1/sites/import", file).status, 200);
  EXPECT_EQ(audited(), "1 created, 1 changed: north: " + text);
  EXPECT_EQ(write_policy("PUT /api/v1/policies/" + id).status, 200);
  EXPECT_EQ(audited(), "p: max_latency_ms from 12.5 to none");
}

TEST_F(SitesApi, ANewAddressThatWouldBeMisreadIsRefused) {
  const auto site_at = [](const std::string& host) {
    return R"({"name":"old","endpoints":[{"address":")" + host + R"(:7","interface_type":"lte"}]})";
  };
  for (const std::string host : {"127.0.0.010", "127.8", "0x7f.0.0.8"}) {
    EXPECT_NE(api_.ask("POST /api/v1/sites", site_at(host)).body.find("is interpreted as 127.0.0.8"),
              std::string::npos);
    EXPECT_EQ(
        api_.ask("POST /api/v1/sites/import", "name,address,interface_type\na," + host + ":7,lte\n").status,
        422);
  }
  EXPECT_TRUE(api_.node.write(TableOp{PutSiteOp{"old", true, {"old", {{"10.0.0.01:7", "lte", 0}}, 1}, {}}}));
  EXPECT_EQ(api_.ask("PUT /api/v1/sites/old", site_at("10.0.0.01")).status, 200);
}

TEST_F(SitesApi, APastedSpaceMakesNoSecondSiteOrUser) {
  EXPECT_EQ(api_.ask("POST /api/v1/sites", R"({"name":"north\u00a0","endpoints":[]})").outcome(),
            "409 name_taken");
  for (const std::string email : {"u@example.org\u00A0", "\u202Fu@example.org", "u\u200B@example.org"})
    EXPECT_EQ(
        api_.ask("POST /api/v1/users",
                 R"({"name":"U","role":"viewer","password":"seven grey herons","email":")" + email + "\"}")
            .outcome(),
        "409 email_taken");
}

}  // namespace
}  // namespace patronus::api::sites_api_test
