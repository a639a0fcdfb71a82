// patronusctl kubernetes: what the Jobs of the Helm chart run.
#include "io/programs/patronusctl/client/commands.h"

#include <cstdint>
#include <optional>
#include <string>

#include "io/base/json/writer.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/kubernetes/release.h"

namespace patronus::ctl {
namespace kubernetes {
namespace {

constexpr int64_t kExpiryWarningDays = 30;

// It exists if the cluster was installed with these Jobs, so its operator expects them to replace pods.
std::string marker_of(const Release& release) { return release.name + "-jobs"; }

void refuse_second_cluster(Api& api, const Release& release) {
  const std::optional<picojson::value> former =
      release.former_name.empty() ? std::nullopt : api.find(kStatefulSets, release.former_name);
  if (former && text_at(*former, {"metadata", "labels", "app.kubernetes.io/name"}) == "patronus") {
    throw Stop{kConflict, "this release already has a cluster named " + release.former_name +
                              ", which would be replaced by an empty cluster named " + release.name +
                              "; set fullnameOverride to " + release.former_name};
  }
}

int prepare_release(const Connection& connection, const Release& release) {
  Api api;
  refuse_second_cluster(api, release);
  provide_keys(api, connection, release);
  if (api.find(kStatefulSets, release.name) || api.find(kConfigMaps, marker_of(release))) return kOk;
  std::string marker;
  json::Writer out(marker);
  out.begin_object().begin_object("metadata").field("name", marker_of(release)).end();
  out.begin_object("data").field("note", "While this exists, helm upgrade replaces the pods.").finish();
  api.change("POST", kConfigMaps, "", marker);
  return kOk;
}

int update_release(const Connection& connection, const Release& release) {
  Api api;
  if (release.is_opted_in || api.find(kConfigMaps, marker_of(release)))
    update_pods(api, connection, release, false);
  else
    tell_progress(connection,
                  "No pods were replaced because this cluster was installed by an older chart. Run update.sh "
                  "or set jobs.replacePods=always");
  return kOk;
}

int renew_release(const Connection& connection, const Release& release) {
  Api api;
  const int64_t days = provide_keys(api, connection, release);
  const bool has_authority = api.find(kSecrets, release.name + "-ca").has_value();
  if (has_authority) update_pods(api, connection, release, true);
  const std::string expiry =
      days < 0 ? "certificates have expired" : "certificates expire in " + std::to_string(days) + " days";
  if (days < kExpiryWarningDays)
    throw Stop{kDegraded,
               "the " + expiry +
                   (has_authority ? ", along with their CA" : "; renew them with keys.sh and update.sh")};
  tell_progress(connection, "The " + expiry);
  return kOk;
}

}  // namespace

void tell_progress(const Connection& connection, const std::string& line) {
  std::string object;
  json::Writer(object).begin_object().field("message", line).finish();
  print_line(connection.format == Format::kJson ? object : line);
  flush_output();
}

}  // namespace kubernetes

void add_kubernetes_commands(const Verb& top) {
  const Verb group =
      top.group("kubernetes", "Run the Helm chart's Jobs. These commands only work inside a pod.");
  auto& release = top.keep<kubernetes::Release>();
  const Option name{"NAME", release.name, "StatefulSet name"};
  const Option names =
      Option("--name", release.names, "additional name or address for the certificates; may be repeated")
          .repeated();
  const Option timeout =
      Option("--give-up-after", release.timeout_seconds, "give up after this many seconds without progress")
          .range(1U, 86'400)
          .with_default();
  group.add("keys",
            "Create the Secrets for a new cluster, unless Secrets or volumes already exist. If the Secret "
            "NAME-ca exists, renew certificates that expire within 90 days.",
            {kubernetes::prepare_release, release},
            {name,
             names,
             {"--former-name", release.former_name, "fail if a Patronus StatefulSet with this name exists"}});
  group.add("update",
            "Replace outdated pods one at a time without interrupting writes, and wait until all are ready. "
            "Exit code 3 on timeout.",
            {kubernetes::update_release, release},
            {name,
             timeout,
             {"--always", release.is_opted_in,
              "replace pods even if the cluster was installed by an older chart"}});
  group.add("renew",
            "Renew certificates as the keys command does, then replace the pods. Exit code 3 if they expire "
            "within 30 days and cannot be renewed.",
            {kubernetes::renew_release, release}, {name, names, timeout});
}

}  // namespace patronus::ctl
