// What operations use of the node that they run on, and what they keep between requests.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "core/node/node.h"
#include "io/node/gateway/gateway.h"
#include "io/node/metrics/metrics.h"
#include "io/node/operations/access.h"
#include "io/node/operations/settings_in_use.h"
#include "io/node/ports.h"
#include "io/node/probes/samples.h"
#include "io/node/streams/events.h"
#include "io/node/streams/measurements.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/services/accounts/logins.h"
#include "io/services/applications/applications.h"
#include "io/services/backups/backups.h"
#include "io/services/backups/restores.h"
#include "io/services/cluster/joins.h"
#include "io/services/cluster/node_reports.h"
#include "io/services/cluster/node_status.h"
#include "io/services/web/pages.h"

namespace patronus::api {

struct KnownProvider;

// The node's driver.
class NodeControl {
 public:
  virtual ~NodeControl() = default;

  virtual Status node_status() const = 0;
  virtual NodeId leader_id() const = 0;
  virtual Index applied_index() const = 0;
  virtual ProcessFigures process_figures() const = 0;
  // Tells the other nodes, so that they count the failure too.
  virtual void share_login_failure(LoginFailed&& failure) = 0;
  // Driver::drain_for_operator().
  [[nodiscard]] virtual bool drain_for_operator(bool on, const std::string& by) = 0;
  // CopyWanted{true}.
  virtual void hurry_copies() = 0;
  virtual RecoveryInfo recovery_info() const = 0;
  // Continues alone as a new cluster, after the answer is sent.
  virtual void force_new_cluster() = 0;
};

struct ServiceOptions {
  NodeId self;
  std::string version;
  OwnSettings settings = {};
  JoinSettings joins = {};
  std::string web_directory = {};  // Config::web_directory
  std::string zone = {};
  std::string ctl_command = {};
};

struct Services {
  Services(ServiceOptions options, const Node& own_node, Gateway& own_gateway,
           auth::ClusterSecrets& own_crypto, Ports& own_ports, NodeControl& driver, Metrics& own_metrics)
      : self(std::move(options.self)),
        version(std::move(options.version)),
        node(own_node),
        gateway(own_gateway),
        crypto(own_crypto),
        ports(own_ports),
        control(driver),
        metrics(own_metrics),
        settings(std::move(options.settings), node.store()),
        logins(node, crypto, settings.values()),
        joins(std::move(options.joins)),
        zone(std::move(options.zone)),
        ctl_command(std::move(options.ctl_command)),
        pages(std::move(options.web_directory)) {}

  NodeId self;
  std::string version;
  const Node& node;  // not for keys, locks, leases and watches: they have the gateway
  Gateway& gateway;
  auth::ClusterSecrets& crypto;
  Ports& ports;
  NodeControl& control;
  Metrics& metrics;
  SettingsInUse settings;
  Logins logins;
  JoinSettings joins;
  std::string zone;         // this node's; empty if it has none
  std::string ctl_command;  // Config::ctl_command
  web::Pages pages;
  RestoreHandler restore{node, crypto};
  NodeReports reports = {};
  Events events = {};
  Measurements measurements = {};
  BackupView backup = {};
  std::shared_ptr<const KnownProvider> provider = {};  // null until a login needs it
  backup::Requests backup_requests = {};               // the latest
  const sdwan::Samples* samples = nullptr;             // null if this node doesn't probe
  std::string revocations = {};             // the list of revoked certificates in DER form; empty: none
  std::string revocations_pem = {};         // all lists in PEM form
  std::string redirect_scheme = "http://";  // of the other nodes
  std::string openapi = {};                 // openapi_document(), once somebody has asked for it
  std::pair<std::string, Instant> network_metrics = {};  // and until when they are served
};

}  // namespace patronus::api
