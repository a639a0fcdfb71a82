// Owns all services of one node, and passes each request to the service that its handler needs.
#pragma once

#include <memory>
#include <string>

#include "io/node/operations/duties.h"
#include "io/node/operations/subjects.h"
#include "io/services/accounts/service.h"
#include "io/services/backups/service.h"
#include "io/services/bundling/service.h"
#include "io/services/cluster/service.h"
#include "io/services/notifications/notifier.h"
#include "io/services/notifications/service.h"
#include "io/services/settings/service.h"
#include "io/services/web/service.h"

namespace patronus::api {

struct ServiceOptions {
  NodeId self;
  std::string version;
  OwnSettings settings = {};
  JoinSettings joins = {};
  std::string web_directory = {};  // Config::web_directory
  std::string zone = {};
  std::string ctl_command = {};
  ArchiveOptions archive = {};
};

class Services final : public Subjects {
 public:
  Services(ServiceOptions options, const Node& node, Gateway& gateway, auth::ClusterSecrets& crypto,
           Ports& ports, NodeControl& control, Metrics& metrics);
  Services(const Services&) = delete;
  Services& operator=(const Services&) = delete;

  Target target_of(const http::Request& request) const override;
  Step handle(const Operation& operation, Call& call, Now now) override;
  Job& job() override { return backups.restore; }
  void feed(Streams& streams, LongPolls& polls, Now now) override;
  Instant deadline() const override;

  SettingsInUse settings;
  std::string redirect_scheme = "http://";
  View view;
  AccountService accounts{view};
  BackupService backups;
  std::unique_ptr<BundledService> bundled = make_bundled_service(view);
  ClusterService cluster;
  SettingsService configuration{view, cluster, accounts.logins};
  WebService dashboard;
  NotificationService notifications{view};
  notify::Notifier notifier{view};
  Duties duties;

 private:
  View& view_for(const Handler& handler);
};

}  // namespace patronus::api
