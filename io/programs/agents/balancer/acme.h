// Obtains the shared certificate with lego, while this load balancer has the cluster's lock. The nodes decide
// when, also after a failure. HAProxy answers the challenges.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/base/child.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/programs/patronusctl/balancer/enrolment.h"
#include "io/programs/patronusctl/base/scratch.h"

namespace patronus::ctl::balancer {

// How lego does a task in an empty directory.
struct LegoRun {
  std::vector<std::string> command;
  std::string account_key_file;
  std::string ca_file;
  std::string result_files;  // followed by .crt and .key
};
// An error if a text of the task could mean something else in an argument or a path.
Result<LegoRun> lego_run(const contract::AcmeTask& task, const std::string& program,
                         const std::string& directory);
// The cause of a failure in lego's output, without the steps before it.
[[nodiscard]] std::string cause_in(const std::string& output);

class AcmeOrder {
 public:
  // Does the next step, and doesn't wait for lego. Throws Stop; the next call goes on.
  void advance(const Enrolment& self, const Nodes& nodes, bool is_due);

 private:
  using Clock = std::chrono::steady_clock;
  bool lock(const Enrolment& self, const Nodes& nodes);
  void start_lego();
  void look_at_lego();
  void hand_in(const Enrolment& self, const Nodes& nodes);
  void forget();

  std::optional<contract::AcmeTask> task_;
  Clock::time_point begun_at_;
  Clock::time_point next_lock_at_;
  std::optional<Scratch> scratch_;
  LegoRun run_;
  std::optional<Child> lego_;
  std::optional<contract::AcmeResult> result_;
};

}  // namespace patronus::ctl::balancer
