// View has the parts of the node that every API handler may use. A service that needs more, or keeps state
// between requests, derives from it.
#pragma once

#include <string>

#include "core/state/state_view.h"
#include "io/contract/cluster/status.h"
#include "io/node/gateway/gateway.h"
#include "io/node/metrics/metrics.h"
#include "io/node/operations/access.h"
#include "io/node/operations/settings_in_use.h"
#include "io/node/ports.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/protocols/auth/remote.h"

namespace patronus {

// For `patronusctl node recover`: what an operator needs to know about a node when the majority is lost for
// good. `last_index` is the last entry that this node can save; `committed` may be higher.
struct RecoveryInfo {
  ClusterId cluster_id;
  Term last_term;
  Index last_index;
  Index committed;
  size_t voters = 0;
  bool is_voter = false;
  bool is_settled = false;       // the whole log of this node is on its disk
  bool is_lost = false;          // no leader for longer than an election takes
  bool is_contradicted = false;  // see NodeContext
  Duration silence{};            // since the last contact with a leader, or since this node started
};

}  // namespace patronus

namespace patronus::api {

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
  // Starts or ends draining for maintenance. `by` names the operator in the log. False if the node is
  // shutting down, or if it is leaving the cluster and `on` is false.
  [[nodiscard]] virtual bool drain_for_operator(bool on, const std::string& by) = 0;
  // Asks the core to bring the dashboard database up to date early.
  virtual void hurry_copies() = 0;
  virtual RecoveryInfo recovery_info() const = 0;
  // Continues alone as a new cluster, after the answer is sent.
  virtual void force_new_cluster() = 0;
};

class Duties;
class DutyHost;

struct View {
  NodeId self;
  Gateway& gateway;
  const StateView& state;
  auth::ClusterSecrets& crypto;
  const SettingsInUse& settings;
  Ports& ports;
  NodeControl& control;
  Metrics& metrics;
  const std::string& redirect_scheme;  // the URL scheme for redirects to other nodes

  // The cluster's time, by which sessions and tokens expire.
  [[nodiscard]] Stamp cluster_stamp(Now now) const { return gateway.cluster_stamp(now); }
  // The original client of a request, by X-Forwarded-For if it came through trusted proxies.
  [[nodiscard]] auth::Client client_of(const http::Request& request, const Remote& remote) const {
    return auth::client_of(remote.ip, request.all("x-forwarded-for"), settings.values().trusted_proxies);
  }
};

}  // namespace patronus::api
