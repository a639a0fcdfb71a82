// A release of the Helm chart, as its Jobs see it. The functions throw Stop.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/kubernetes/api.h"

namespace patronus::ctl::kubernetes {

struct Release {
  std::string name;                // of the StatefulSet; the other objects' names begin with it
  std::vector<std::string> names;  // further names in the certificates
  std::string former_name;         // that the chart of release 0.3.0 gave the StatefulSet, if it differs
  bool is_opted_in = false;        // the pods are replaced even if an earlier chart has created the cluster
  uint64_t timeout_seconds = 600;  // without progress
};

// On a Secret: when its content was last replaced. The pods' template gets it too, which makes older pods
// outdated.
inline constexpr const char* kKeysChanged = "patronus/keys-changed-at";

// A line for people, which the log of the Job shows at once.
void tell_progress(const Connection& connection, const std::string& line);

// Creates the Secrets of a new cluster. If the release has its CA, it renews certificates and adds names.
// Secrets that were made in another way are only checked. Returns the days until the first certificate
// expires.
int64_t provide_keys(Api& api, const Connection& connection, const Release& release);

// Replaces the outdated pods one at a time, with the checks of deploy/kubernetes/update.sh, and waits until
// all are ready. With `only_for_keys`, it does so only if pods have older keys than the Secret.
void update_pods(Api& api, const Connection& connection, const Release& release, bool only_for_keys);

}  // namespace patronus::ctl::kubernetes
