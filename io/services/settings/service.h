// The dependencies of the handlers for the cluster's settings and secret.
#pragma once

#include "io/node/operations/view.h"
#include "io/services/accounts/logins.h"
#include "io/services/cluster/service.h"

namespace patronus::api {

struct SettingsService : View {
  const ClusterService& cluster;
  Logins& logins;
};

void add_duties(SettingsService& node, Duties& duties);

}  // namespace patronus::api
