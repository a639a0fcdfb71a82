// What each target hears, and when.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "io/services/notifications/records.h"
#include "tests/io/services/notifications/notified_node.h"

namespace patronus::test {
namespace {

using namespace std::chrono_literals;
using Told = std::vector<std::string>;
using NotifierTest = NotifiedNode;

TEST_F(NotifierTest, ANewTargetHearsOfOpenEventsAndNotOfThePast) {
  end(begin("backup"));
  const auto open = begin("silent");
  add("ops");
  EXPECT_EQ(told(run(5s)), Told{"silent firing"});
  end(open);
  EXPECT_EQ(told(run(5s)), Told{"silent resolved"});
}

TEST_F(NotifierTest, AHeartbeatIsCalledEachMinuteAndAHealthyClusterWritesNothing) {
  add("ops");
  add("alive", R"(,"kind":"heartbeat")");
  EXPECT_EQ(run(5s).size(), 1U);
  const Index applied = state().applied();
  const std::vector<WebRequest> beats = run(3min);
  ASSERT_EQ(beats.size(), 3U);
  EXPECT_EQ(beats[0].url, "https://alive.example.org/key");
  EXPECT_EQ(state().applied(), applied);
  api_.status = view_.control.node_status();
  api_.status->writes = WriteService::kNoQuorum;
  for (const WebRequest& request : run(2min)) EXPECT_EQ(request.url, "https://ops.example.org/key");
}

TEST_F(NotifierTest, ANewLeaderRepeatsAGroupWithItsIdAlthoughMoreHasHappened) {
  add("ops");
  for (size_t i = 0; i <= notify::kSingleRequestsMax; ++i) begin("site_down");
  const picojson::value first = body_of(run(2s, 500).at(0));
  EXPECT_EQ(first.get("code").to_str(), "site_down");
  begin("silent");
  replace_notifier();
  const std::vector<WebRequest> later = run(5s);
  ASSERT_EQ(later.size(), 2U);
  EXPECT_EQ(body_of(later[0]), first);
  EXPECT_EQ(told({later[1]}), Told{"silent firing"});
}

TEST_F(NotifierTest, AFailingTargetIsRetriedEverMoreRarelyAndIsAFindingUntilItWorks) {
  add("ops");
  end(begin("silent"));
  const auto findings = [&] { return ask("GET /api/v1/cluster/findings").body; };
  EXPECT_EQ(run(1min, 302).size(), 6U);
  EXPECT_EQ(findings().find("notification_failing"), std::string::npos);
  const Index applied = state().applied();
  EXPECT_LE(run(2min, 302).size(), 2U);
  EXPECT_EQ(state().applied(), applied);
  EXPECT_NE(findings().find("notification_failing"), std::string::npos);
  EXPECT_EQ(listed().get("waiting").to_str(), "2");
  EXPECT_EQ(told(run(65s)), (Told{"silent firing", "silent resolved"}));
  EXPECT_EQ(findings().find("notification_failing"), std::string::npos);
  EXPECT_TRUE(listed().get("error").is<picojson::null>());
}

TEST_F(NotifierTest, ATargetThatNeverRespondsDelaysNoOther) {
  add("dead");
  add("ops");
  silent_ = "dead";
  const auto event = begin("silent");
  EXPECT_EQ(run(3s).size(), 2U);
  end(event);
  EXPECT_EQ(told(run(3s)), Told{"silent resolved"});
}

TEST_F(NotifierTest, ABacklogIsBoundedButEveryBeginThatWasSentGetsItsAllClear) {
  add("ops");
  const auto old = begin("backup");
  const auto dropped = begin("clock");
  run(3s);
  end(old);
  store(dropped, StepKind::kDelete);
  for (size_t i = 0; i < notify::kMissedEventsMax + 30; ++i) end(begin("site_down"));
  const Told all = told(run(1min));
  ASSERT_EQ(all.size(), 2 * notify::kMissedEventsMax + 2);
  EXPECT_EQ(all.front(), "backup resolved");
  EXPECT_EQ(all.back(), "clock resolved");
}

TEST_F(NotifierTest, AfterAPauseOnlyWhatIsStillWrongAndAllClearsAreSent) {
  add("ops");
  const auto before = begin("backup");
  run(3s);
  ASSERT_EQ(ask("PUT /api/v1/notifications/pause", R"({"seconds":600})").text("paused_by"), "u@example.org");
  end(before);
  end(begin("drains"));
  begin("silent");
  EXPECT_TRUE(run(30s).empty());
  ASSERT_EQ(ask("DELETE /api/v1/notifications/pause").status, 200);
  EXPECT_EQ(told(run(5s)), (Told{"backup resolved", "silent firing"}));
  ask("PUT /api/v1/notifications/pause", R"({"seconds":10})");
  begin("clock");
  EXPECT_TRUE(run(9s).empty());
  EXPECT_EQ(told(run(5s)), Told{"clock firing"});
}

TEST_F(NotifierTest, AnEventInMaintenanceWaitsAndARaisedSeverityIsSentAgain) {
  auto event = begin("site_down");
  event.event.in_maintenance = true;
  store(event);
  add("ops");
  EXPECT_TRUE(run(5s).empty());
  event.event.in_maintenance = false;
  store(event);
  const picojson::value warning = body_of(run(5s).at(0));
  event.event.severity = contract::EventSeverity::kCritical;
  store(event);
  const picojson::value critical = body_of(run(5s).at(0));
  EXPECT_EQ(critical.get("severity").to_str(), "critical");
  EXPECT_EQ(critical.get("key"), warning.get("key"));
  EXPECT_NE(critical.get("id"), warning.get("id"));
}

TEST_F(NotifierTest, EachOutageThatANodeReportsHasItsOwnIdAndOneAllClear) {
  add("ops");
  std::vector<std::string> keys;
  for (int outage = 0; outage < 2; ++outage) {
    api_.status = view_.control.node_status();
    api_.status->writes = WriteService::kNoLeader;
    EXPECT_TRUE(run(5s).empty());
    const std::vector<WebRequest> firing = run(1min);
    ASSERT_EQ(told(firing), Told{"no_quorum firing"});
    api_.status.reset();
    end(begin("no_quorum"));
    const std::vector<WebRequest> resolved = run(20s);
    ASSERT_EQ(told(resolved), Told{"no_quorum resolved"});
    keys.push_back(body_of(firing[0]).get("key").to_str());
    EXPECT_EQ(body_of(resolved[0]).get("key").to_str(), keys.back());
  }
  EXPECT_NE(keys[0], keys[1]);
}

class ReportedOutage : public NotifiedNode {
 protected:
  void SetUp() override {
    add("ops");
    lose_leader();
    firing_ = body_of(run(20s).at(0));
    api_.status.reset();
    replace_notifier();
  }
  void lose_leader() {
    api_.status = view_.control.node_status();
    api_.status->writes = WriteService::kNoLeader;
  }

  picojson::value firing_;
};

TEST_F(ReportedOutage, IsResolvedOnceAfterARestart) {
  const std::string note = wire_.outage_note;
  const std::vector<WebRequest> resolved = run(20s);
  ASSERT_EQ(told(resolved), Told{"no_quorum resolved"});
  EXPECT_EQ(body_of(resolved[0]).get("key"), firing_.get("key"));
  EXPECT_EQ(wire_.outage_note, "");
  // As in a node that was down while the end was recorded.
  wire_.outage_note = note;
  replace_notifier();
  EXPECT_EQ(told(run(20s)), Told{});
  EXPECT_EQ(wire_.outage_note, "");
}

TEST_F(ReportedOutage, IsReportedAgainIfItOutlastsARestart) {
  lose_leader();
  const std::vector<WebRequest> again = run(1min);
  ASSERT_EQ(told(again), Told{"no_quorum firing"});
  EXPECT_EQ(body_of(again[0]).get("id"), firing_.get("id"));
}

TEST_F(ReportedOutage, IsForgottenIfItsNoteIsDamagedOrOfAnotherCluster) {
  const std::string note = wire_.outage_note;
  const auto changed_at = [&](const std::string& part) {
    return std::string(note).replace(note.find(part), 1, "?");
  };
  for (const std::string& unusable :
       {note.substr(0, note.size() / 2), "?" + note.substr(1), changed_at("lost quorum"),
        changed_at(view_.gateway.cluster_id().hex())}) {
    wire_.outage_note = unusable;
    replace_notifier();
    EXPECT_EQ(told(run(20s)), Told{});
  }
}

TEST_F(NotifierTest, TheIdOfAReportThatWasNeverRecordedIsNotUsedAgain) {
  add("ops");
  const auto report = [&] {
    api_.status = view_.control.node_status();
    api_.status->writes = WriteService::kNoLeader;
    const std::string id = body_of(run(20s).at(0)).get("id").to_str();
    api_.status.reset();
    wire_.outage_note.clear();
    replace_notifier();
    return id;
  };
  const std::string first = report();
  end(begin("silent"));
  EXPECT_EQ(told(run(10s)), (Told{"silent firing", "silent resolved"}));
  EXPECT_NE(report(), first);
}

TEST_F(NotifierTest, TargetsOfAnotherClusterGetNothingUntilTheyAreConfirmed) {
  add("ops");
  add("alive", R"(,"kind":"heartbeat")");
  for (notify::Target& target : notify::targets_in(state())) {
    target.cluster = "of the original";
    api_.node.write(notify::Batch().put(notify::kTargetPrefix, target.name, target).take());
  }
  begin("silent");
  EXPECT_TRUE(run(5s).empty());
  EXPECT_EQ(ask("POST /api/v1/notifications/targets/ops/test").outcome(), "409 needs_confirmation");
  EXPECT_NE(ask("GET /api/v1/cluster/findings").body.find("notifications_unconfirmed"), std::string::npos);
  ask("DELETE /api/v1/notifications/pause");
  EXPECT_EQ(run(5s).size(), 2U);
}

TEST_F(NotifierTest, AlertmanagerGetsRepeatsWhileAnAlertFires) {
  add("manager", R"(,"kind":"alertmanager")");
  const auto event = begin("silent");
  const std::vector<WebRequest> firing = run(150s);
  ASSERT_GE(firing.size(), 3U);
  EXPECT_EQ(firing[0].url, "https://manager.example.org/key/api/v2/alerts");
  end(event);
  const std::vector<WebRequest> resolved = run(150s);
  ASSERT_EQ(resolved.size(), 1U);
  EXPECT_EQ(body_of(resolved[0]).get(0).get("labels"), body_of(firing.back()).get(0).get("labels"));
}

}  // namespace
}  // namespace patronus::test
