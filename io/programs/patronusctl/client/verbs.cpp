#include "io/programs/patronusctl/client/verbs.h"

#include <unistd.h>

#include <chrono>
#include <iostream>
#include <thread>

#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/values/duration.h"
#include "io/programs/patronusctl/base/exit_codes.h"

namespace patronus::ctl {

bool accepts_logins(const contract::ClusterStatus& status) {
  return status.healthy || status.writes == contract::WriteService::kUpgradePending;
}

std::string how_to_see_more(bool can_log_in) {
  if (can_log_in) return "run patronusctl login";
  return "logging in requires a leader, so run this command as root on a node, or with --cluster-secret-file "
         "FILE";
}

int explain_diagnostic(Cluster& cluster, const HttpReply& reply) {
  if (reply.status != 401 || accepts_logins(status_of(cluster).result)) return explain(reply);
  print_error("not logged in; " + how_to_see_more(false));
  return kNotAllowed;
}

Answer<contract::ClusterStatus> status_of(Cluster& cluster) {
  Answer<contract::ClusterStatus> status(cluster.ask_status());
  // A script must not take a missing field for health.
  if (is_success(status) && !status->degraded.has_value())
    throw Stop{kError, "the node's status is missing the field degraded" + std::string(kOldNodeHint)};
  return status;
}

protocol::Version require_supported_version(Cluster& cluster) {
  const uint64_t version = status_of(cluster).result.cluster_version.value_or(protocol::kNewest);
  if (version < protocol::kPrevious) {
    throw Stop{kConflict, "the cluster is at version " + shown(version) +
                              ", but this command requires version " + shown(protocol::kPrevious) +
                              " or later; finish the upgrade first (see patronusctl upgrade status)"};
  }
  return static_cast<protocol::Version>(version);
}

void print_stake(Cluster& cluster, const char* when) {
  if (cluster.printer().is_json()) return;
  const auto status = status_of(cluster);
  if (!status->is_complete()) return;
  size_t online = 0;
  size_t drained = 0;
  size_t members = 0;
  for (const contract::NodeView& node : status->nodes) {
    if (node.is_replica()) continue;
    ++members;
    if (node.healthy) ++online;
    if (node.healthy && node.draining) ++drained;
  }
  print_line(std::string(when) + ": leader " + shown(status->leader) + ", " + shown(online) + " of " +
             shown(members) + " nodes online" + (drained > 0 ? " (" + shown(drained) + " drained)" : "") +
             ", quorum " + shown(status->quorum) + ", failure tolerance " + shown(status->failure_tolerance));
}

bool may_go_on(const Consent& consent, const std::string& step) {
  if (consent.is_given) return true;
  if (consent.printer.is_json() || ::isatty(STDIN_FILENO) != 1)
    throw Stop{kUsage, "this would " + step + "; add " + std::string(consent.flag) + " to confirm"};
  print_data(step + "? type yes: ");
  std::cout.flush();
  std::string said;
  std::getline(std::cin, said);
  if (said == "yes") return true;
  print_error("aborted; nothing was changed");
  return false;
}

int print_done(const Cluster& cluster, std::string_view field, std::string_view sentence) {
  HttpReply done;
  json::Writer(done.body).begin_object().field(field, true).finish();
  return tell(cluster, done, sentence);
}

int print_plan(const Cluster& cluster, std::string_view step) {
  HttpReply plan;
  json::Writer(plan.body).begin_object().field("would", step).finish();
  return tell(cluster, plan, "would " + std::string(step));
}

void await_status(Cluster& cluster, const std::function<bool(const contract::ClusterStatus&)>& shows_it) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (std::chrono::steady_clock::now() < until) {
    if (const auto status = status_of(cluster); !status->is_complete() || shows_it(*status)) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

Duration duration_of(const std::string& option, const std::string& text, Duration min) {
  const std::optional<Duration> duration = parse_duration(text);
  if (duration && *duration >= min) return *duration;
  throw Stop{kUsage, "invalid " + option + " '" + text + "': expected a duration of at least " +
                         format_duration(min) + ", such as 30s or 10m"};
}

}  // namespace patronus::ctl
