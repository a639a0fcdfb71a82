// What the parser of scenario files accepts and refuses, and how a run that misses an expectation ends.
#include "sim/scenarios/language/scenario.h"

#include <gtest/gtest.h>

#include <string>

#include "sim/scenarios/language/runner.h"

namespace patronus::sim::language::scenario_test {
namespace {

using namespace std::chrono_literals;

std::string error_of(const std::string& text) {
  try {
    (void)parse_scenario("f", text);
  } catch (const BadFile& bad) {
    return bad.what();
  }
  return "accepted";
}

Step first_step(const std::string& line) {
  return parse_scenario("f", line + "\nexpect all are up").steps.at(0);
}

Outcome run(const std::string& text, uint64_t seed = 1) {
  return run_scenario(parse_scenario("f", text), Tape::from_seed(seed), false);
}

void expect_beginning(const std::string& text, const std::string& beginning) {
  EXPECT_EQ(text.substr(0, beginning.size()), beginning) << text;
}

TEST(ScenarioParser, ReadsSettingsArgumentsAndLineNumbers) {
  const Scenario scenario = parse_scenario(
      "f",
      "nodes 5 # five\nelection timeout 2s\n\nlet a be a follower\npartition a, n2 and n3|the others\n"
      "write Key=\"a # b\" through a\nexpect none of a n5 has Key = 1 in the log for 3 timeouts\n");
  EXPECT_EQ(scenario.settings.nodes, 5U);
  EXPECT_EQ(scenario.settings.election_timeout, 2s);
  ASSERT_EQ(scenario.steps.size(), 4U);
  EXPECT_EQ(scenario.steps[0].line, 4U);
  EXPECT_EQ(scenario.steps[0].nodes.at(0).quantifier, NodeSelector::Quantifier::kOne);
  EXPECT_EQ(scenario.steps[1].nodes.at(0).names, (std::vector<std::string>{"a", "n2", "n3"}));
  EXPECT_EQ(scenario.steps[1].nodes.at(1).names, std::vector<std::string>{"others"});
  EXPECT_EQ(scenario.steps[2].words, (std::vector<std::string>{"Key", "a # b"}));
  EXPECT_EQ(scenario.steps[3].timeouts, 3U);
  EXPECT_EQ(scenario.steps[3].condition.at(0).statement->form, "has/have KEY = VALUE in the log");
}

TEST(ScenarioParser, ReadsTimesAsPeopleWriteThem) {
  for (const char* time :
       {"2s", "2 s", "2 S", "2\u00a0s", "2 seconds", "2000ms", "2000 milliseconds", "2.0s"})
    EXPECT_EQ(first_step(std::string("wait ") + time).time, 2s) << time;
  EXPECT_EQ(first_step("wait 1 election timeout").timeouts, 1U);
}

TEST(ScenarioParser, ReadsNegations) {
  for (const char* phrase :
       {"is not ready", "does not lead", "has not set the disk aside", "do not have k = v"})
    EXPECT_TRUE(first_step(std::string("expect n1 ") + phrase).condition.at(0).is_negated) << phrase;
  EXPECT_FALSE(first_step("expect n1 has k = not").condition.at(0).is_negated);
}

TEST(ScenarioParser, ReadsFilesAsEditorsSaveThem) {
  std::string utf16 = "\xff\xfe";
  for (const char c : std::string("cut n1 -> n2\r\nexpect n1 is up\r\n")) utf16 += {c, '\0'};
  for (const std::string& text :
       std::vector<std::string>{"\ufeffcut n1 -> n2\r\nexpect n1 is up\r\n", "cut n1->n2\rexpect n1 is up",
                                utf16, "\tCUT\tN1 \u2192 N2 \n  Expect\u00a0n1 is up # caf\xe9"}) {
    const Scenario scenario = parse_scenario("f", text);
    ASSERT_EQ(scenario.steps.size(), 2U) << text;
    EXPECT_EQ(scenario.steps[0].nodes.at(1).names, std::vector<std::string>{"n2"});
    EXPECT_EQ(scenario.steps[1].line, 2U);
  }
}

TEST(ScenarioParser, NamesLineCauseAndNearestWord) {
  const std::pair<std::string, std::string> cases[] = {
      {"\ncarsh n1", R"(f:2: no statement begins with "carsh"; did you mean "crash"?)"},
      {"let old be n1\ncrash odl", R"(f:2: "odl" is not understood here; did you mean "old"?)"},
      {"crash the laeder", R"(f:1: "laeder" is not understood here; did you mean "leader"?)"},
      {"crash leader", R"(f:1: "leader" is not understood here; did you mean "the leader"?)"},
      {"expect n1 is raedy", R"(f:1: "raedy" is not understood here; did you mean "ready"?)"},
      {"crash stranger", R"(f:1: "stranger" is not understood here; expected a node)"},
      {"crash n1,", "f:1: the line ends too early; expected a node"},
      {"crash n4", "f:1: there is no node n4: the nodes are n1 to n3"},
      {"partition n1 n2", R"(f:1: the line ends too early; expected "|")"},
      {"wait 500", R"(f:1: the line ends too early; expected "min", "ms", "s" or "timeouts")"},
      {"wait 1,5s", R"(f:1: "," is not understood here)"},
      {"wait -1s", R"(f:1: "-1s" is not understood here; expected "until" or a time)"},
      {"let leader be n1", R"(f:1: "leader" has a meaning of its own)"},
      {"write k = \"v through n1", "f:1: the closing quote is missing"},
      {"write k = caf\xe9 through n1", "f:1: the line has control characters or is not UTF-8"},
      {"crash n1\nnodes 5", "f:2: settings must come before"},
      {"nodes 5\nnodes 3", "f:2: an earlier line has set this already"},
      {"crash n1\nexpect status 200", "f:2: this is about a response"}};
  for (const auto& [text, error] : cases) expect_beginning(error_of(text), error);
}

TEST(ScenarioParser, RefusesWhatIsBeyondItsLimits) {
  expect_beginning(error_of("nodes 0"), "f:1: a cluster has 1 to 7 nodes");
  expect_beginning(error_of("nodes 8"), "f:1: a cluster has 1 to 7 nodes");
  expect_beginning(error_of("election timeout 49ms"), "f:1: this time must be from 50ms to 1m");
  expect_beginning(error_of("wait 601s"), "f:1: a time is at most 10m");
  expect_beginning(error_of("wait 6 min\nexpect all are up for 5 min"),
                   "f:2: the scenario lasts longer than 10m");
  expect_beginning(error_of("get /" + std::string(500, 'x')), "f:1: the statement has more than 500 bytes");
  EXPECT_EQ(error_of("nodes 7\nelection timeout 50ms\nwait 10 min\nexpect n7 is up"), "accepted");
}

TEST(ScenarioParser, RefusesFilesThatCouldShowNothing) {
  expect_beginning(error_of(""), "f: the file expects nothing");
  expect_beginning(error_of("crash n1\nwait until a node leads"), "f: the file expects nothing");
  expect_beginning(error_of("crash n1\nexpect never n1 leads"), "f:2: this applies to the lines after it");
}

TEST(ScenarioRun, NamesTheLineAndWhatWasSeen) {
  const std::pair<std::string, std::string> cases[] = {
      {"crash n2\nexpect n2 is ready", "f:2: expect n2 is ready: not so; n2 is down"},
      {"crash n2\nexpect n2 leads within 2s",
       "f:2: expect n2 leads within 2s: still not so after 2s; n2 is down"},
      {"isolate n1\nexpect n1 is ready for 1 min", "f:2: expect n1 is ready for 1 min: not so after "},
      {"expect never n1 is down\ncrash n1\nstart n1",
       "f:1: expect never n1 is down: it happens during line 2"},
      {"expect always all are up\ncrash n1", "f:1: expect always all are up: not so during line 2"},
      {"crash all\nwait until a node leads\nexpect all are down",
       "f:2: wait until a node leads: still not so"},
      {"crash all\nfreeze the leader\nexpect all are down", "f:2: freeze the leader: there is no such node"},
      {"crash all\nexpect the leader is down", "f:2: expect the leader is down: not so"},
      {"write k = 1 through n1\nread k through n2\nexpect value 2",
       "f:3: expect value 2: n2 responds 200 \"1\""},
      {"crash n3\nget /health through all\nexpect status 200",
       "f:3: expect status 200: n3 gives no response"},
      {"read k through n1\nexpect all are up", "f:1: read k through n1: n1 responds 404"},
      {"wait 2s\nat 1s\nexpect all are up", "f:2: at 1s: the lines before have taken 2s already"},
      {"roll back n1\nexpect all are up", "f:1: roll back n1: n1 has no image"},
      {"partition n1 | all\nexpect all are up", "f:1: partition n1 | all: n1 is on two sides"}};
  for (const auto& [text, violation] : cases) expect_beginning(run(text).violation, violation);
}

TEST(ScenarioRun, DependsOnTheSeedAlone) {
  const std::string text = "start the load\ncrash a follower\nwait 1s\nexpect a node leads";
  EXPECT_EQ(run(text).violation, "");
  EXPECT_EQ(run(text).trace_hash, run(text).trace_hash);
  EXPECT_NE(run(text).profile, run(text, 2).profile);
}

TEST(ScenarioRun, KeepsAllCheckersUntilWritesCanBeLost) {
  EXPECT_EQ(run("wipe n1\nexpect n1 is down").faults.count("losses allowed"), 0U);
  EXPECT_EQ(run("wipe n1 n2\nexpect n1 is down").faults.count("losses allowed"), 1U);
}

TEST(ScenarioRun, StatementsThatNoShippedFileUsesHaveTheirEffect) {
  for (const char* text :
       {"let a be the leader\nforce an election through a\nexpect a does not lead",
        "let a be the leader\nslow the disk of a by 200ms\nstart the load\nexpect a does not lead within "
        "30s\n"
        "repair the disk of a",
        "let a be a follower\ndelay the leader -> a by 100ms\nwrite k = v through the leader\n"
        "expect a does not have k = v for 50ms\nexpect a has k = v within 1s",
        "let a be a follower\nisolate a\nexpect a campaigns within 2 timeouts",
        "write k = v through n1\ndelete k through n2\nread k through n3\nexpect status 404",
        "log out through n1\ncheck the session through n1\nexpect status 401\nexpect failure",
        "freeze n1\nget /health through n1\nexpect no response",
        "nodes 1\nlatency 100ms\nat 1s\nbegin to write k = v through n1\nexpect n1 does not have k = v for "
        "250ms",
        "nodes 1\nsync time 100ms\nbegin to write k = v through n1\nexpect n1 does not have k = v for 100ms"})
    EXPECT_EQ(run(text).violation, "") << text;
  EXPECT_GT(run("unreliable network\nexpect all are up for 10s").faults.at("frame lost"), 0U);
  EXPECT_EQ(run("damage the disk of n1\nexpect n1 is down").faults.at("damage"), 1U);
}

}  // namespace
}  // namespace patronus::sim::language::scenario_test
