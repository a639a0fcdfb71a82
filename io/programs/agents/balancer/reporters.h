// Sends the load balancer's report to every node each second. Each node has a thread, so a dead one delays
// nothing, and the reports go on while the agent waits for another program.
#pragma once

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "io/contract/cluster/balancer_agent.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"

namespace patronus::ctl::balancer {

class Reporters {
 public:
  explicit Reporters(Enrolment self);
  ~Reporters();
  Reporters(const Reporters&) = delete;
  Reporters& operator=(const Reporters&) = delete;

  void report(const std::vector<std::string>& addresses, const contract::BalancerReport& report);

  // Of the nodes that have answered their latest report.
  struct Heard {
    std::vector<std::string> addresses;
    std::vector<contract::BalancerConfiguration> answers;
    bool is_removed = false;
    std::string failure;  // of one of the others
  };
  [[nodiscard]] Heard heard();

 private:
  struct Line;
  void serve(const std::string& address, Line& line);
  void end(Line& line);

  const Enrolment self_;
  std::map<std::string, std::unique_ptr<Line>> lines_;  // by address; only the owner's thread uses the map
  std::string trusted_;                                 // what the lines verify the nodes with
  std::mutex mutex_;                                    // for what follows, and the content of lines
  std::condition_variable ended_;
  contract::BalancerReport report_;
};

}  // namespace patronus::ctl::balancer
