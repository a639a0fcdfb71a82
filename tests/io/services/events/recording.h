// A node that records events, second by second.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "io/services/cluster/status/event_survey.h"
#include "io/services/events/recorder.h"
#include "io/services/events/records.h"
#include "tests/io/services/api_node.h"

namespace patronus::test {

class Recording : public testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  explicit Recording(protocol::Version version = protocol::kNewest)
      : api_(without_backups(), true, version) {}

  static api::ServiceOptions without_backups() {
    api::ServiceOptions options;
    options.archive.targets = api::kNoBackupTargets;
    return options;
  }
  const StateView& state() { return (*api_.node).store(); }
  int64_t wall_ms() { return (*api_.node).cluster_stamp(api_.node.now()).wall_ms; }
  static contract::ClusterEvent about_node(std::string code, const NodeId& id) {
    return {.code = std::move(code), .subject = {contract::SubjectKind::kNode, id, id}, .text = "first"};
  }
  void pass_second() {
    for (int i = 0; i < 5; ++i) api_.node.pass(std::chrono::milliseconds(200));
  }
  // With the node's own alarms, and its own findings besides findings_.
  std::optional<BatchOp> look(events::Recorder& recorder) {
    events::Scanner own = api::scanner_of(api_.services().cluster, api_.node.now());
    const auto all_findings = [&] {
      events::Scan scan = findings_;
      for (contract::ClusterEvent& problem : own.findings().problems)
        scan.problems.push_back(std::move(problem));
      return scan;
    };
    return recorder.look({state(), api_.node.now().mono, wall_ms(), std::chrono::seconds(1), true, true},
                         {all_findings, own.alarms, std::move(own.context), own.rows});
  }
  void run(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      pass_second();
      std::optional<BatchOp> write = look(recorder_);
      if (!write) continue;
      ++writes_;
      EXPECT_EQ(api_.node.write(std::move(*write)).value().outcome, Outcome::kOk);
    }
  }
  void change_leader() { recorder_ = {}; }
  contract::ClusterEvent latest() {
    const std::vector<events::StoredEvent> all = events::all_events(state());
    return all.empty() ? contract::ClusterEvent{} : all.back().event;
  }
  // Such as "silent b open".
  Texts history() {
    Texts texts;
    for (const events::StoredEvent& stored : events::all_events(state())) {
      const contract::ClusterEvent& event = stored.event;
      texts.push_back(event.code + " " + event.subject.id +
                      (event.in_maintenance ? " planned"
                       : event.is_open()    ? " open"
                                            : " ended"));
    }
    return texts;
  }
  ApiAnswer ask(const std::string& line, const std::string& body = {}) {
    api_.token = api_.token_of("u", "s", "admin");
    return api_.ask(line, body);
  }

  ApiNode api_;
  events::Recorder recorder_;
  events::Scan findings_;
  int writes_ = 0;
};

}  // namespace patronus::test
