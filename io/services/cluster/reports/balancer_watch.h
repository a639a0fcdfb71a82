// Tracks the agent reports and health checks that this node receives from load balancers. The data is in
// memory only, for at most limits::kBalancersMax enrolled load balancers and as many others.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/base/time.h"
#include "core/state/state_view.h"
#include "io/contract/cluster/balancer_views.h"
#include "io/services/cluster/reports/balancer_reach.h"

namespace patronus::contract {
struct BalancerReport;
}  // namespace patronus::contract

namespace patronus::api {

class BalancerWatch {
 public:
  // Call it after each event. Returns true if the enrolled load balancers or their settings have changed.
  [[nodiscard]] bool follow(const StateView& state, Instant now);
  // Records an agent's report. `source` is the sender's address. `shows_current` is true if the load balancer
  // serves the expected certificate.
  void heard(const std::string& name, const std::string& source, const contract::BalancerReport& report,
             bool shows_current, Instant now);
  // Records a health check from HAProxy. `name` is the name that HAProxy sent, and may be empty.
  void checked_from(const std::string& address, const std::string& name, Instant now);

  [[nodiscard]] BalancerReach reach(Instant now) const;

  // This node's own view, without the reports of other nodes. `wall_ms` is the cluster's time.
  [[nodiscard]] contract::BalancerList view(const StateView& state, Instant now, int64_t wall_ms) const;

 private:
  struct Enrolled {
    std::string credential_hash;
    std::string address;
    Instant since;  // when this node learned of the enrolment
    std::optional<Instant> heard_at = {};
    std::string source = {};
    Instant current_at = {};  // when it last served the expected certificate, or came up
    std::optional<Instant> checked_at = {};
    contract::BalancerView reported = {};
    std::optional<contract::BalancerProbes> probes = {};
  };

  std::optional<Index> applied_;
  Index settings_revision_;
  Instant changed_at_;
  std::map<std::string, Enrolled> enrolled_;  // by name
  // The latest health check of each one that isn't enrolled, by name and address.
  std::map<std::pair<std::string, std::string>, Instant> others_;
};

}  // namespace patronus::api
