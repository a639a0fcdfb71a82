#include "io/programs/patronusctl/machine/start_node.h"

#include <chrono>
#include <cstdint>

#include "io/contract/cluster/health.h"
#include "io/contract/settings/config.h"
#include "io/programs/dev/loopback.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/machine/renew.h"

namespace patronus::ctl {
namespace {

// A node that joins first receives the whole state.
constexpr std::chrono::minutes kNodeReadyTimeout{10};
constexpr std::chrono::seconds kReadyProbeTimeout{2};

}  // namespace

bool has_service_for(const NodePlace& layout) {
  return layout.configuration == NodePlace().configuration && has_systemd() &&
         systemctl_agrees({"cat", "patronusd"});
}

void check_node_can_start(const NodePlace& layout, const NodeSpot& spot) {
  if (!has_service_for(layout)) {
    throw Stop{kError,
               "--start and --balancer require root, systemd, the default --config-dir and the patronusd "
               "service; install the package, or extract the full tarball to /usr/local"};
  }
  for (const uint16_t port : {spot.api_port, spot.peer_port}) {
    if (dev::is_free({"0.0.0.0", port})) continue;
    throw Stop{
        kError,
        "the node needs port " + std::to_string(port) +
            ", which is already in use; stop the process listed by ss -ltnp, or choose another port with " +
            (port == spot.api_port ? "--port" : "--peer-port")};
  }
}

void start_node(const std::string& config_file) {
  const Config config = read_node(config_file);
  systemctl({"enable", "patronusd"}, "failed to enable the node's service: ");
  systemctl({"start", "--no-block", "patronusd"}, "failed to start the node: ");
  HttpClient client = client_of_own_node(config, kReadyProbeTimeout);
  wait_until(
      "node " + config.node_id + " is ready at " + config.advertised_api, "patronusd", kNodeReadyTimeout,
      [&] { return client.ask("https://" + config.advertised_api, to(contract::kGetReady)).status == 200; });
}

}  // namespace patronus::ctl
