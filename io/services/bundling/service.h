// What a node's services ask of the bundled application. io/services/bundled.cpp registers it. Without one,
// the defaults apply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "io/contract/cluster/report.h"
#include "io/contract/findings/findings.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/view.h"
#include "io/node/streams/long_polls.h"
#include "io/services/events/survey.h"
#include "io/storage/history/point.h"

namespace patronus {
struct ClusterEvent;
}

namespace patronus::api {

// The application's handlers take the class that it derives from this one.
struct BundledService : View {
  explicit BundledService(const View& view) : View(view) {}
  virtual ~BundledService() = default;

  // Called in each turn.
  virtual void feed(LongPolls&, Now) {}
  [[nodiscard]] virtual Instant deadline() const { return Instant::never(); }
  // How many rows a pass over the application looks at. With more, passes are rarer.
  [[nodiscard]] virtual size_t rows() const { return 0; }

  // Its most serious alarms, and one finding for the rest. Their severity is kOk, since the cluster is well.
  [[nodiscard]] virtual std::vector<findings::Finding> alarm_findings(Now) const { return {}; }
  // These two are for events::Scanner.
  [[nodiscard]] virtual events::Scan scan_alarms(const events::SubjectIds&, Now) const { return {}; }
  [[nodiscard]] virtual std::unique_ptr<events::AlarmContext> alarm_context(Now) const {
    return std::make_unique<events::AlarmContext>();
  }
  // At most so many, for contract::OpenAccess::unencrypted.
  [[nodiscard]] virtual std::vector<std::string> unencrypted_traffic(size_t) const { return {}; }
  // Its machines that must trust a new CA: the id of each, and its name for people.
  using AgentVisitor = std::function<void(const std::string& id, const std::string& name)>;
  virtual void for_each_agent(const AgentVisitor&) const {}
  virtual void add_to_report(contract::NodeReport&) const {}
  // In Prometheus's text format.
  [[nodiscard]] virtual std::string metrics_text(Now) { return {}; }

  // These two are called once a second, with the cluster's time: for the node's history, and for /ws/metrics.
  virtual void add_history(WallTime, std::vector<history::Record>&) {}
  virtual void add_samples(WallTime, std::vector<std::string>&) {}
  // For /ws/events: the statuses that have changed since the last call, and not before this Unix time in ms.
  virtual void add_status_events(int64_t, std::vector<ClusterEvent>&) {}

  // A node's latest report.
  std::function<contract::NodeReport(const NodeId&, Now)> report_of;
};

[[nodiscard]] std::unique_ptr<BundledService> make_bundled_service(const View& view);
[[nodiscard]] std::span<const Resource> bundled_resources();

}  // namespace patronus::api
