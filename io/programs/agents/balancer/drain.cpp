// While the machine still has the address, it takes no new connections there, and HAProxy finishes the
// present ones. Clients send their SYN again after a second, and reach the next holder.
#include "io/programs/agents/balancer/agent.h"

#include <sys/types.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "io/programs/patronusctl/balancer/enrolment.h"
#include "io/programs/patronusctl/balancer/haproxy.h"
#include "io/programs/patronusctl/balancer/network.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl::balancer {
namespace {

constexpr const char* kHaproxyPidFile = "/run/haproxy.pid";  // as in Debian's service
// New clients wait meanwhile, and older kernels send a SYN again after one, three and seven seconds.
constexpr std::chrono::seconds kDrainPatience{2};
constexpr std::chrono::seconds kWorkersEndPatience{1};
// A connection that the new worker accepted would be left without an answer when the address moves. So the
// hold lasts as long as patronus-keepalived.service may take to stop, however slowly HAProxy reloads.
constexpr std::chrono::seconds kHoldWhileDraining{15};
// Enough for keepalived to give up the address. A restarted one needs about as long to take it again.
constexpr std::chrono::seconds kHoldAfterwards{5};

// Replaces an earlier hold atomically. The entry expires, so nothing has to undo this.
void hold_back_new_connections(const Network& address, std::chrono::seconds duration) {
  const std::string program = find_program("nft");
  if (program.empty()) throw Stop{kError, "new connections can't be held back; run apt-get install nftables"};
  const std::string type = address.is_v6 ? "ipv6_addr" : "ipv4_addr";
  const std::string family = address.is_v6 ? "ip6" : "ip";
  run_program({program,
               "add table inet patronus; delete table inet patronus; add table inet patronus; "
               "add set inet patronus draining { type " +
                   type + "; timeout " + std::to_string(duration.count()) +
                   "s; }; "
                   "add element inet patronus draining { " +
                   address.address_text() +
                   " }; "
                   "add chain inet patronus input { type filter hook input priority -10; }; "
                   "add rule inet patronus input " +
                   family + " daddr @draining tcp flags & (syn | ack) == syn drop"},
              "new connections can't be held back: ");
}

std::vector<pid_t> process_ids_in(const std::string& path) {
  std::vector<pid_t> all;
  std::ifstream file(path);
  for (pid_t one = 0; file >> one && one > 1;) all.push_back(one);
  return all;
}

}  // namespace

void drain_address() {
  const std::optional<Network> address = Network::parse(stored_configuration().virtual_address);
  if (!address || interface_with(interfaces_here(), address->address_text()) == nullptr) return;
  const std::optional<HaproxyState> before = haproxy_state();
  const std::vector<pid_t> master = process_ids_in(kHaproxyPidFile);
  if (!before || master.size() != 1) return;
  const std::string id = std::to_string(master.front());
  const std::vector<pid_t> workers = process_ids_in("/proc/" + id + "/task/" + id + "/children");
  // The file may be left from an earlier HAProxy.
  if (std::ranges::none_of(workers, [&](pid_t one) { return std::to_string(one) == before->worker; }))
    throw Stop{kError, "'" + std::string(kHaproxyPidFile) + "' doesn't name the HAProxy that runs"};
  hold_back_new_connections(*address, kHoldWhileDraining);
  // After a reload, the old workers close each connection with its next response. systemctl would refuse it
  // during a shutdown.
  if (::kill(master.front(), SIGUSR2) != 0 || !is_replaced_soon(*before))
    throw Stop{kError, "HAProxy doesn't reload, so its connections end abruptly"};
  const auto is_running = [](pid_t one) { return ::kill(one, 0) == 0; };
  const auto have_ended = [&] { return std::ranges::none_of(workers, is_running); };
  if (!happens_within(kDrainPatience, have_ended)) {
    // WebSockets, Redis and idle connections: their clients must hear of the end while the address is here.
    for (const pid_t one : workers) ::kill(one, SIGTERM);
    if (!happens_within(kWorkersEndPatience, have_ended)) throw Stop{kError, "HAProxy's old workers go on"};
  }
  hold_back_new_connections(*address, kHoldAfterwards);
  print_error("the connections to " + address->address_text() + " have ended");
}

}  // namespace patronus::ctl::balancer
