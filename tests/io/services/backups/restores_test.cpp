// A request to restore a snapshot: the whole file is checked first, and then staged as the request says.
#include "io/services/backups/restores.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

#include "io/contract/limits.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::restores_test {
namespace {

using namespace std::chrono_literals;
using test::parsed_json;

constexpr const char* kId = "70-0123456789abcdef";

// What a node finds in a file without faults.
SnapshotAnswer intact() {
  SnapshotAnswer file;
  file.found = {{kId, Index{70}, 9'000, WallTime{5}}};
  file.at_end = true;
  file.content = {
      {Index{70}, 0x0123456789abcdef, 9'000}, test::LoneNode::kCluster, 41, 42, 43, 3, 99, 1'600'000'000'123};
  return file;
}

// Files with a fault, the refusal of a restore, and a part of the error if the fault appears while it runs.
struct Fault {
  SnapshotAnswer file;
  const char* refusal;
  const char* error;
};
std::vector<Fault> faults() {
  std::vector<Fault> all{{intact(), "503 snapshot_failed", "a disk error"},
                         {intact(), "422 damaged_snapshot", "a wrong row"},
                         {intact(), "404 no_such_snapshot", "no longer exists"}};
  all[0].file.failure = "a disk error";
  all[1].file.damage = "a wrong row";
  all[2].file.found.clear();
  return all;
}

class Restores : public ::testing::Test {
 protected:
  // Answers the handler's next query.
  void read(SnapshotTask task, bool from_start, SnapshotAnswer piece) {
    const SnapshotQuery query = handler_.next_query(++number_, now_).value();
    EXPECT_EQ(std::tie(query.task, query.id, query.ticket, query.from_start),
              std::tuple(task, std::string(kId), number_, from_start));
    EXPECT_FALSE(handler_.next_query(number_ + 1, now_)) << "one at a time";
    piece.ticket = number_ + 1;
    EXPECT_FALSE(handler_.snapshot_answered(piece, now_));
    piece.ticket = number_;
    EXPECT_TRUE(handler_.snapshot_answered(piece, now_));
  }
  // The node reads the file in two pieces, and is too busy once between them.
  test::ApiAnswer ask(const std::string& options, const SnapshotAnswer& file = intact()) {
    http::Request request;
    request.headers = {{"content-type", "application/json"}};
    request.body = R"({"id":")" + std::string(kId) + '"' + options + "}";
    const RequestId id{++number_};
    const Call call{.request = request, .caller = Caller{"u", "s", UserRole::kAdmin}, .id = id};
    if (const auto problem = handler_.begin(call, now_)) {
      const http::Response refusal = problem_response(*problem, {});
      return {refusal.status, "", refusal.body};
    }
    SnapshotAnswer first;
    first.found = intact().found;
    read(SnapshotTask::kCheck, true, first);
    EXPECT_FALSE(handler_.take_answer());
    EXPECT_TRUE(handler_.next_query(++number_, now_));
    handler_.refused_query(now_);
    EXPECT_FALSE(handler_.next_query(++number_, now_));
    EXPECT_LT(handler_.deadline(), now_.mono + 1s);
    now_.mono = handler_.deadline();
    read(SnapshotTask::kCheck, false, file);
    if (options.contains(R"("app")")) read(SnapshotTask::kCheck, true, file);
    const auto [answered, response] = handler_.take_answer().value();
    EXPECT_EQ(answered, id);
    return {response.status, "", response.body};
  }
  // The handler's next write, which succeeds.
  template <typename Op>
  Op written() {
    const RequestId id{++number_};
    const ClientWrite write = handler_.next_write(id, now_).value();
    const bool is_of_user = std::is_same_v<Op, BeginRestoreOp> || std::is_same_v<Op, FinishRestoreOp>;
    EXPECT_EQ(write.authority,
              is_of_user ? std::optional(Authority{"s", "u", UserRole::kAdmin}) : std::nullopt);
    EXPECT_EQ(write.request, id);
    EXPECT_EQ(write.deadline, now_.mono + limits::kRestoreWriteTimeout);
    EXPECT_FALSE(handler_.answered(RequestId{number_ + 1}, {}, now_));
    EXPECT_TRUE(handler_.answered(id, {}, now_));
    return std::get<Op>(std::get<RestoreOp>(write.op));
  }
  // Begins a restore and stages two of its three rows. Returns its id.
  std::string begin(const std::string& options) {
    const test::ApiAnswer accepted = ask(options);
    EXPECT_EQ(accepted.status, 202);
    EXPECT_EQ(accepted.json(), parsed_json(R"({"state":"beginning","rows_done":0,"rows_total":3,"id":")" +
                                           std::string(kId) + "\"}"));
    EXPECT_TRUE(handler_.take_notice());
    EXPECT_EQ(ask("").outcome(), "409 restore_under_way");
    const auto begun = written<BeginRestoreOp>();
    EXPECT_NE(begun.id, "");
    EXPECT_EQ(begun, (BeginRestoreOp{begun.id, Index{70}, 0x0123456789abcdef, test::LoneNode::kCluster, 3}));
    SnapshotAnswer piece = intact();
    piece.at_end = false;
    piece.bytes = "two rows";
    piece.rows = 2;
    read(SnapshotTask::kRows, true, piece);
    EXPECT_EQ(written<StageRowsOp>(), (StageRowsOp{begun.id, 1, Blob("two rows")}));
    EXPECT_EQ(progress(), "staging 2 ");
    return begun.id;
  }
  // State, rows and error.
  std::string progress() {
    const test::ApiAnswer response{200, "", handler_.show().body};
    EXPECT_EQ(response.text("id"), kId);
    EXPECT_EQ(response.text("by") + " " + response.text("driven_here") + " " + response.text("rows_total"),
              "u true 3");
    return response.text("state") + " " + response.text("rows_done") + " " + response.text("error");
  }

  test::ApiNode api_;
  std::map<NodeId, contract::NodeReport> reports_;
  RestoreHandler handler_{*api_.node, api_.crypto, [this](Now) { return reports_; }};
  Now now_ = api_.node.now();
  uint64_t number_ = 0;  // of requests and tickets
};

TEST_F(Restores, AFileWithAFaultOrOfAnotherClusterIsRefused) {
  for (const Fault& fault : faults()) EXPECT_EQ(ask("", fault.file).outcome(), fault.refusal);
  SnapshotAnswer foreign = intact();
  foreign.content->cluster = ClusterId{{0xabc, 0xdef}};
  for (const char* options : {"", R"(,"other_cluster":false)"})
    EXPECT_EQ(ask(options, foreign).outcome(), "409 other_cluster");
  const test::ApiAnswer plan = ask(R"(,"other_cluster":true,"dry_run":true)", foreign);
  EXPECT_EQ(plan.text("same_cluster"), "false");
  EXPECT_EQ(plan.text("cluster_id"), foreign.content->cluster.hex());
}

TEST_F(Restores, OneThatANodeHasNoMemoryForIsRefused) {
  SnapshotAnswer file = intact();
  file.content->staged_bytes = file.content->cost = 100 * limits::kMiB;
  reports_["small"].memory = contract::MemoryUse{.unclaimed_bytes = 150 * limits::kMiB};
  const test::ApiAnswer refusal = ask("", file);
  EXPECT_EQ(refusal.outcome(), "409 not_enough_memory");
  EXPECT_NE(refusal.text("detail").find("node small has only 150 MiB"), std::string::npos);
  EXPECT_FALSE(handler_.next_write(RequestId{++number_}, now_));
  reports_["small"].memory->unclaimed_bytes = 250 * limits::kMiB;
  EXPECT_EQ(ask("", file).status, 202);
}

TEST_F(Restores, ASelectionThatIsUnclearIsRefused) {
  for (const char* options :
       {R"(,"namespaces":[])", R"(,"namespaces":["a","a"])", R"(,"namespaces":["_tokens"])", R"(,"app":"")",
        R"(,"as":"b")", R"(,"namespaces":["a","b"],"as":"c")", R"(,"namespaces":["a"],"app":"b")",
        R"(,"namespaces":["a"],"as":"")"})
    EXPECT_EQ(ask(options).status, 422) << options;
}

TEST_F(Restores, ASelectionNeedsKeysInTheSnapshotAndADestinationThatIsNotMoreOpen) {
  SnapshotAnswer file = intact();
  file.content->selected_keys = {{"shop", 41}};
  file.content->selected_settings = {{"shop", {.is_private = true}}};
  EXPECT_EQ(ask(R"(,"namespaces":["shop","shpo"])", file).outcome(), "422 not_in_snapshot");
  EXPECT_EQ(api_.ask("PUT /api/v1/state/open/k").status, 201);
  EXPECT_EQ(ask(R"(,"namespaces":["shop"],"as":"open")", file).outcome(), "409 destination_more_open");
  file.content->keys = 0;
  file.content->application_namespaces = {"shpo"};
  EXPECT_EQ(ask(R"(,"app":"shpo")", file).outcome(), "422 not_in_snapshot");
}

TEST_F(Restores, AnApplicationHasTheNamespacesOfTheSnapshot) {
  EXPECT_EQ(api_.ask("PUT /api/v1/state/kube/k").status, 201);
  SnapshotAnswer file = intact();
  for (int64_t number = 0; number < 16; ++number)
    file.content->application_namespaces.push_back(redis_database("shop", number));
  file.content->application_namespaces.emplace_back("shop.etcd");
  file.content->selected_keys = {{"shop-15", 41}, {"kube", 41}};
  const picojson::value plan = ask(R"(,"dry_run":true,"app":"shop","as":"old")", file).json();
  const picojson::array all = plan.get("namespaces").get<picojson::array>();
  ASSERT_EQ(all.size(), 17U);
  EXPECT_EQ(all[15], parsed_json(R"({"namespace":"shop-15","as":"old-15","keys":41,"keys_now":0})"));
  EXPECT_EQ(all[16].get("as").to_str(), "old.etcd");
  EXPECT_EQ(plan.get("replaces_tables").to_str() + plan.get("sessions_end").to_str(), "false0");
  file.content->application_namespaces = {"kube"};
  EXPECT_EQ(ask(R"(,"dry_run":true,"app":"kube")", file).json().get("namespaces"),
            parsed_json(R"([{"namespace":"kube","as":"kube","keys":41,"keys_now":1}])"));
}

TEST_F(Restores, ADryRunComparesTheSnapshotWithTheStateAndWritesNothing) {
  for (const std::string name : {"a", "b"}) {
    EXPECT_EQ(api_.ask("PUT /api/v1/state/app/" + name).status, 201);
    api_.write(OpenSessionOp{name, "u", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  }
  EXPECT_EQ(api_.ask("POST /api/v1/sites", R"({"name":"s","endpoints":[]})").status, 201);
  picojson::value plan = ask(R"(,"dry_run":true)").json();
  EXPECT_EQ(plan.get<picojson::object>().erase("notes"), 1U);
  const int64_t age_ms = (*api_.node).cluster_stamp(now_).wall_ms - intact().content->wall_ms;
  EXPECT_EQ(plan, parsed_json(R"({"id":"70-0123456789abcdef","dry_run":true,"same_cluster":true,"revision":70,
      "keys":41,"sites":42,"policies":43,"keys_left_out":0,"left_out":[],"taken_at":"2020-09-13T12:26:40.123Z",
      "keys_now":2,"sites_now":1,"policies_now":0,"replaces_tables":true,"restores_settings":true,
      "sessions_end":2,"later_writes":0,"age_ms":)" +
                              std::to_string(age_ms) + R"(,"cluster_id":")" + test::LoneNode::kCluster.hex() +
                              "\"}"));
  EXPECT_EQ(ask(R"(,"dry_run":true,"keep_sessions":true)").text("sessions_end"), "0");
  EXPECT_EQ(handler_.deadline(), Instant::never());
  EXPECT_FALSE(handler_.next_write(RequestId{++number_}, now_));
}

TEST_F(Restores, ThePlanNamesLaterWritesAndNewOnesCanRefuseTheRestore) {
  SnapshotAnswer file = intact();
  EXPECT_EQ(api_.ask("PUT /api/v1/state/shop/earlier").status, 201);
  file.content->snapshot.index = (*api_.node).store().applied();
  for (const std::string key : {"shop/later", "blog/later"})
    EXPECT_EQ(api_.ask("PUT /api/v1/state/" + key).status, 201);
  const test::ApiAnswer plan = ask(R"(,"namespaces":["shop"],"allow_empty":true,"dry_run":true)", file);
  EXPECT_EQ(plan.text("later_writes"), "1");
  EXPECT_EQ(plan.json().get("first_later_writes").get(0).get("key").to_str(), "later");
  EXPECT_EQ(ask(R"(,"dry_run":true)", file).text("later_writes"), "2");
  EXPECT_EQ(ask(R"(,"refuse_later_writes":true)", file).outcome(), "409 later_writes");
}

TEST_F(Restores, ARemovedApplicationIsDoneOnlyOnceItExistsAgain) {
  SnapshotAnswer file = intact();
  file.content->application_namespaces = {"wiki"};
  file.content->keys = 0;
  file.content->application =
      Application{.hosts = {{"wiki.example.org", {}, {{.path = "/", .groups = {"gone"}}}}}};
  EXPECT_EQ(ask(R"(,"app":"wiki","as":"copy")", file).outcome(), "422 not_in_snapshot");
  EXPECT_TRUE(ask(R"(,"app":"wiki")", file).json().contains("token"));
  // The log has a complete restore of no rows.
  auto begun = written<BeginRestoreOp>();
  begun.rows = 0;
  api_.node.write(begun);
  read(SnapshotTask::kRows, true, file);
  ASSERT_EQ(api_.node.write(FinishRestoreOp{written<FinishRestoreOp>().id}).value().outcome, Outcome::kOk);
  const auto status = [&] { return test::ApiAnswer{200, "", handler_.show().body}; };
  EXPECT_EQ(status().text("state"), "finishing");
  EXPECT_FALSE(status().json().contains("token"));
  const ClientWrite write = handler_.next_write(RequestId{++number_}, now_).value();
  const auto& put = std::get<PutApplicationOp>(std::get<ApplicationOp>(write.op));
  EXPECT_EQ(put.application.hosts.at(0).rules.at(0).groups, std::vector{std::string(kDeletedGroup)});
  EXPECT_TRUE(handler_.answered(write.request, refused(Outcome::kNameTaken), now_));
  (void)written<DropStagedOp>();
  EXPECT_EQ(status().text("state"), "failed");
}

TEST_F(Restores, StagesTheRowsOfTheFileAndEndsSessionsUnlessTheyAreKept) {
  for (const bool keeps : {false, true}) {
    const std::string id = begin(keeps ? R"(,"keep_sessions":true)" : "");
    SnapshotAnswer last = intact();
    last.bytes = "one row";
    last.rows = 1;
    read(SnapshotTask::kRows, false, last);
    EXPECT_EQ(written<StageRowsOp>(), (StageRowsOp{id, 2, Blob("one row")}));
    EXPECT_EQ(written<FinishRestoreOp>(), (FinishRestoreOp{id, 3, 99, !keeps}));
    EXPECT_EQ(progress(), "done 3 ");
    EXPECT_FALSE(handler_.take_notice());
    EXPECT_EQ(handler_.deadline(), Instant::never());
  }
}

TEST_F(Restores, AFaultOfTheFileDropsTheStagedRowsAndIsReported) {
  for (const Fault& fault : faults()) {
    const std::string id = begin("");
    read(SnapshotTask::kRows, false, fault.file);
    EXPECT_EQ(written<DropStagedOp>(), (DropStagedOp{id, false}));
    EXPECT_TRUE(progress().starts_with("failed 2 ")) << progress();
    EXPECT_NE(progress().find(fault.error), std::string::npos) << progress();
    EXPECT_TRUE(handler_.take_notice());
    EXPECT_EQ(handler_.deadline(), Instant::never());
  }
}

}  // namespace
}  // namespace patronus::api::restores_test
