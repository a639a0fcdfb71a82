// When findings become events, and how those are read and acknowledged.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "io/base/json/members.h"
#include "io/base/time_text.h"
#include "io/services/events/event_write.h"
#include "io/services/events/limits.h"
#include "io/services/events/maintenance.h"
#include "tests/io/services/events/recording.h"

namespace patronus::api::finding_events_test {
namespace {

using namespace std::chrono_literals;

class FindingEvents : public test::Recording {
 protected:
  using Recording::Recording;
  void fail(const std::string& code, int seconds, const NodeId& id = "b") {
    findings_.problems = {about_node(code, id)};
    run(seconds);
    findings_.problems.clear();
  }
  void mark_drained(Duration left) {
    api_.node.write(events::missing_drain_mark(state(), "b", left).value());
  }
  Texts listed(const std::string& query) {
    Texts codes;
    const picojson::value page = ask("GET /api/v1/cluster/events" + query).json();
    for (const picojson::value& item : json::array_of(page, "items"))
      codes.push_back(json::text_of(item, "code"));
    return codes;
  }
};

TEST_F(FindingEvents, AHealthyClusterAndAQuickRestartWriteNothing) {
  run(30);
  fail("silent", 6);
  run(30);
  EXPECT_EQ(writes_, 0);
}

TEST_F(FindingEvents, AFindingIsOneEventWithItsTrueTimesWhateverItsText) {
  const int64_t before = wall_ms();
  findings_.problems = {about_node("disk_fills", "b")};
  for (int i = 0; i < 40; ++i) {
    run(1);
    findings_.problems[0].text = std::to_string(i) + " MiB are left";
  }
  EXPECT_EQ(history(), Texts{"disk_fills b open"});
  findings_.problems.clear();
  run(10);
  EXPECT_EQ(history(), Texts{"disk_fills b ended"});
  EXPECT_EQ(latest().began_at.unix_ms, before + 1'000);
  EXPECT_EQ(latest().ended_at.unix_ms, before + 40'000);
  EXPECT_EQ(writes_, 2);
}

TEST_F(FindingEvents, OnlyARiseOfSeverityIsNews) {
  findings_.problems = {about_node("state_diverged", "b")};
  run(10);
  findings_.problems[0].severity = contract::EventSeverity::kCritical;
  findings_.problems[0].text = "worse";
  run(5);
  findings_.problems[0].severity = contract::EventSeverity::kWarning;
  run(5);
  EXPECT_EQ(latest().severity, contract::EventSeverity::kCritical);
  EXPECT_EQ(latest().text, "worse");
  EXPECT_EQ(events::head_of(state()).sequence, 2U);
}

TEST_F(FindingEvents, ShortFailuresThatRepeatAreOneEvent) {
  for (int i = 0; i < 10; ++i) {
    fail("silent", 2);
    run(5);
  }
  EXPECT_EQ(history(), Texts{"silent b open"});
  run(10);
  EXPECT_EQ(history(), Texts{"silent b ended"});
  EXPECT_EQ(latest().flaps, 9U);
}

TEST_F(FindingEvents, AProblemThatReturnsSoonAfterItsEndGetsMorePatience) {
  for (int i = 0; i < 5; ++i) {
    fail("silent", 30);
    run(60);
  }
  EXPECT_EQ(history(), (Texts{"silent b ended", "silent b open"}));
}

TEST_F(FindingEvents, ANodeThatWasShutDownHasLongerAndOneThatIsUpgradedStillLonger) {
  for (int i = 0; i < 5; ++i) {
    fail("drains", 2);
    fail("silent", 25);
  }
  findings_.is_upgrading = true;
  fail("drains", 2);
  fail("silent", 200);
  EXPECT_EQ(writes_, 0);
  findings_.is_upgrading = false;
  fail("drains", 2);
  fail("silent", 31);
  EXPECT_EQ(history(), Texts{"silent b open"});
}

TEST_F(FindingEvents, ADrainedNodeMakesNoEventUntilItsMaintenanceIsOver) {
  mark_drained(60s);
  fail("drains", 40);
  fail("silent", 15);
  EXPECT_EQ(writes_, 0);
  fail("silent", 45);
  EXPECT_EQ(history(), Texts{"silent b open"});
}

TEST_F(FindingEvents, AnOpenEventRestsDuringMaintenance) {
  fail("disk_fills", 10);
  mark_drained(1h);
  run(60);
  EXPECT_EQ(history(), Texts{"disk_fills b planned"});
  mark_drained(0s);
  fail("disk_fills", 3);
  EXPECT_EQ(history(), Texts{"disk_fills b open"});
  EXPECT_EQ(latest().flaps, 0U);
}

TEST_F(FindingEvents, ANewLeaderEndsNothingThatItCannotKnowYet) {
  fail("disk_fills", 10);
  change_leader();
  run(15);
  findings_.unheard = {"b"};
  run(100);
  EXPECT_EQ(writes_, 1);
  findings_.unheard.clear();
  run(10);
  EXPECT_EQ(history(), Texts{"disk_fills b ended"});
}

TEST_F(FindingEvents, TheWriteOfAnOldLeaderHasNoEffect) {
  findings_.problems = {about_node("silent", "b")};
  events::Recorder old;
  std::optional<BatchOp> late;
  while (!late) {
    pass_second();
    late = look(old);
  }
  run(10);
  EXPECT_EQ(api_.node.write(std::move(*late)).value().outcome, Outcome::kCompareFailed);
  EXPECT_EQ(history(), Texts{"silent b open"});
}

TEST_F(FindingEvents, WhatCouldNotBeWrittenIsRecordedAfterwards) {
  findings_.problems = {{.code = "disks_full"}};
  for (int i = 0; i < 20; ++i) {
    pass_second();
    std::ignore = look(recorder_);
  }
  findings_.problems.clear();
  run(15);
  EXPECT_EQ(history(), Texts{"disks_full  ended"});
}

TEST_F(FindingEvents, TheNodesOwnFindingsAreRecorded) {
  api_.figures.disk = {.free_bytes = 1, .size_bytes = 1e9};
  run(10);
  EXPECT_EQ(history(), Texts{"disk_fills a open"});
}

TEST_F(FindingEvents, LongTextsAreCutBetweenCharacters) {
  findings_.problems = {about_node("impaired", "b")};
  for (int i = 0; i < 1'000; ++i) findings_.problems[0].text += "\u20ac";
  findings_.problems[0].command = std::string(1'000, 'x');
  run(10);
  EXPECT_LE(latest().text.size(), limits::kEventTextBytesMax);
  EXPECT_TRUE(json::is_valid_utf8(latest().text));
  EXPECT_EQ(latest().command, "");
}

TEST_F(FindingEvents, OldEventsAreDroppedWithTheirAcknowledgements) {
  const auto add = [&](contract::SubjectKind kind, size_t count, int64_t now_ms) {
    for (size_t i = 0; i < count; ++i) {
      events::EventWrite write(state());
      write.add_outage({.id = "e", .code = "c", .subject = {kind}, .ended_at = {now_ms}}, Index{1});
      api_.node.write(std::move(write).finish(now_ms).value());
    }
  };
  add(contract::SubjectKind::kCluster, 1, wall_ms());
  EXPECT_EQ(ask("POST /api/v1/cluster/events/e/acknowledge").status, 200);
  add(contract::SubjectKind::kSite, limits::kEndedEventsKept + 5, wall_ms());
  EXPECT_EQ(history().size(), limits::kEndedEventsKept + 1);
  EXPECT_EQ(events::all_events(state()).front().event.subject.kind, contract::SubjectKind::kCluster);
  add(contract::SubjectKind::kSite, 10, wall_ms() + in_ms(limits::kEndedEventAgeMax) + 1);
  EXPECT_EQ(state().kv().count(kEventNamespace), 11U);
}

TEST_F(FindingEvents, TheListIsPagedAndFiltered) {
  fail("silent", 10);
  run(20);
  const std::string then = rfc3339(wall_ms());
  fail("clock", 10);
  run(20);
  fail("impaired", 10);
  EXPECT_EQ(listed(""), (Texts{"impaired", "clock", "silent"}));
  EXPECT_EQ(listed("?state=open"), Texts{"impaired"});
  EXPECT_EQ(listed("?state=ended&code=clock"), Texts{"clock"});
  EXPECT_EQ(listed("?since=" + then), (Texts{"impaired", "clock"}));
  EXPECT_EQ(listed("?cursor=" + ask("GET /api/v1/cluster/events?limit=2").text("cursor")), Texts{"silent"});
  for (const std::string query : {"state=new", "since=yesterday", "cursor=x", "limit=0"})
    EXPECT_EQ(ask("GET /api/v1/cluster/events?" + query).status, 400) << query;
  EXPECT_EQ(ask("GET /api/v1/cluster/events/none").outcome(), "404 unknown_event");
}

TEST_F(FindingEvents, TheFirstAcknowledgementStaysAlsoAfterTheEnd) {
  fail("silent", 10);
  api_.write(CreateUserOp{"o", "o@example.org", "O", UserRole::kOperator, "stored", false});
  api_.write(OpenSessionOp{"os", "o", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  const std::string path = "/api/v1/cluster/events/" + latest().id;
  api_.token = api_.token_of("o", "os", "operator");
  const picojson::value first = api_.ask("POST " + path + "/acknowledge").json().get("acknowledged");
  EXPECT_EQ(json::text_of(first, "name"), "o@example.org");
  EXPECT_EQ(json::text_of(first, "at"), rfc3339(wall_ms()));
  run(20);
  EXPECT_EQ(ask("POST " + path + "/acknowledge").json().get("acknowledged"), first);
  EXPECT_EQ(history(), Texts{"silent b ended"});
}

class EventsBeforeTheirVersion : public FindingEvents {
 protected:
  EventsBeforeTheirVersion() : FindingEvents(protocol::kPrevious - 1) {}
};

TEST_F(EventsBeforeTheirVersion, NothingIsWritten) {
  fail("silent", 30);
  EXPECT_EQ(writes_, 0);
}

}  // namespace
}  // namespace patronus::api::finding_events_test
