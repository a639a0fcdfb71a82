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

  // The latest responses. `addresses` and `answers` list the nodes that accepted the last report.
  struct Heard {
    std::vector<std::string> addresses;
    std::vector<contract::BalancerConfiguration> answers;
    bool is_removed = false;
    std::string failure;  // the error of one node that failed
  };
  [[nodiscard]] Heard heard();

 private:
  struct NodeThread;
  void serve(const std::string& address, NodeThread& sender);
  void end(NodeThread& sender);

  const Enrolment self_;
  std::map<std::string, std::unique_ptr<NodeThread>>
      threads_;          // by address; only the owner's thread uses the map
  std::string trusted_;  // the CAs and revocation lists in use
  std::mutex mutex_;     // guards the members below, and each NodeThread
  std::condition_variable ended_;
  contract::BalancerReport report_;
};

}  // namespace patronus::ctl::balancer
