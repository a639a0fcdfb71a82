// Functions that all verbs with cluster requests use.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "core/base/protocol.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verb.h"

namespace patronus::ctl {

// Also true while an unfinished upgrade keeps clients out.
[[nodiscard]] bool accepts_logins(const contract::ClusterStatus& status);
// What somebody can do who isn't logged in.
[[nodiscard]] std::string how_to_see_more(bool can_log_in);
// Like explain(), but it sends nobody to a login that can't work.
[[nodiscard]] int explain_diagnostic(Cluster& cluster, const HttpReply& reply);
// Like call(), for a GET that must work in an outage.
template <typename Response, typename Body>
Answer<Response> diagnose(Cluster& cluster, const Request<Response, Body>& request) {
  Answer<Response> answer(cluster.ask_diagnostic(request));
  if (!is_success(answer)) throw Stop{explain_diagnostic(cluster, answer)};
  return answer;
}

// Cluster::ask_status() with its body. Throws Stop if the node is too old to report its health.
[[nodiscard]] Answer<contract::ClusterStatus> status_of(Cluster& cluster);

// For a command of many requests, which an old node could refuse halfway. Throws Stop if the cluster version
// is below the previous release's. Returns the version, or the newest if the credentials may not read it.
protocol::Version require_supported_version(Cluster& cluster);

// Prints who leads, how many nodes take part and how many more may fail. For people, before and after a
// destructive verb.
void print_stake(Cluster& cluster, const char* when);

// What the command line says about a confirmation.
struct Consent {
  // NOLINTBEGIN(google-explicit-constructor): most callers pass their cluster or connection
  Consent(const Cluster& cluster) : Consent(cluster.yes(), cluster.printer()) {}
  Consent(const Connection& connection) : Consent(connection.yes, connection.printer) {}
  // NOLINTEND(google-explicit-constructor)
  Consent(bool has_flag, Printer output, std::string_view name = "--yes")
      : is_given(has_flag), printer(output), flag(name) {}

  bool is_given;
  Printer printer;
  std::string_view flag;  // that gives the consent
};

// Every command confirms a step that can't be undone, such as "remove node a", with this function. Returns
// true if the consent is given, and otherwise asks at the terminal. Throws Stop{kUsage} if there is nobody to
// ask: without a terminal, or with JSON output.
[[nodiscard]] bool may_go_on(const Consent& consent, const std::string& step);

// The value of an option. Throws Stop{kUsage} unless it is a duration of at least `min`.
[[nodiscard]] Duration duration_of(const std::string& option, const std::string& text, Duration min);

// Prints that a write was done whose response has no content: a sentence, or an object with this field, which
// is true. Returns kOk, like the next.
int print_done(const Cluster& cluster, std::string_view field, std::string_view sentence);
// Prints what a dry run would do: "would " and the step, or an object with the field `would`.
int print_plan(const Cluster& cluster, std::string_view step);

// Waits up to ten seconds until the status shows the change, since nodes learn about it a moment later. Call
// it before you print the status after a destructive verb.
void await_status(Cluster& cluster, const std::function<bool(const contract::ClusterStatus&)>& shows_it);

}  // namespace patronus::ctl
