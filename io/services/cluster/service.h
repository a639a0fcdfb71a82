// The dependencies and in-memory state of the handlers for cluster membership and health.
#pragma once

#include <string>

#include "io/node/operations/view.h"
#include "io/services/backups/backups.h"
#include "io/services/bundling/service.h"
#include "io/services/cluster/records/join_settings.h"
#include "io/services/cluster/reports/balancer_watch.h"
#include "io/services/cluster/reports/node_reports.h"
#include "io/services/events/recorder.h"

namespace patronus::activity {
class Activity;
}  // namespace patronus::activity

namespace patronus::api {

struct ClusterService : View {
  const Node& core;
  const BackupView& backup;
  BundledService& bundled;
  std::string version;
  JoinSettings joins;
  std::string zone;         // this node's; empty if it has none
  std::string ctl_command;  // Config::ctl_command
  NodeReports reports = {};
  std::string revocations = {};                  // the list of revoked certificates in DER form; empty: none
  std::string revocations_pem = {};              // all lists in PEM form
  std::string openapi = {};                      // openapi_document(), once somebody has asked for it
  const activity::Activity* activity = nullptr;  // null only in tests
  BalancerWatch balancers = {};
  // The addresses at which clients reach this node; empty if that port is disabled.
  std::string redis_address = {};
  std::string sentinel_address = {};
  std::string etcd_address = {};
  Instant next_report = {};       // when to send the next report to the other nodes
  Instant maintenance_ends = {};  // when an operator's drain stops counting as maintenance
  events::Recorder recorder = {};
};

void add_duties(ClusterService& node, Duties& duties);
// Writes or deletes the record in the state that says that an operator has drained this node.
void keep_drain_mark(ClusterService& node, DutyHost& host, Now now);

}  // namespace patronus::api
