// Runs a scenario in a world: one statement after the other, with the world's checkers watching.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/scenarios/language/client.h"
#include "sim/scenarios/language/scenario.h"
#include "sim/world/world.h"

namespace patronus::sim::language {

// A failed expectation is a violation whose checker is "FILE:LINE". The flags are those of run_world().
[[nodiscard]] Outcome run_scenario(const Scenario& scenario, Tape tape, bool keep_trace,
                                   bool replays = false);

// The functions in the table of statements work through this class. All of its functions throw Violation.
class Runner {
 public:
  using Hosts = std::vector<Host*>;

  Runner(const Scenario& scenario, World& world, Tape& tape);
  void run();

  // Ends the run at the present line.
  [[noreturn]] void fail(const std::string& what) const;
  // Adds a line to the trace.
  void tell(const std::string& who, const std::string& text) { world_.tell(who, text); }
  ScenarioClient& client() { return client_; }
  std::string setup_token() const { return world_.setup_token(); }

  // The nodes that fit now, whatever the quantifier.
  Hosts fitting(const NodeSelector& selector) const;
  // The nodes on which a statement acts. Waits until a node fits, and lets the seed choose if one is wanted.
  Hosts choose(const NodeSelector& selector);
  void give_name(const std::string& name, const Hosts& hosts);

  Duration time_of(const Step& step) const;
  Duration elapsed() const { return world_.events_.now() - begun_; }
  // The time that an election and the longest silence of a stream explain.
  Duration patience() const;
  // Runs the world until `holds` returns true, which is asked after each event. Returns false after `time`.
  bool run_until(const std::function<bool()>& holds, Duration time);
  void pass(Duration time);
  void expect_within(const Step& step, Duration time);
  void expect_for(const Step& step, Duration time);
  // From now on, the step's condition must have this value after each event.
  void watch(const Step& step, bool value);

  // runner_faults.cpp
  void partition(const std::vector<Hosts>& sides);
  void isolate(const Hosts& hosts);
  void cut(const Hosts& from, const Hosts& to);
  void delay(const Hosts& from, const Hosts& to, Duration by);
  void heal_network() { world_.mend_network(); }
  void crash(Host& host, bool power_cut);
  void stop(Host& host);
  void spoil_disk(Host& host, bool damage);
  void roll_back(Host& host);
  void clone(const Hosts& originals, const std::string& name);
  void recover(Host& host);
  // Fails unless the node runs.
  Host& running(Host& host) const;
  void start_load();
  void stop_load();

 private:
  void set_up();
  void check_databases();
  void finish();
  bool holds(const Step& step);
  void check_watches();
  // The state of the nodes that a condition is about, in words.
  std::string describe_subject(const Step& step) const;
  std::string describe(const Host& host, const Step& condition) const;
  bool has_own_name(const Host* host) const;
  Hosts machines() const;
  void allow_losses();
  bool clone_may_take_part() const;

  const Scenario& scenario_;
  World& world_;
  Track& choices_;
  ScenarioClient client_;
  const Step* step_ = nullptr;  // null before the first statement and after the last
  Instant begun_;
  std::map<std::string, Hosts> names_;
  std::vector<std::pair<const Step*, bool>> watches_;
  std::map<HostId, Instant> clone_down_at_;  // when each clone was last seen not to run
  bool has_had_load_ = false;
};

}  // namespace patronus::sim::language
