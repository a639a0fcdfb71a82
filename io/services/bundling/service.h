// The interface between a node's services and the bundled application (SD-WAN), which io/services/bundled.cpp
// registers. Without a bundled application, the default implementations apply.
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

// The application derives its own service from this class, and its handlers receive that service.
struct BundledService : View {
  explicit BundledService(const View& view) : View(view) {}
  virtual ~BundledService() = default;

  // Called in each turn of the event loop.
  virtual void feed(LongPolls&, Now) {}
  [[nodiscard]] virtual Instant deadline() const { return Instant::never(); }
  // How many rows a scan for alarms reads. With more rows, scans run less often.
  [[nodiscard]] virtual size_t rows() const { return 0; }

  // The most serious alarms, plus one finding that sums up the rest. Their severity is kOk, because the
  // cluster itself is healthy.
  [[nodiscard]] virtual std::vector<findings::Finding> alarm_findings(Now) const { return {}; }
  // These two are for events::Scanner.
  [[nodiscard]] virtual events::Scan scan_alarms(const events::SubjectIds&, Now) const { return {}; }
  [[nodiscard]] virtual std::unique_ptr<events::AlarmContext> alarm_context(Now) const {
    return std::make_unique<events::AlarmContext>();
  }
  // Describes unencrypted traffic, for contract::OpenAccess::unencrypted. The argument limits the number of
  // items.
  [[nodiscard]] virtual std::vector<std::string> unencrypted_traffic(size_t) const { return {}; }
  // Visits the id and display name of each of the application's machines that must trust a new CA.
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
