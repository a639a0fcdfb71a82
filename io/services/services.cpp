#include "io/services/services.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "io/services/cluster/status/cluster.h"
#include "io/services/endpoints.h"

namespace patronus::api {

Services::Services(ServiceOptions options, const Node& node, Gateway& gateway, auth::ClusterSecrets& crypto,
                   Ports& ports, NodeControl& control, Metrics& metrics)
    : settings(std::move(options.settings), gateway.store()),
      view{std::move(options.self), gateway, gateway.store(), crypto, settings, ports, control, metrics,
           redirect_scheme},
      backups{view,
              {node, crypto, [this](Now now) { return all_reports(cluster, now); }},
              {view, options.archive}},
      cluster{view,
              node,
              backups.backup,
              *bundled,
              std::move(options.version),
              std::move(options.joins),
              std::move(options.zone),
              std::move(options.ctl_command)},
      dashboard{view, web::Pages(std::move(options.web_directory)), Events(*bundled)} {
  bundled->report_of = [this](const NodeId& id, Now now) { return all_reports(cluster, now)[id]; };
  add_duties(accounts, duties);
  add_duties(cluster, duties);
  add_duties(configuration, duties);
  add_duties(backups, node, duties);
  notifier.add_duty(duties);
  // Fail at startup, not at the first request, if a handler needs a service that doesn't exist.
  for (const Endpoint& endpoint : endpoints()) {
    for (const Operation* operation : endpoint.operations) view_for(operation->handler);
  }
}

View& Services::view_for(const Handler& handler) {
  if (handler.takes(view)) return view;
  if (handler.takes(accounts)) return accounts;
  if (handler.takes(backups)) return backups;
  if (BundledService& own = *bundled; *handler.service == typeid(own)) return own;
  if (handler.takes(cluster)) return cluster;
  if (handler.takes(notifications)) return notifications;
  if (handler.takes(configuration)) return configuration;
  PATRONUS_ASSERT(handler.takes(dashboard), "every handler takes one of the services");
  return dashboard;
}

Target Services::target_of(const http::Request& request) const { return find(endpoints(), request); }

Step Services::handle(const Operation& operation, Call& call, Now now) {
  call.request.route = operation.path;
  return operation.handler.run(view_for(operation.handler), call, now);
}

void Services::feed(Streams& streams, LongPolls& polls, Now now) {
  bundled->feed(polls, now);
  dashboard.events.update(view.state, now, streams);
  if (dashboard.measurements.deadline() > now.mono) return;
  const Now cluster_time{now.mono, WallTime{view.cluster_stamp(now).wall_ms}};
  dashboard.measurements.take(cluster_time, view.control.node_status(), *bundled, streams);
}

Instant Services::deadline() const {
  return std::min({backups.restore.deadline(), dashboard.events.deadline(), dashboard.measurements.deadline(),
                   bundled->deadline()});
}

}  // namespace patronus::api
