// Trials about requests for snapshots, restores and the recovery of a lost cluster. They call production's
// handlers without a network, so that each refusal and each field of an answer can be checked.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "io/api/limits.h"
#include "io/api/restores.h"
#include "io/api/snapshots.h"
#include "io/base/time_text.h"
#include "io/json/json.h"
#include "io/json/members.h"
#include "io/snapshot/limits.h"
#include "sim/trials/copy_requests.h"
#include "sim/world/sim_crypto.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kWantedSnapshot = "70-0123456789abcdef";

std::string header_of(const http::Response& response, std::string_view name) {
  for (const http::Header& header : response.headers) {
    if (header.name == name) return header.value;
  }
  return "";
}

}  // namespace

std::unique_ptr<Trials> copy_request_trials(Examination& shared) {
  return std::make_unique<CopyRequestTrials>(shared);
}

void CopyRequestTrials::expect_told(const http::Response& response, int status,
                                    const ToldFields& fields) const {
  expect_that(response.status == status, "an answer should be " + std::to_string(status) + ": " +
                                             std::to_string(response.status) + " " + response.body);
  const std::variant<picojson::value, json::Error> read = json::parse(response.body);
  const auto* told = std::get_if<picojson::value>(&read);
  if (told == nullptr) fail("an answer is no JSON: " + response.body);
  for (const auto& [name, value] : fields) {
    if (json::text_of(*told, name) != value)
      fail(std::string(name) + " should be " + value + " in " + response.body);
  }
}

void CopyRequestTrials::expect_refused(const http::Response& response, int status,
                                       std::string_view code) const {
  expect_that(response.status == status && response.problem == code,
              "a request should be refused as " + std::string(code) + ": " + std::to_string(response.status) +
                  " " + response.body);
}

const Node& CopyRequestTrials::usable_node() {
  const Host& one = host(any());
  if (!one.is_up()) throw GiveUp{};
  const Node& node = one.node();
  const std::optional<Restoration>& last = node.store().staging().last();
  const bool is_under_way = last && last->stage == RestoreStage::kStaging;
  if (is_under_way || !node.raft().hard_state().cluster_id) throw GiveUp{};
  return node;
}

// What a node finds in the file, if nothing is wrong with it.
SnapshotAnswer CopyRequestTrials::sound_answer(const Node& node) const {
  SnapshotAnswer answer;
  answer.found = {{kWantedSnapshot, Index{70}, 9'000, WallTime{5}}};
  answer.at_end = true;
  answer.content = SnapshotContent{{Index{70}, 0x0123456789abcdef, 9'000},
                                   node.raft().hard_state().cluster_id,
                                   41,
                                   42,
                                   43,
                                   3,
                                   99,
                                   1'600'000'000'123};
  return answer;
}

// The node reads the file in several pieces, and is sometimes too busy for it.
http::Response CopyRequestTrials::ask_for(api::RestoreHandler& handler, const std::string& more,
                                          SnapshotAnswer looked, Now& now) {
  const RequestId request{++number_};
  const std::string body = std::string(R"({"id":")") + kWantedSnapshot + "\"" + more + "}";
  const api::Caller caller{"u1", "s1", UserRole::kAdmin};
  if (auto at_once = handler.begin(request, json_request(http::Method::kPost, body), caller, {}, now))
    return std::move(*at_once);
  const uint32_t pieces = 1 + tape_.choose(3);
  for (uint32_t piece = 1; piece <= pieces; ++piece) {
    if (tape_.chance(300)) {
      expect_that(handler.next_query(++number_, now).has_value(),
                  "a snapshot is not checked before a restore");
      handler.refused_query(now);
      const Instant again = handler.deadline();
      expect_that(!handler.next_query(++number_, now) && again > now.mono && again < now.mono + 1s,
                  "a node that is too busy is asked again at once, or never");
      now.mono = again;
    }
    const uint64_t ticket = ++number_;
    const auto query = handler.next_query(ticket, now);
    expect_that(query && query->task == SnapshotTask::kCheck && query->id == kWantedSnapshot &&
                    query->ticket == ticket && query->from_start == (piece == 1),
                "before a restore, something else is checked than the snapshot from its begin on");
    expect_that(!handler.next_query(ticket + 1, now),
                "two pieces of a snapshot are checked at the same time");
    SnapshotAnswer answer = looked;
    if (piece < pieces) {
      answer = SnapshotAnswer{};
      answer.found = {{kWantedSnapshot, Index{70}, 9'000, WallTime{5}}};
    }
    answer.ticket = ticket + 1;
    expect_that(!handler.snapshot_answered(answer, now), "a restore takes the answer to somebody else");
    answer.ticket = ticket;
    expect_that(handler.snapshot_answered(answer, now), "a restore doesn't take the answer to its question");
    if (piece < pieces) expect_that(!handler.take_answer(), "a restore is judged before all of it was read");
  }
  auto answer = handler.take_answer();
  if (!answer || answer->first != request) fail("whoever wants a restore gets no answer");
  return std::move(answer->second);
}

void CopyRequestTrials::expect_dry_run(api::RestoreHandler& handler, const Node& node, Now& now) {
  const bool keeps = tape_.chance(500);
  const SnapshotAnswer looked = sound_answer(node);
  const int64_t age_ms = node.cluster_stamp(now).wall_ms - looked.content->wall_ms;
  const size_t sessions = node.store().accounts().session_count();
  const Tables& tables = node.store().tables();
  const http::Response response =
      ask_for(handler, R"(,"dry_run":true,"keep_sessions":)" + yes_or_no(keeps), looked, now);
  expect_told(response, 200,
              {{"id", kWantedSnapshot},
               {"dry_run", "true"},
               {"cluster_id", looked.content->cluster.hex()},
               {"same_cluster", "true"},
               {"revision", "70"},
               {"keys", "41"},
               {"sites", "42"},
               {"policies", "43"},
               {"taken_at", rfc3339(looked.content->wall_ms)},
               {"keys_now", std::to_string(node.store().keys())},
               {"sites_now", std::to_string(tables.sites().size())},
               {"policies_now", std::to_string(tables.policies().size())},
               {"replaces_tables", "true"},
               {"sessions_end", std::to_string(keeps || sessions == 0 ? 0 : sessions - 1)}});
  const std::string age = "\"age_ms\":";
  const size_t at = response.body.find(age);
  const int64_t told = at == std::string::npos ? -1 : std::atoll(response.body.c_str() + at + age.size());
  expect_that(std::abs(told - std::max<int64_t>(0, age_ms)) < 10'000,
              "a snapshot's age is wrong: " + response.body);
}

void CopyRequestTrials::restores_are_judged() {
  const Node& node = usable_node();
  const auto up = std::find_if(nodes_.begin(), nodes_.end(),
                               [&](const Host* one) { return one->is_up() && &one->node() == &node; });
  Now now = (*up)->clock();  // it goes on while the node is busy
  SimCrypto crypto("a secret", tape_.choose(1'000'000));
  api::RestoreHandler handler(node, crypto);
  SnapshotAnswer looked = sound_answer(node);
  looked.failure = "a disk error";
  expect_refused(ask_for(handler, "", looked, now), 503, "snapshot_failed");
  looked = sound_answer(node);
  looked.damage = "a wrong row";
  expect_refused(ask_for(handler, "", looked, now), 422, "damaged_snapshot");
  looked = sound_answer(node);
  looked.found.clear();
  expect_refused(ask_for(handler, "", looked, now), 404, "no_such_snapshot");
  looked = sound_answer(node);
  looked.content->cluster = ClusterId{{0xabc, 0xdef}};
  expect_refused(ask_for(handler, "", looked, now), 409, "other_cluster");
  expect_refused(ask_for(handler, R"(,"other_cluster":false)", looked, now), 409, "other_cluster");
  expect_told(ask_for(handler, R"(,"other_cluster":true,"dry_run":true)", looked, now), 200,
              {{"same_cluster", "false"}, {"cluster_id", looked.content->cluster.hex()}});
  expect_dry_run(handler, node, now);
  expect_that(handler.deadline() == Instant::never() && !handler.next_write(RequestId{++number_}, now),
              "a restore that was only tried changes something");
  for (int i = 0; i < 2; ++i) run_restore(handler, node, now);
}

// The next write. It is answered at once.
RestoreOp CopyRequestTrials::next_op(api::RestoreHandler& handler, const WriteResult& result, Now now) {
  const RequestId request{++number_};
  const std::optional<ClientWrite> write = handler.next_write(request, now);
  if (!write) fail("a restore doesn't go on");
  const auto* op = std::get_if<RestoreOp>(&write->op);
  if (op == nullptr) fail("a restore writes something else");
  // The user must still have the role for it when it begins and ends.
  std::optional<Authority> wanted;
  if (std::holds_alternative<BeginRestoreOp>(*op) || std::holds_alternative<FinishRestoreOp>(*op))
    wanted = Authority{"s1", "u1", UserRole::kAdmin};
  expect_that(write->request == request && write->authority == wanted &&
                  write->deadline == now.mono + limits::kRestoreWriteTimeout,
              "a restore writes with wrong rights, or for too long");
  expect_that(
      !handler.answered(RequestId{request.value + 1}, result, now) && handler.answered(request, result, now),
      "a restore takes the answer to somebody else");
  return *op;
}

void CopyRequestTrials::read_piece(api::RestoreHandler& handler, bool from_start, SnapshotAnswer piece,
                                   Now now) const {
  const uint64_t ticket = 1'000'000 + number_;
  const auto query = handler.next_query(ticket, now);
  expect_that(query && query->task == SnapshotTask::kRows && query->id == kWantedSnapshot &&
                  query->from_start == from_start,
              "a restore reads something else than the next rows");
  piece.ticket = ticket;
  expect_that(handler.snapshot_answered(piece, now), "a restore doesn't take the rows that it wanted");
}

// With a log that takes everything. The file may get lost on the way.
void CopyRequestTrials::run_restore(api::RestoreHandler& handler, const Node& node, Now& now) {
  const bool keeps = tape_.chance(500);
  const SnapshotAnswer looked = sound_answer(node);
  expect_told(ask_for(handler, R"(,"keep_sessions":)" + yes_or_no(keeps), looked, now), 202,
              {{"id", kWantedSnapshot}, {"state", "beginning"}, {"rows_done", "0"}, {"rows_total", "3"}});
  expect_refused(ask_for(handler, "", looked, now), 409, "restore_under_way");
  (void)handler.take_notice();
  const RestoreOp first = next_op(handler, {}, now);
  const auto* begun = std::get_if<BeginRestoreOp>(&first);
  if (begun == nullptr) fail("a restore doesn't begin with its begin");
  const SnapshotContent& content = *looked.content;
  expect_that(
      !begun->id.empty() && *begun == BeginRestoreOp{begun->id, content.snapshot.index, content.snapshot.hash,
                                                     content.cluster, content.rows},
      "another snapshot is restored than was wished");

  SnapshotAnswer piece = looked;
  piece.at_end = false;
  piece.bytes = "two rows";
  piece.rows = 2;
  read_piece(handler, true, piece, now);
  expect_that(next_op(handler, {}, now) == RestoreOp(StageRowsOp{begun->id, 1, Blob("two rows")}),
              "other rows are staged than were read");
  const ToldFields whose{{"id", kWantedSnapshot}, {"by", "u1"}, {"driven_here", "true"}, {"rows_total", "3"}};
  expect_told(handler.show(), 200, whose);
  expect_told(handler.show(), 200, {{"state", "staging"}, {"rows_done", "2"}, {"error", "-"}});

  const uint32_t trouble = tape_.choose(6);
  piece.at_end = true;
  piece.bytes = "one row";
  piece.rows = 1;
  if (trouble == 0) piece.failure = "a disk error";
  if (trouble == 1) piece.damage = "a wrong row";
  if (trouble == 2) piece.found.clear();
  read_piece(handler, false, piece, now);
  if (trouble < 3) {
    static constexpr const char* kReasons[] = {"a disk error", "a wrong row", "gone"};
    expect_that(next_op(handler, {}, now) == RestoreOp(DropStagedOp{begun->id, false}),
                "what was staged for a restore that failed is not dropped");
    const http::Response shown = handler.show();
    expect_told(shown, 200, {{"state", "failed"}, {"rows_done", "2"}});
    expect_that(shown.body.find(kReasons[trouble]) != std::string::npos,
                "nobody is told why a restore failed: " + shown.body);
  } else {
    expect_that(next_op(handler, {}, now) == RestoreOp(StageRowsOp{begun->id, 2, Blob("one row")}),
                "other rows are staged than were read");
    expect_that(
        next_op(handler, {}, now) == RestoreOp(FinishRestoreOp{begun->id, 3, content.rows_hash, !keeps}),
        "a restore ends with other rows, or ends other sessions, than was wished");
    expect_told(handler.show(), 200, {{"state", "done"}, {"rows_done", "3"}, {"error", "-"}});
  }
  expect_told(handler.show(), 200, whose);
  expect_that(handler.take_notice().has_value() == (trouble < 3),
              "the log says wrongly how a restore has ended");
  expect_that(handler.deadline() == Instant::never(), "a restore that is over goes on");
}

void CopyRequestTrials::requests_are_understood() {
  snapshot_requests();
  snapshot_answers();
  recovery_requests();
  recovery_answers();
}

void CopyRequestTrials::snapshot_requests() {
  const auto ask = [](http::Method method, const std::string& id, const char* offset, std::string bytes) {
    http::Request request = json_request(method, std::move(bytes));
    request.segments = {"api", "v1", "snapshots", id};
    if (offset != nullptr) request.query = {{"offset", offset}};
    return api::part_query(request);
  };
  const auto status_of = [](const std::variant<SnapshotQuery, api::Problem>& answer) {
    const auto* problem = std::get_if<api::Problem>(&answer);
    return problem == nullptr ? 0 : problem->status;
  };
  const auto expect_part = [&](http::Method method, const char* offset, const std::string& bytes,
                               uint64_t at) {
    const auto answer = ask(method, kWantedSnapshot, offset, bytes);
    const auto* part = std::get_if<SnapshotQuery>(&answer);
    const bool reads = method == http::Method::kGet;
    expect_that(part != nullptr && part->task == (reads ? SnapshotTask::kPart : SnapshotTask::kKeep) &&
                    part->id == kWantedSnapshot && part->offset == at && part->bytes == bytes,
                "a part of a snapshot is not understood");
  };
  expect_part(http::Method::kGet, nullptr, "", 0);
  expect_part(http::Method::kGet, "1048576", "", 1'048'576);
  expect_part(http::Method::kPut, nullptr, "x", 0);
  expect_part(http::Method::kPut, "7", std::string(limits::kSnapshotPartBytes, 's'), 7);
  for (const char* offset : {"", "x", "7x", "-1", " 7", "99999999999999999999"})
    expect_that(status_of(ask(http::Method::kGet, kWantedSnapshot, offset, "")) == 400,
                std::string("a part of a snapshot begins at '") + offset + "'");
  expect_that(status_of(ask(http::Method::kPut, "mine", nullptr, "x")) == 422 &&
                  status_of(ask(http::Method::kPut, kWantedSnapshot, nullptr, "")) == 422 &&
                  status_of(ask(http::Method::kPut, kWantedSnapshot, nullptr,
                                std::string(limits::kSnapshotPartBytes + 1, 's'))) == 413,
              "a part is kept that has a wrong name or size");
}

void CopyRequestTrials::snapshot_answers() {
  const auto told = [](api::Step&& step) {
    if (auto* problem = std::get_if<api::Problem>(&step)) return api::problem_response(*problem, {});
    return std::get<http::Response>(std::move(step));
  };
  const ToldFields described{
      {"id", kWantedSnapshot}, {"revision", "70"}, {"bytes", "9000"}, {"made_ms", "5"}};
  SnapshotAnswer one;
  one.found = {{kWantedSnapshot, Index{70}, 9'000, WallTime{5}}};
  one.bytes = "a part";
  const http::Response part = told(api::part_response(SnapshotAnswer(one)));
  expect_that(
      part.status == 200 && part.body == "a part" && header_of(part, "X-Patronus-Snapshot-Bytes") == "9000",
      "a part of a snapshot is sent as another one");
  expect_told(told(api::made_response(SnapshotAnswer(one))), 201, described);
  SnapshotAnswer kept = one;
  kept.at_end = true;
  kept.wanted = 9'000;
  expect_told(told(api::kept_response(SnapshotAnswer(kept), {})), 201, described);
  kept.at_end = false;
  kept.wanted = 300;
  const http::Response next = told(api::kept_response(SnapshotAnswer(kept), {}));
  expect_told(next, 202, {{"offset", "300"}});
  kept.is_out_of_step = true;
  const http::Response wrong = told(api::kept_response(SnapshotAnswer(kept), {}));
  expect_refused(wrong, 409, "wrong_offset");
  for (const http::Response* response : {&next, &wrong})
    expect_that(header_of(*response, "X-Patronus-Snapshot-Offset") == "300",
                "it isn't told which part comes next");
  kept.damage = "a wrong row";
  expect_refused(told(api::kept_response(SnapshotAnswer(kept), {})), 422, "damaged_snapshot");
  expect_refused(told(api::part_response({})), 404, "no_such_snapshot");
  one.failure = "a disk error";
  expect_refused(told(api::part_response(SnapshotAnswer(one))), 503, "snapshot_failed");
  expect_refused(told(api::made_response(SnapshotAnswer(one))), 503, "snapshot_failed");
  expect_refused(told(api::kept_response(SnapshotAnswer(one), {})), 503, "snapshot_failed");
}

}  // namespace patronus::sim
