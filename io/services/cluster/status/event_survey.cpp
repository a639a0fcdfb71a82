#include "io/services/cluster/status/event_survey.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "io/services/cluster/status/cluster.h"

namespace patronus::api {
namespace {

// These findings create no event: no_spare follows from another finding, reduced_weight is an operator's
// choice, and no_quorum is recorded after the quorum is back.
constexpr std::array<std::string_view, 3> kFindingsWithoutEvent{"no_spare", "reduced_weight", "no_quorum"};
// This finding is only advice, because the cluster still works. It creates an event anyway, so that an
// operator notices it.
constexpr std::string_view kAdviceWithEvent = "memory_full";

contract::EventSubject subject_of_finding(const findings::Finding& finding) {
  contract::EventSubject subject = finding.subject;
  // All nodes report the same failing backup target, so that finding has no node as its subject.
  if (subject.id.empty() && !finding.node.empty() && finding.code != "backup")
    subject = {contract::SubjectKind::kNode, finding.node};
  if (subject.name.empty()) subject.name = subject.id;
  return subject;
}

events::Scan scan_findings(const ClusterService& node, Now now) {
  const contract::ClusterStatus status = status_without_advice(node, now);
  const ReportsById reports = all_reports(node, now);
  events::Scan scan{.is_upgrading = status.upgrade_held};
  for (findings::Finding& finding : findings_in(node.self, status, reports, now.wall.unix_ms)) {
    scan.is_upgrading = scan.is_upgrading || finding.code == "mixed_versions";
    if ((finding.severity == findings::Severity::kOk && finding.code != kAdviceWithEvent) ||
        std::ranges::contains(kFindingsWithoutEvent, finding.code))
      continue;
    const bool is_critical = finding.severity == findings::Severity::kCritical;
    scan.problems.push_back(
        {.code = finding.code,
         .subject = subject_of_finding(finding),
         .severity = is_critical ? contract::EventSeverity::kCritical : contract::EventSeverity::kWarning,
         .text = std::move(finding.text),
         .remedy = std::move(finding.remedy),
         .command = std::move(finding.command),
         .is_last_resort = finding.is_last_resort});
  }
  for (const contract::NodeView& view : status.nodes) {
    if (view.state != "expected" && (!view.healthy || !reports.contains(view.id)))
      scan.unheard.insert(view.id);
  }
  return scan;
}

}  // namespace

events::Scanner scanner_of(const ClusterService& node, Now now) {
  return {
      [&node, now] { return scan_findings(node, now); },
      [&node, now](const events::SubjectIds& subjects) { return node.bundled.scan_alarms(subjects, now); },
      node.bundled.alarm_context(now), node.bundled.rows()};
}

}  // namespace patronus::api
