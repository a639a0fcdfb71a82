// Obtains the load balancers' shared certificate with the ACME client lego, while this load balancer holds
// the cluster's lock. The nodes decide when to order and when to retry. If some names fail, it orders a
// certificate for the remaining names.
#pragma once

#include <chrono>
#include <future>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "io/base/child.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/programs/agents/balancer/lego.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"

namespace patronus::ctl::balancer {

class AcmeOrder {
 public:
  // Does the next step without waiting for lego. `is_due` says that the cluster needs a certificate. Throws
  // Stop on an error; the next call continues.
  void advance(const Enrolment& self, const Nodes& nodes, bool is_due);

 private:
  using Clock = std::chrono::steady_clock;
  bool lock(const Enrolment& self, const Nodes& nodes);
  void prepare();
  void start_lego();
  void poll_lego();
  void submit_result(const Enrolment& self, const Nodes& nodes);
  void reset_order();

  std::optional<contract::AcmeTask> task_;
  Clock::time_point begun_at_;
  Clock::time_point next_lock_at_;
  std::optional<Scratch> scratch_;
  std::shared_future<Result<Lego>> prepared_;  // on a thread, so that the agent goes on reporting
  std::string first_failure_;                  // the error that caused names to be left out
  LegoRun run_;
  std::optional<Child> lego_;
  std::optional<contract::AcmeResult> result_;
};

}  // namespace patronus::ctl::balancer
