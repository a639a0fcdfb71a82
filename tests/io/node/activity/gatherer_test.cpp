#include "io/node/activity/gatherer.h"

#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/archive.h"

namespace patronus::activity::gatherer_test {
namespace {

// The members a and b, and the replicas r1 and r2, which reach each other through a.
class Gathering : public ::testing::Test {
 protected:
  struct TestNode final : Gatherer::Host {
    TestNode(Gathering& its_test, NodeId its_id) : test(its_test), id(std::move(its_id)) {}
    [[nodiscard]] const NodeId& self() const override { return id; }
    [[nodiscard]] std::vector<NodeId> others() const override {
      std::vector<NodeId> all{"a", "b", "r1", "r2"};
      std::erase(all, id);
      return all;
    }
    bool send(const NodeId& to, std::string_view bytes) override {
      const NodeId next = id.starts_with('r') && to.starts_with('r') ? "a" : to;
      if (test.down_.contains(next)) return false;
      test.under_way_.emplace_back(id, next, bytes);
      return true;
    }
    Report report(const Query& query, const NodeId&, Now) override {
      ++reports;
      return {.redis = {.list = query.application}};
    }
    [[nodiscard]] Duration in_period(Instant) const override { return {}; }
    uint64_t random_word() override { return test.random_ += 1'000; }

    Gathering& test;
    NodeId id;
    size_t reports = 0;
    Gatherer gatherer{*this};
  };

  Gathering() {
    for (const char* id : {"a", "b", "r1", "r2"}) start(id);
  }
  void start(const NodeId& id) { nodes_[id] = std::make_unique<TestNode>(*this, id); }
  // A result such as "a b -r1 -r2" follows in results_; "-" marks a missing node.
  bool ask(const NodeId& at, const std::string& application = "shop", uint32_t limit = 0) {
    const auto done = [this, application](const std::shared_ptr<const Gathered>& all) {
      std::string text;
      for (const auto& [node, report] : all->reports) {
        text += node + " ";
        EXPECT_EQ(report.redis.list, application);
      }
      for (const NodeId& node : all->missing) text += "-" + node + " ";
      results_.push_back(text.substr(0, text.size() - 1));
    };
    return nodes_.at(at)->gatherer.ask({Topic::kClients, application, limit}, done, now_);
  }
  // What is for the node that hangs waits.
  void deliver(const NodeId& hangs = {}) {
    std::deque<std::tuple<NodeId, NodeId, std::string>> held;
    for (; !under_way_.empty(); under_way_.pop_front()) {
      const auto [from, to, bytes] = under_way_.front();
      EXPECT_TRUE(Gatherer::is_own(bytes));
      to == hangs ? held.push_back(under_way_.front()) : nodes_.at(to)->gatherer.received(from, bytes, now_);
    }
    under_way_ = held;
  }

  using Results = std::vector<std::string>;
  std::map<NodeId, std::unique_ptr<TestNode>> nodes_;
  std::deque<std::tuple<NodeId, NodeId, std::string>> under_way_;
  std::set<NodeId> down_;
  Results results_;
  Now now_{Instant{1}, {}};
  uint64_t random_ = 0;
};

TEST(Messages, EachTopicAndEachPartOfAReportCanBeDecoded) {
  for (Topic topic = Topic::kSummary; topic <= Topic::kRedisMonitor;
       topic = Topic(static_cast<int>(topic) + 1)) {
    const Query query{topic, "shop", 1, {"id", "2"}, 3};
    EXPECT_EQ(deserialized<Query>(serialized(query)), query);
  }
  // Default values have the shortest encodings, and the first enumerators.
  Report report;
  const auto add_one = [](auto&... lists) { (lists.emplace_back(), ...); };
  add_one(report.summary, report.periods, report.all_work, report.commands, report.keys, report.sources,
          report.clients, report.slow, report.redis.lines);
  EXPECT_EQ(serialized(deserialized<Report>(serialized(report)).value_or(Report{})), serialized(report));
}

TEST_F(Gathering, AMemberAndAReplicaEachReachAllNodes) {
  ASSERT_TRUE(ask("b") && ask("r1"));
  deliver();
  EXPECT_EQ(results_, Results(2, "a b r1 r2"));
  EXPECT_EQ(nodes_.at("b")->gatherer.deadline(), Instant::never());
}

TEST_F(Gathering, ANodeWithoutALinkIsNamedAtOnce) {
  down_ = {"b"};
  ASSERT_TRUE(ask("a"));
  deliver("r2");
  EXPECT_EQ(results_, Results{});
  nodes_.at("a")->gatherer.lost_link("r2", now_);
  EXPECT_EQ(results_, Results{"a r1 -b -r2"});
}

TEST_F(Gathering, OnlyTheFirstRoundWaitsForANodeThatHangs) {
  ASSERT_TRUE(ask("a"));
  deliver("b");
  now_.mono = nodes_.at("a")->gatherer.deadline();
  nodes_.at("a")->gatherer.serve(now_);
  for (int i = 0; i < 9; ++i) {
    ASSERT_TRUE(ask("a"));
    deliver("b");
  }
  EXPECT_EQ(results_, Results(10, "a r1 r2 -b"));
  EXPECT_EQ(under_way_.size(), 2U) << "its link isn't filled with questions";
  deliver();
  ASSERT_TRUE(ask("a"));
  deliver();
  EXPECT_EQ(results_.back(), "a b r1 r2");
}

TEST_F(Gathering, EqualQuestionsShareTheNextRound) {
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(ask("a"));
  deliver();
  EXPECT_EQ(results_, Results(100, "a b r1 r2"));
  EXPECT_EQ(nodes_.at("b")->reports, 2U);
}

TEST_F(Gathering, AnApplicationWithTooManyQuestionsKeepsNoOtherFromAsking) {
  for (uint32_t i = 0; i < limits::kGatherRoundsMax; ++i) ASSERT_TRUE(ask("a", "greedy", i));
  EXPECT_FALSE(ask("a", "greedy", 9'999));
  EXPECT_TRUE(ask("a"));
  deliver();
  EXPECT_EQ(results_.size(), limits::kGatherRoundsMax + 1);
}

TEST_F(Gathering, ReportsForAnEarlierProcessAndMalformedBytesAreIgnored) {
  ASSERT_TRUE(ask("a"));
  deliver("a");
  start("a");
  const auto earlier = std::exchange(under_way_, {});
  ASSERT_TRUE(ask("a"));
  for (const auto& [from, to, bytes] : earlier) {
    for (size_t size = 0; size <= bytes.size(); ++size)
      nodes_.at("a")->gatherer.received(from, bytes.substr(0, size), now_);
  }
  EXPECT_EQ(results_, Results{});
  deliver();
  EXPECT_EQ(results_, Results{"a b r1 r2"});
}

}  // namespace
}  // namespace patronus::activity::gatherer_test
