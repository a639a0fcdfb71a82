// Requests for parts of snapshots, and the responses to what the node's files say.
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <variant>

#include "io/services/backups/snapshots.h"
#include "io/storage/snapshot/limits.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::snapshots_api_test {
namespace {

using http::Method;

constexpr const char* kId = "70-0123456789abcdef";

Checked<SnapshotQuery> query(Method method, const char* offset, const std::string& bytes = {},
                             const std::string& id = kId) {
  http::Request request;
  request.method = method;
  request.segments = {"api", "v1", "snapshots", id};
  request.route = "/api/v1/snapshots/{id}";
  request.body = bytes;
  if (offset != nullptr) request.query = {{"offset", offset}};
  return part_query(request);
}

test::ApiAnswer response_of(const Step& step) {
  const auto* problem = std::get_if<Problem>(&step);
  const http::Response response =
      problem != nullptr ? problem_response(*problem, {}) : std::get<http::Response>(step);
  std::string head = "\r\n";
  for (const http::Header& header : response.headers) head += header.name + ": " + header.value + "\r\n";
  return {response.status, head, response.body};
}

TEST(SnapshotParts, AreReadOrKeptAtTheirOffset) {
  const std::string largest(limits::kSnapshotPartBytes, 's');
  const std::tuple<Method, const char*, std::string, uint64_t> cases[] = {
      {Method::kGet, nullptr, "", 0},
      {Method::kGet, "1048576", "", 1'048'576},
      {Method::kPut, nullptr, "x", 0},
      {Method::kPut, "7", largest, 7}};
  for (const auto& [method, offset, bytes, at] : cases) {
    const auto part = *query(method, offset, bytes);
    EXPECT_EQ(part.task, method == Method::kGet ? SnapshotTask::kPart : SnapshotTask::kKeep);
    EXPECT_EQ(part.offset, at);
    EXPECT_TRUE(part.id == kId && part.bytes == bytes);
  }
  for (const char* offset : {"", "x", "7x", "-1", " 7", "99999999999999999999"})
    EXPECT_EQ(query(Method::kGet, offset).error().status, 400) << offset;
  EXPECT_EQ(query(Method::kPut, nullptr, "x", "mine").error().status, 422);
  EXPECT_EQ(query(Method::kPut, nullptr, "").error().status, 422);
  EXPECT_EQ(query(Method::kPut, nullptr, largest + "s").error().status, 413);
}

TEST(SnapshotParts, ResponsesSayWhatTheFileHasAndWhichPartComesNext) {
  SnapshotAnswer file;
  const auto made = [&] { return response_of(made_response(SnapshotAnswer(file))); };
  const auto part = [&] { return response_of(part_response(SnapshotAnswer(file))); };
  const auto kept = [&] { return response_of(kept_response(SnapshotAnswer(file), {})); };
  EXPECT_EQ(part().outcome(), "404 no_such_snapshot");
  file.found = {{kId, Index{70}, 9'000, WallTime{5}}};
  file.bytes = "a part";
  EXPECT_EQ(part().body, "a part");
  EXPECT_EQ(part().header("X-Patronus-Snapshot-Bytes"), "9000");
  file.at_end = true;
  for (const test::ApiAnswer& whole : {made(), kept()}) {
    EXPECT_EQ(whole.status, 201);
    EXPECT_EQ(whole.json(),
              test::parsed_json(R"({"id":"70-0123456789abcdef","revision":70,"bytes":9000,"made_ms":5})"));
  }
  file.at_end = false;
  file.wanted = 300;
  EXPECT_EQ(kept().text("offset"), "300");
  for (const bool is_out_of_step : {false, true}) {
    file.is_out_of_step = is_out_of_step;
    EXPECT_EQ(kept().outcome(), is_out_of_step ? "409 wrong_offset" : "202");
    EXPECT_EQ(kept().header("X-Patronus-Snapshot-Offset"), "300");
  }
  file.damage = "a wrong row";
  EXPECT_EQ(kept().outcome(), "422 damaged_snapshot");
  file.damage.clear();
  file.failure = "a disk error";
  for (const test::ApiAnswer& failed : {made(), part(), kept()})
    EXPECT_EQ(failed.outcome(), "503 snapshot_failed");
}

}  // namespace
}  // namespace patronus::api::snapshots_api_test
